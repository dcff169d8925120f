/**
 * Keeps a rekey and the addition of a voter apart, because that voter would not get the new key for Secrets.
 *
 * A transaction cannot compare the voters, which are in Raft's configuration. So each addition ends with a write that
 * compares the last rekey, and each rekey compares that write. Of two that overlap, the later one fails.
 */
import { ApiError } from "#api/api-error.ts";
import type { Member, ReplicatedStore } from "#replication/ports.ts";
import { type Compare, revision, type StoreKey, type StoreReader } from "#store/types.ts";
import { successionKey } from "./stored-succession.ts";

const lastAddedVoterKey: StoreKey = "/bramble/last-added-voter";

/** Returns a compare that holds until the next rekey. Call this before the CA is opened. */
export function readLastRekey(reader: StoreReader): Promise<Compare> {
  return readCompare(reader, successionKey);
}

/** Returns a compare that holds until the next voter is added. Call this before the voters are read. */
export function readLastVoterAddition(reader: StoreReader): Promise<Compare> {
  return readCompare(reader, lastAddedVoterKey);
}

/** Adds a voter. If the fleet was rekeyed after `lastRekey`, removes it again and throws `ApiError` (503). */
export async function addVoterUnlessRekeyed(
  store: Pick<ReplicatedStore, "addMember" | "removeMember" | "transact">,
  member: Omit<Member, "role">,
  lastRekey: Compare,
): Promise<void> {
  await store.addMember(member);
  const { kind } = await store.transact({
    compares: [lastRekey],
    mutations: [{ type: "put", key: lastAddedVoterKey, value: JSON.stringify({ id: member.id }) }],
  });
  if (kind === "committed") return;
  await store.removeMember(member.id);
  throw ApiError.serviceUnavailable("the fleet got new keys while this voter was being added: try again");
}

async function readCompare(reader: StoreReader, key: StoreKey): Promise<Compare> {
  return { key, modRevision: (await reader.get(key))?.modRevision ?? revision(0) };
}
