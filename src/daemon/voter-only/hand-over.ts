/**
 * A voter-only machine can win elections, because it may be the only voter with the newest entries. But only a board
 * has the programs for the leader's work, so the machine transfers leadership as soon as a board has caught up.
 */
import { nodeResource } from "#api/kinds/node.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import type { Environment } from "#client/controller.ts";
import { delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Member, MemberProgress, ReplicatedStore, VoterOperations } from "#replication/ports.ts";

const retryMs = 1_000;
/** The leader's work starts on this machine only after this many failed transfers. */
const attemptsBeforeWork = 3;

type Store = ReplicatedStore & VoterOperations;

/**
 * Tries to transfer leadership to a board until `signal` aborts, as at the end of the term. Calls `onStuck` once if no
 * board takes over soon, because the fleet needs its controllers. Never rejects.
 */
export async function handOverLeadership(
  store: Store,
  { clock, log }: Environment,
  signal: AbortSignal,
  onStuck: () => void,
): Promise<void> {
  for (let attempt = 1; !signal.aborted; attempt += 1) {
    try {
      await tryHandOver(store, signal);
    } catch (error) {
      if (!signal.aborted) log.debug("cannot hand leadership to a board yet", { reason: messageOf(error) });
    }
    await delay(clock, retryMs, signal).catch(() => {});
    if (attempt !== attemptsBeforeWork || signal.aborted) continue;
    log.warn("no board takes over as leader, so this voter-only machine stays the leader until one does");
    onStuck();
  }
}

async function tryHandOver(store: Store, signal: AbortSignal): Promise<void> {
  // Wait for a read barrier, which ensures that a majority has answered in this term.
  await store.readBarrier(signal);
  const boards: Member[] = [];
  for (const member of store.members) {
    if ((await store.reader.get(objectKey(nodeResource, { name: member.node }))) !== undefined) boards.push(member);
  }
  const successor = store.progress && chooseSuccessor(boards, store.progress);
  if (successor !== undefined) await store.transferLeadership(successor.id, signal);
}

/** Chooses the reachable voter with the longest log. */
export function chooseSuccessor(boards: readonly Member[], progress: MemberProgress): Member | undefined {
  const held = ({ id }: Member) => progress.matchIndex.get(id) ?? 0;
  return boards
    .filter(({ id, role }) => role === "voter" && progress.recentlyHeard.has(id))
    .sort((one, other) => held(other) - held(one))[0];
}
