/** How a command or a page makes boards try their settings again. */
import type { BoardSettings } from "./board-settings.ts";
import { listBoardsIn } from "./board-settings-status.ts";

/** The boards that do nothing until a person asks for another try. An unable one looks again by itself, but seldom. */
export function listBoardsToRetry({ status }: BoardSettings): string[] {
  return listBoardsIn(status, "GoneBack", "Unable", "Changed");
}

/** A merge patch. Sending it twice asks for one try. */
export function anotherTryPatch({ spec: { attempt = 0 } }: BoardSettings): object {
  return { spec: { attempt: attempt + 1 } };
}

export function anotherTryCommand({ metadata }: BoardSettings): string {
  return `bramble rollout restart boardsettings/${metadata.name}`;
}
