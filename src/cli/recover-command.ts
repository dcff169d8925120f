/** `bramble voters recover`: after a lost majority, makes the voter on this machine the fleet's only one. */
import { shortDuration } from "#api/printing.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import type { RecoveryPlan } from "#protocol/recovery-exchange.ts";
import type { CliContext, SurvivingVoter } from "./cli-actions.ts";

const askEveryMs = 500;
/** A slow board copies the whole state, and then restarts its services. */
const recoveryMsMax = 300_000;

export async function recoverFleet(voter: SurvivingVoter, isConfirmed: boolean, io: CliContext): Promise<void> {
  const plan = await voter.plan();
  const { fleet, node } = plan;
  io.err(describeEffects(plan));
  if (!isConfirmed && !(await io.ask?.(`Make ${node} the only voter of the fleet ${fleet}?`))) {
    throw new UsageError("nothing was changed: confirm on a terminal, or add --yes");
  }
  await voter.recover();
  const timeoutError = () =>
    new UsageError(`${node} does not lead after ${shortDuration(recoveryMsMax)}: see \`bramble status\`, and its log`);
  await poll(io, { everyMs: askEveryMs, timeoutMs: recoveryMsMax, timeoutError }, () => voter.isRecovered());
  io.out(
    `${node} is now the only voter of the fleet ${fleet}, which takes changes again. Kubeconfigs work through ${node}.\n` +
      "For about a minute, new pods with a claim wait while the leader looks for the newest data.\n" +
      "Make two more boards voters with `bramble voters add NAME`.\n" +
      "Remove a board that will not return with `bramble boards remove NAME`.\n",
  );
}

function describeEffects({ node, silent, answering, leaderlessMs }: RecoveryPlan): string {
  const others = [...silent, ...answering].join(", ");
  const gap =
    leaderlessMs === undefined
      ? `${node} has had no leader since its start, so it cannot tell how far it is behind`
      : `${node} lost its leader ${shortDuration(leaderlessMs)} ago`;
  return [
    `These voters do not answer: ${silent.join(", ")}. If they are only off or cut off, bring them back instead: that loses nothing.`,
    `A recovery makes ${node} the only voter, with the state that it has. Pods keep running, and volumes stay.`,
    `Changes that did not reach ${node} will be missing (${gap}):`,
    "  - workloads go back to what it knows, so apply your files again;",
    "  - the data of claims that it does not know shows in `bramble volume strays`;",
    "  - boards and credentials that were removed work again, so remove them again;",
    "  - drains, moves, promotions and restores that were under way are not carried on.",
    `When the other voters (${others}) return, they give up their vote and their state, and boards go on with their volumes.`,
    "",
  ].join("\n");
}
