/** Gives the fleet three voters once it has three boards, if the user agrees. */
import type { CliContext } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { type FleetControl, readMembers } from "./fleet-control.ts";
import { planVoters } from "./plan.ts";

export interface VoterFlags {
  /** The number of voters that the user asked for. */
  readonly voters?: string;
  readonly yes: boolean;
}

const proposedCount = 3;

/** Adds voters if the user agrees, and returns all voters. Throws `UsageError` if `--voters` cannot be met. */
export async function proposeVoters(
  control: FleetControl,
  flags: VoterFlags,
  io: CliContext,
): Promise<readonly string[]> {
  const members = await readMembers(control);
  const added = planVoters(members, Number(flags.voters ?? proposedCount));
  if (added === undefined && flags.voters !== undefined)
    throw new UsageError(
      `too few boards are Ready for ${flags.voters} voters: add more boards, then run this command again`,
    );
  if (added === undefined || added.length === 0) return members.voters;
  const proposal = `With three voters, the fleet survives the failure of any one. Make ${added.join(" and ")} voters too?`;
  if (flags.voters === undefined && !flags.yes && !(await io.ask?.(proposal))) {
    io.err("The fleet has boards for three voters, and would then survive the failure of any one: add --voters 3\n");
    return members.voters;
  }
  for (const node of added) {
    io.err(`${node} is becoming a voter\n`);
    await control.addVoter(node);
  }
  return [...members.voters, ...added];
}
