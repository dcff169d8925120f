/** `bramble boards waiting`, `approve` and `deny`: the boards that have asked with a token for approval. */

import { ApiError } from "#api/api-error.ts";
import { siteLabel } from "#api/board-labels.ts";
import { listFacts, toIsoTime } from "#cli/answer.ts";
import type { CliContext, FleetConnection } from "#cli/cli-actions.ts";
import { textTable } from "#cli/output.ts";
import { formatUtcTime, postToWaitingList } from "#cli/token-commands.ts";
import { FleetUnreachableError, UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import {
  type ApproveAnswer,
  type ApproveRequest,
  approveAnswerSchema,
  approvePath,
  denyAnswerSchema,
  denyPath,
  describeDecision,
  describeFullList,
  listRemarks,
  staysOnBrokerWarning,
  waitingListPath,
  waitingListSchema,
} from "#protocol/waiting-boards.ts";

export interface ApproveFlags {
  readonly name?: string;
  readonly site?: string;
  readonly label?: readonly string[];
  readonly replaces?: string;
  readonly wait: boolean;
}

/** A board that is switched on asks at least twice a minute. */
const joinPolling = { everyMs: 1_000, timeoutMs: 90_000 };

const readList = async (fleet: FleetConnection) =>
  waitingListSchema.parse(await postToWaitingList(fleet, waitingListPath, {}));

export async function showWaitingBoards(fleet: FleetConnection, io: CliContext): Promise<void> {
  const list = await readList(fleet);
  const rows = list.boards.map((board) => [
    board.id,
    ...[board.serial, board.model, board.address, board.name].map((words) => toOneLine(words) || "-"),
    formatUtcTime(board.sinceMs),
    describeDecision(board),
  ]);
  const boards = list.boards.map((board) => ({ ...board, since: toIsoTime(board.sinceMs) }));
  await io.show({
    text: textTable([["ID", "SERIAL", "MODEL", "ADDRESS", "NAME", "SINCE", "STATE"], ...rows]),
    ifEmpty: "No board waits. Boards can ask with a token from: bramble token create --approval\n",
    items: listFacts(boards, "id", "serial", "model", "address", "name", "since", { state: describeDecision }),
    json: { ...list, boards },
  });
  for (const board of list.boards.filter(({ decision }) => decision !== "denied"))
    for (const remark of listRemarks(board)) io.err(`${board.id}: ${remark}\n`);
  for (const token of list.fullTokens) io.err(`warning: ${describeFullList(token)}\n`);
}

export async function approveBoard(
  fleet: FleetConnection,
  board: string,
  flags: ApproveFlags,
  io: CliContext,
): Promise<void> {
  const { name, replaces } = flags;
  const request: ApproveRequest = { board, name, replaces, labels: parseLabels(flags) };
  const approve = async (body: ApproveRequest) =>
    approveAnswerSchema.parse(await postToWaitingList(fleet, approvePath, body));
  const answer = await approve(request);
  const { id, node } = answer;
  let { hasJoined } = answer;
  if (!hasJoined && flags.wait) {
    io.err(`${id} is approved; waiting until it joins\n`);
    // A board also leaves the list with its token, so the repeated approval tells whether it has joined.
    if (await waitUntilUnlisted(fleet, id, io)) ({ hasJoined } = await approve({ ...request, board: id }));
  }
  if (replaces === undefined) {
    io.out(hasJoined ? `${id} has joined as ${node}\n` : `${id} joins as ${node} when it next asks\n`);
    return;
  }
  io.out(
    hasJoined
      ? `${id} has replaced ${node}, whose old card is refused from now on\n`
      : `${id} replaces ${node} when it next asks; until then, ${node} stays as it is\n`,
  );
  io.out(describeInheritance(answer));
}

/** What the owner must know after a replacement. Empty if that is nothing. */
function describeInheritance({ node, claims, isVoter, staysOnBroker }: ApproveAnswer): string {
  const data = `The old card has the data of ${claims === 1 ? "1 claim" : `${claims} claims`}, whose pods wait. To go on from copies or backups, once ${node} is Ready:\n\n    bramble volume promote --board ${node}\n\n`;
  const voter = `The new board becomes a voter in its place. The old card has the fleet's keys: erase it, or run \`bramble rekey\`.\n`;
  return (claims > 0 ? data : "") + (isVoter ? voter : "") + (staysOnBroker ? `${staysOnBrokerWarning}\n` : "");
}

export async function denyBoards(fleet: FleetConnection, boards: "all" | readonly string[], io: CliContext) {
  const { ids } = denyAnswerSchema.parse(await postToWaitingList(fleet, denyPath, { boards }));
  io.out(ids.length === 1 ? `${ids[0]} is denied\n` : `${ids.length} boards are denied\n`);
}

/** Resolves with false if the board is still on the list after some time. */
async function waitUntilUnlisted(fleet: FleetConnection, id: string, io: CliContext): Promise<boolean> {
  const { isGone } = await poll(io, joinPolling, async (isLate) => {
    const list = await readList(fleet).catch((thrown: unknown) => {
      const isPassing = thrown instanceof FleetUnreachableError || (thrown instanceof ApiError && thrown.code >= 500);
      if (!isPassing) throw thrown;
    });
    const own = list?.boards.find((each) => each.id === id);
    if (list !== undefined && own === undefined) return { isGone: true };
    if (own?.decision === "denied") throw new UsageError(`somebody has denied ${id} meanwhile`);
    if (own?.obstacle !== undefined) throw new UsageError(`${id} is approved, but waits, because ${own.obstacle}`);
    return isLate() && { isGone: false };
  });
  return isGone;
}

/** The fleet validates the keys and values. */
function parseLabels({ label = [], site }: ApproveFlags): Record<string, string> {
  const pairs = label.map((text) => {
    const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
    if (key !== undefined && value !== undefined) return [key, value] as const;
    throw new UsageError(`--label "${toOneLine(text, 80)}" needs a key and a value, as in zone=attic`);
  });
  return Object.fromEntries(site === undefined ? pairs : [...pairs, [siteLabel, site]]);
}
