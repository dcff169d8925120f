/**
 * The leader of a recovered fleet looks for the former voters, and takes their vote when they return. It cannot wait
 * for them to ask: two that return together elect a leader, and see no reason to.
 */
import { nodeResource } from "#api/kinds/node.ts";
import { boardRecordKey, parseBoardRecord } from "#apiserver/joining/board-record.ts";
import { removedBoardKey } from "#apiserver/joining/removed-boards.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import type { FleetPresence } from "#boards/presence/fleet-presence.ts";
import { delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Board } from "#platform/board/board.ts";
import type { VoterId } from "#replication/ports.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";
import type { StoreReader } from "#store/types.ts";
import { askLan } from "../board/lan-discovery.ts";
import type { RemovedVoters } from "../voter/removed-voters.ts";
import { type FormerVoter, putFormerVoters, readFormerVoters } from "./former-voters.ts";
import { identifyVoter } from "./reach-voter.ts";
import type { Rivalry } from "./rivalry.ts";

/** Well below the 10 s after which a leader of the former fleet would declare its boards lost. */
const roundMs = 2_000;
/** After ten minutes the rounds slow down, because a voter that was lost for good must not keep a fleet busy. */
const quickRounds = 300;
const slowRoundMs = 60_000;
/** Only every so many rounds search the LAN, and try the machines that have no Node. */
const roundsPerWideSearch = 8;

export interface SearchOptions {
  readonly board: Board;
  readonly replicated: ReplicatedVoter;
  readonly rivalry: Rivalry;
  readonly removed: Pick<RemovedVoters, "has">;
  readonly presence: Pick<FleetPresence, "state">;
}

/** Runs until every former voter is settled or removed, or the signal aborts. Never rejects. */
export async function seekFormerVoters(options: SearchOptions, signal: AbortSignal): Promise<void> {
  const { clock, log } = options.board.environment;
  for (let round = 0; !signal.aborted; round += 1) {
    try {
      const sought = await listSought(options.replicated.reader);
      if (sought.length === 0) return;
      await searchOnce(options, sought, round % roundsPerWideSearch === 0, signal);
    } catch (error) {
      if (!signal.aborted) log.warn("cannot look for the former voters, retrying", { reason: messageOf(error) });
    }
    await delay(clock, round < quickRounds ? roundMs : slowRoundMs, signal).catch(() => {});
  }
}

async function listSought(reader: StoreReader): Promise<readonly FormerVoter[]> {
  const sought: FormerVoter[] = [];
  for (const former of await readFormerVoters(reader))
    if (!former.isSettled && !(await isRemoved(reader, former.node))) sought.push(former);
  return sought;
}

async function isRemoved(reader: StoreReader, node: string): Promise<boolean> {
  const record = await reader.get(boardRecordKey(node));
  if (record === undefined) return false;
  return (await reader.get(removedBoardKey(parseBoardRecord(record.value).publicKeySha256))) !== undefined;
}

async function searchOnce(
  options: SearchOptions,
  sought: readonly FormerVoter[],
  isWide: boolean,
  signal: AbortSignal,
): Promise<void> {
  const { board, replicated, presence } = options;
  const { reader } = replicated;
  const settled: FormerVoter[] = [];
  const visit = async (former: FormerVoter) => {
    const { node, address } = former;
    if (!isWide && (await reader.get(objectKey(nodeResource, { name: node }))) === undefined) return;
    const found = await identifyVoter(board, address);
    if (found !== undefined && !isMember(replicated, found)) await confront(options, found, address, signal);
    else if (presence.state(node) === "present" || replicated.members.some((member) => member.node === node))
      settled.push({ ...former, isSettled: true });
  };
  await Promise.all([...sought.map(visit), isWide && searchLan(options, signal)]);
  if (settled.length === 0) return;
  const mutations = [putFormerVoters(await readFormerVoters(reader), settled)];
  await replicated.transact({ compares: [], mutations }, signal);
}

/** Finds the former voters that have returned with another address. */
async function searchLan(options: SearchOptions, signal: AbortSignal): Promise<void> {
  const { board, replicated } = options;
  const { fleet, address } = board.identity;
  const brokers = (await askLan(address, { fleet, caPem: board.credentials.current.caPem })) ?? [];
  const visit = async (broker: string) => {
    const found = await identifyVoter(board, broker);
    if (found !== undefined && !isMember(replicated, found)) await confront(options, found, broker, signal);
  };
  await Promise.all(brokers.filter((broker) => replicated.members.every((one) => one.address !== broker)).map(visit));
}

async function confront(
  { rivalry, removed }: SearchOptions,
  id: VoterId,
  broker: string,
  signal: AbortSignal,
): Promise<void> {
  // A removed voter's answer could end this fleet. If it still runs, it finds out about its removal by itself.
  if (!removed.has(id)) await rivalry.challenge(id, broker, signal);
}

function isMember({ members }: ReplicatedVoter, id: VoterId): boolean {
  return members.some((member) => member.id === id);
}
