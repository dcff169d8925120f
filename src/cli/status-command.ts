/**
 * `bramble status`: whether this board has joined its fleet and is Ready, for people and for scripts that wait for it.
 */
import { messageOf, UsageError } from "../lib/errors.ts";
import type { CliActions, CliContext, OwnNode } from "./cli-actions.ts";

export interface StatusFlags {
  readonly dataDir: string;
  /** Milliseconds; without it the first answer counts. */
  readonly wait?: number;
}

const askAgainMs = 1_000;

/** Throws `UsageError` where the board is not Ready, or not within the time that was given. */
export async function showStatus(actions: CliActions, { dataDir, wait }: StatusFlags, io: CliContext): Promise<void> {
  for (const problem of await actions.staticPodProblems(dataDir)) io.err(`static pods: ${problem}\n`);
  const deadlineMs = io.nowMs() + (wait ?? 0);
  let said = "";
  for (;;) {
    const answer = await ask(actions, dataDir);
    if (typeof answer !== "string" && answer.ready) {
      io.out(`${describeNode(answer)}, and Ready.\n`);
      return;
    }
    const reason =
      typeof answer === "string"
        ? answer
        : `${describeNode(answer)}, but not Ready: ${answer.reason || "no reason given"}`;
    if (io.nowMs() >= deadlineMs) throw new UsageError(`${reason}; see journalctl -u bramble`);
    // Each reason is printed once, so that new output means a change.
    if (reason !== said) io.err(`waiting: ${reason}\n`);
    said = reason;
    await io.pause(askAgainMs);
  }
}

/** A voter that does not answer yet is one more reason to wait. */
async function ask(actions: CliActions, dataDir: string): Promise<OwnNode | string> {
  try {
    return await actions.ownNode(dataDir);
  } catch (error) {
    return messageOf(error);
  }
}

function describeNode({ node, fleet, voter, server }: OwnNode): string {
  return `${node} is ${voter ? "a voter" : "a board"} of the fleet ${fleet} (asked ${server})`;
}
