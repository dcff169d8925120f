/** `bramble leave`: removes this board from its fleet. */
import { UsageError } from "../lib/errors.ts";
import type { CliActions, CliContext } from "./cli-actions.ts";
import { leaveVoters } from "./voter-commands.ts";

export interface LeaveFlags {
  readonly dataDir: string;
  readonly keepPods: boolean;
  readonly yes: boolean;
}

export async function leaveFleet(
  actions: CliActions,
  { dataDir, keepPods: keepsPods, yes }: LeaveFlags,
  io: CliContext,
): Promise<void> {
  if (!yes) {
    const loss = keepsPods ? "this board's networks and keys" : `everything in ${dataDir}, including volumes`;
    throw new UsageError(`\`bramble leave\` deletes ${loss}: confirm with --yes`);
  }
  const { fleet, node, voter } = await actions.ownNode(dataDir);
  // Remove this board from the voters while it still runs: with two voters, the change needs both.
  if (voter) await leaveVoters(await actions.connect({ dataDir }), node, io);
  await actions.leave({ dataDir, keepsPods }, (line) => io.err(`${line}\n`));
  io.out(`${node} has left the fleet ${fleet}.\n`);
}
