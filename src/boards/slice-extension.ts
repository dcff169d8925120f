/** The extension point through which a capability adds to the slices and replies that a voter sends to its boards. */

import type { Pod } from "#api/kinds/pod.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { Environment } from "#client/controller.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { BoardLinks } from "#protocol/board-link.ts";
import type { SliceHooks } from "./slice-hooks.ts";

/** Called once, before the informers run. */
export type SliceExtension = (context: SliceContext) => SliceHooks;

export interface SliceContext extends Environment {
  readonly client: ApiClient;
  readonly informers: SharedInformers;
  readonly links: Pick<BoardLinks, "send">;
  /** Requests that the slices of these boards be computed again. */
  touch(boards: readonly string[]): void;
  touchAll(): void;
  /** Like `touch` for a new one of `podsHeldReady`, but its cost does not grow with the slice. */
  addHeldPod(board: string, pod: Pod): void;
}
