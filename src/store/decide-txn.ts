/** Decides the outcome of a transaction. Pure, so that all replicas decide alike. */
import { type Mutation, revision, type Txn, type TxnResult } from "./types.ts";
import { deleteVersion, putVersion, type Version } from "./version.ts";
import type { VersionIndex } from "./version-index.ts";

export interface TxnDecision {
  readonly result: TxnResult;
  /** The changes to make, all at `result.revision`; empty unless committed. */
  readonly versions: readonly Version[];
}

/** Decides whether a transaction commits, and which versions it creates. `term` is that of its log entry. */
export function decideTxn(index: VersionIndex, term: number, txn: Txn): TxnDecision {
  if (txn.fence !== undefined && txn.fence !== term) return { result: { kind: "fenced", term }, versions: [] };
  for (const { key, modRevision: expected } of txn.compares) {
    const modRevision = index.versionAt(key)?.modRevision ?? revision(0);
    if (modRevision === expected) continue;
    return { result: { kind: "conflict", key, modRevision, revision: index.revision }, versions: [] };
  }
  const versions: Version[] = [];
  for (const mutation of txn.mutations) {
    const version = nextVersion(index, mutation, versions.length);
    if (version !== undefined) versions.push(version);
  }
  const reached = versions[0]?.modRevision ?? index.revision;
  return { result: { kind: "committed", revision: reached }, versions };
}

/** Returns the version that a mutation creates; undefined for the deletion of a missing key. */
function nextVersion(index: VersionIndex, mutation: Mutation, ordinal: number): Version | undefined {
  const existing = index.versionAt(mutation.key);
  if (mutation.type === "delete" && existing === undefined) return undefined;
  const modRevision = revision(index.revision + 1);
  const createRevision = existing?.createRevision ?? modRevision;
  const place = { key: mutation.key, modRevision, ordinal, createRevision };
  return mutation.type === "put" ? putVersion(place, mutation.value) : deleteVersion(place);
}
