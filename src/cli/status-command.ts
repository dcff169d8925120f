/**
 * `bramble status`: whether this board has joined its fleet and is Ready, and the faults of its parts, for people and for scripts that wait for it.
 */
import { messageOf, UsageError } from "../lib/errors.ts";
import type { HealthRow } from "../lib/parts/fault.ts";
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
    const { isReady, text } = await readStatus(actions, dataDir);
    const rows = (await actions.ownHealth(dataDir)) ?? [];
    // The Node of a copy is the original's, which may well be Ready.
    const isWell = isReady && !rows.some(({ condition }) => condition === "Ready");
    const reason = isReady ? "this board is not Ready" : text;
    if (isWell || io.nowMs() >= deadlineMs) {
      if (isWell) io.out(text);
      if (rows.length > 0) io.out(faultsText(rows));
      if (isWell) return;
      throw new UsageError(`${reason}; see journalctl -u bramble`);
    }
    // Each reason is printed once, so that new output means a change.
    if (reason !== said) io.err(`waiting: ${reason}\n`);
    said = reason;
    await io.pause(askAgainMs);
  }
}

/** A voter that does not answer yet is one more reason to wait. */
async function readStatus(actions: CliActions, dataDir: string): Promise<{ isReady: boolean; text: string }> {
  try {
    const own = await actions.ownNode(dataDir);
    if (own.ready) return { isReady: true, text: `${describeNode(own)}, and Ready.\n` };
    return { isReady: false, text: `${describeNode(own)}, but not Ready: ${own.reason || "no reason given"}` };
  } catch (error) {
    return { isReady: false, text: messageOf(error) };
  }
}

function faultsText(rows: readonly HealthRow[]): string {
  const lines = rows.map(
    ({ part, reason, message, remedy, condition, since }) =>
      `${condition === "Ready" ? "NotReady" : condition}: ${part}, since ${since} [${reason}]\n    why: ${message}\n    fix: ${remedy}\n`,
  );
  return `This board has ${rows.length === 1 ? "a fault" : `${rows.length} faults`}:\n\n${lines.join("\n")}`;
}

function describeNode({ node, fleet, voter, server }: OwnNode): string {
  return `${node} is ${voter ? "a voter" : "a board"} of the fleet ${fleet} (asked ${server})`;
}
