/**
 * Finds voters on the LAN for boards that reach none at a known address. A fleet with a shared broker does not need
 * this.
 */
import { hostOf } from "#lib/endpoint.ts";
import type { Board } from "#platform/board/board.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { answerBoards } from "#platform/lan/answer-boards.ts";
import { votersOnLan } from "#platform/lan/ask-lan.ts";
import { createLanOpener } from "#platform/lan/lan-socket.ts";
import { seekVoters } from "#platform/lan/seek-voters.ts";
import { type FleetKey, mdnsServiceName } from "#platform/lan/voter-records.ts";

/** Answers boards that search the LAN for a voter with the CA `caPem`, until the signal aborts. Never rejects. */
export async function answerOnLan(board: Board, signal: AbortSignal, caPem?: string): Promise<void> {
  const options = lanOptions(board, caPem);
  const { address, ports } = board.identity;
  if (options !== undefined) await answerBoards({ ...options, voter: `${address}:${ports.mqtt}` }, signal);
}

/** Searches the LAN for voters until the signal aborts, and passes their brokers to `onFound`. Never rejects. */
export async function searchLanForVoters(
  board: Board,
  search: { readonly isLost: () => boolean; readonly onFound: (brokers: readonly string[]) => void },
  signal: AbortSignal,
): Promise<void> {
  const options = lanOptions(board);
  if (options !== undefined) await seekVoters({ ...options, ...search, isMetered: board.telemetry.metered }, signal);
}

/**
 * Searches the LAN of `address` for control brokers that may belong to the fleet's voters. Resolves with undefined if
 * the search is impossible.
 */
export type AskLan = (address: string, fleet: FleetKey) => Promise<readonly string[] | undefined>;

export const askLan: AskLan = (address, fleet) =>
  votersOnLan(createLanOpener(address), mdnsServiceName(fleet), systemClock).catch(() => undefined);

/** Searches the LAN for possible voters, and returns their API addresses, assuming that they use `port`. */
export async function findApiServersOnLan(address: string, fleet: FleetKey, port: number): Promise<readonly string[]> {
  const brokers = (await askLan(address, fleet)) ?? [];
  return brokers.map((broker) => `${hostOf(broker)}:${port}`);
}

function lanOptions({ identity, credentials, environment }: Board, caPem = credentials.current.caPem) {
  const { fleet, address, sharedBroker } = identity;
  if (sharedBroker !== undefined) return undefined;
  const { clock, random, log } = environment;
  return {
    open: createLanOpener(address),
    service: mdnsServiceName({ fleet, caPem }),
    clock,
    random,
    log: log.with({ room: "lan" }),
  };
}
