import type { CliContext, FleetConnection } from "#cli/cli-actions.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { describeBacklog } from "#protocol/telemetry/data-losses.ts";
import type { LocalBridge } from "./bridge-actions.ts";
import { readOverview } from "./mqtt-commands.ts";

/** Throws `UsageError` if a connected board has a backlog. Only warns if it is offline, because waiting may not help. */
export async function checkBacklogsBeforeRemoval(
  fleet: FleetConnection,
  board: string,
  io: Pick<CliContext, "err">,
): Promise<void> {
  const { bridges = [] } = await readOverview(fleet).catch((thrown: unknown) => {
    io.err(`Warning: cannot check ${board} for unsent messages: ${messageOf(thrown)}\n`);
    return { bridges: [] };
  });
  const entries = bridges.filter(({ node }) => node === board);
  const backlogs = entries.flatMap((entry) => {
    const backlog = describeBacklog(entry);
    return backlog === undefined ? [] : `the MqttBridge ${entry.namespace}/${entry.name}: ${backlog}`;
  });
  if (backlogs.length > 0 && !entries.some(({ isOffline }) => isOffline))
    throw new UsageError(
      `${board} is not removed, because it has a backlog (${backlogs.join("; ")}). Wait until \`bramble mqtt status\` shows none, or give it up with --drop-backlog`,
    );
  for (const backlog of backlogs) io.err(`Warning: ${board} is offline, and may take a backlog with it (${backlog})\n`);
}

/** Throws `UsageError` if this board has a backlog, or may have one. */
export function checkLocalBacklogs(bridges: readonly LocalBridge[]): void {
  const backlogs = bridges.flatMap((bridge) => {
    const backlog = describeLocalBacklog(bridge);
    return backlog === undefined ? [] : `the MqttBridge ${bridge.namespace}/${bridge.name}: ${backlog}`;
  });
  if (backlogs.length > 0)
    throw new UsageError(
      `nothing is deleted, because this board has a backlog (${backlogs.join("; ")}). Let bramble run until \`bramble status\` shows none, keep it with --keep-data, or give it up with --drop-backlog`,
    );
}

export function describeLocalBacklog({ summary }: LocalBridge): string | undefined {
  return summary === undefined ? "an unknown number of unsent messages" : describeBacklog(summary);
}
