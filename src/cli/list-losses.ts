/** Shows the data that exists only on a board, before a command erases it or removes the board. */

import { isSystemLabel } from "#api/board-labels.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { messageOf } from "#lib/errors.ts";
import { type Loss, listLosses } from "#protocol/telemetry/data-losses.ts";
import { overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import type { CliActions, CliContext, FleetConnection, ResetOptions } from "./cli-actions.ts";
import { explainMissingRoot } from "./needs-root.ts";
import { textTable } from "./output.ts";

/** Lists what a reset with these options would erase. A failure is only a warning: a broken board must be resettable. */
export async function showLocalLosses(actions: CliActions, options: ResetOptions, io: CliContext): Promise<void> {
  try {
    const { losses, hasFleetAnswered } = await actions.findLosses(options);
    if (losses.length === 0) return;
    const heading = hasFleetAnswered
      ? "This data exists only on this board:"
      : "This data may exist only on this board, as no fleet confirms a copy or a backup:";
    io.err(`${heading}\n${formatLosses(losses)}`);
  } catch (thrown) {
    if (explainMissingRoot(thrown) !== undefined) throw thrown;
    io.err(`Warning: cannot list the data that exists only on this board: ${messageOf(thrown)}\n`);
  }
}

/** Lists what the fleet loses with a board. A failure is only a warning: a stolen board must go in any case. */
export async function showBoardLosses({ api }: FleetConnection, board: string, io: CliContext): Promise<void> {
  try {
    const overview = overviewSchema.parse(successBody(await api.request({ method: "GET", path: overviewPath })));
    const losses = listLosses(board, overview);
    if (losses.length === 0) return;
    io.err(`This data exists only on ${board}:\n${formatLosses(losses)}`);
    io.err(`It stays on the disk of ${board}, which can join again with it.\n`);
  } catch (thrown) {
    io.err(`Warning: cannot list the data that exists only on ${board}: ${messageOf(thrown)}\n`);
  }
}

/** Names the labels that go with a board, so that they can be given again. A failure must not keep the board. */
export async function showLostLabels({ api }: FleetConnection, board: string, io: CliContext): Promise<void> {
  const node = await new ApiClient(api).find(nodeResource, { name: board }).catch(() => undefined);
  const labels = Object.entries(node?.metadata.labels ?? {}).filter(([key]) => !isSystemLabel(key));
  if (labels.length === 0) return;
  const list = labels.map((pair) => pair.join("=")).join(" ");
  io.err(`The labels of ${board} go with it: ${list}\n`);
  io.err("A board that is replaced instead, with --replaces of `boards add` or `boards approve`, keeps its labels.\n");
}

function formatLosses(losses: readonly Loss[]): string {
  return textTable([["DATA", "LOST WITH THE BOARD"], ...losses.map(({ subject, lost }) => [subject, lost])]);
}
