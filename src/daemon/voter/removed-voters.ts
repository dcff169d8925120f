/**
 * The ids of the voters that were removed. Their certificates stay valid until a rekey, and Raft listens to voters that
 * it does not know yet, so only this record tells a removed voter from a new one.
 */
import pLimit from "p-limit";
import { z } from "zod";
import { followPrefix } from "#apiserver/storage/follow-prefix.ts";
import { delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Board } from "#platform/board/board.ts";
import type { ReplicatedStore, VoterTransport } from "#replication/ports.ts";
import type { StoreKey, StoreReader } from "#store/types.ts";

const removedVotersKey: StoreKey = "/bramble/removed-voters";
const removedVotersMax = 256;
const retryMs = 5_000;

export class RemovedVoters {
  #ids: readonly string[] = [];
  #store: ReplicatedStore | undefined;

  has(id: string): boolean {
    return this.#ids.includes(id) && !this.#store?.members.some((member) => member.id === id);
  }

  /** Returns `transport` without the messages of removed voters. */
  filter(transport: VoterTransport): VoterTransport {
    return {
      send: (to, channel, payload) => transport.send(to, channel, payload),
      onMessage: (handler) =>
        transport.onMessage((from, channel, payload) => {
          if (!this.has(from)) handler(from, channel, payload);
        }),
      onEnded: (handler) => transport.onEnded(handler),
      ...(transport.probe && { probe: transport.probe.bind(transport) }),
      setMembers: (members) => transport.setMembers(members),
    };
  }

  /** Reads the record, and follows it until the signal aborts. As the leader, adds each member that leaves. */
  async follow(store: ReplicatedStore, environment: Board["environment"], signal: AbortSignal): Promise<void> {
    this.#store = store;
    const read = async () => {
      this.#ids = await readRemovedIds(store.reader);
    };
    await read();
    void followPrefix({ ...environment, reader: store.reader }, removedVotersKey, read, signal);

    // Every voter notes the members, because a leader that removes itself leaves the record to the next one.
    const seen = new Set<string>();
    const inTurn = pLimit(1);
    const noteMembers = () => {
      for (const { id } of store.members) seen.add(id);
      const { leadership } = store;
      if (leadership.role !== "leader" || listDeparted(store, seen).every((id) => this.#ids.includes(id))) return;
      const term = AbortSignal.any([signal, leadership.signal]);
      void inTurn(() => keepRecording(store, seen, environment, term));
    };
    noteMembers();
    store.onMembers(noteMembers);
    store.onLeadership(noteMembers);
  }
}

async function readRemovedIds(reader: StoreReader): Promise<readonly string[]> {
  const found = await reader.get(removedVotersKey);
  return found === undefined ? [] : z.array(z.string()).parse(JSON.parse(found.value));
}

function listDeparted({ members }: ReplicatedStore, seen: ReadonlySet<string>): string[] {
  return [...seen].filter((id) => !members.some((member) => member.id === id));
}

/** Tries until it has succeeded or the term ends. Never rejects. */
async function keepRecording(
  store: ReplicatedStore,
  seen: ReadonlySet<string>,
  { clock, log }: Board["environment"],
  term: AbortSignal,
): Promise<void> {
  while (!term.aborted) {
    try {
      return await recordDeparted(store, seen, term);
    } catch (error) {
      if (!term.aborted) log.warn("cannot record a removed voter, retrying", { reason: messageOf(error) });
      await delay(clock, retryMs, term).catch(() => {});
    }
  }
}

/** The entry follows the removal in the leader's log, so it is committed only if the removal is. */
async function recordDeparted(store: ReplicatedStore, seen: ReadonlySet<string>, term: AbortSignal): Promise<void> {
  await store.readBarrier(term);
  const recorded = await readRemovedIds(store.reader);
  const added = listDeparted(store, seen).filter((id) => !recorded.includes(id));
  if (added.length === 0) return;
  const value = JSON.stringify([...recorded, ...added].slice(-removedVotersMax));
  await store.transact({ compares: [], mutations: [{ type: "put", key: removedVotersKey, value }] }, term);
}
