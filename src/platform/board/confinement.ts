import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import type { ExtensionTransport } from "#apiserver/extensions/ports.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";

type ConfinedLeader = LeaderContext & { readonly boardStreams: BoardStreams };

/** Keeps a voter of `bramble demo` from reaching beyond its process. Such a voter does not answer on the LAN either. */
export interface Confinement {
  /** Where each of its servers listens. The ports in its identity are those of relays that lead there. */
  readonly listensAt: { readonly address: string; readonly port: number };
  /** Comes after the usual plugins, and may replace operations. */
  readonly apiPlugin: ApiPlugin;
  /** These three replace the usual ones. */
  readonly extensionTransport: ExtensionTransport;
  readonly sliceExtensions: readonly SliceExtension[];
  readonly leaderExtensions: readonly ((leader: ConfinedLeader) => ControllerExtension & SchedulerExtension)[];
}
