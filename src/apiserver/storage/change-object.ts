/** Reads an object, applies a change, and writes the result only if the object has not changed in between. */
import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Compare, Mutation, Revision, StoreKey, Txn } from "#store/types.ts";
import { encodeObject, writtenObject } from "./object-codec.ts";
import { type ObjectRef, objectKey } from "./object-key.ts";
import type { ObjectStore, StoredObject } from "./object-store.ts";
import { fencedError, fenceOf, type WriteOptions } from "./object-store.ts";

export interface Decision {
  readonly type: "put" | "delete";
  /** The new object for a put, or the last state for a deletion. */
  readonly object: ApiObject;
  /** Further compares and mutations for the same transaction. */
  readonly compares?: readonly Compare[];
  readonly mutations?: readonly Mutation[];
}

interface Write {
  readonly type: "write";
  readonly decision: Decision;
  /** The encoded object to store; undefined for a deletion. */
  readonly value: string | undefined;
  readonly txn: Txn;
}

type Attempt =
  | { readonly type: "refused"; readonly error: ApiError }
  /** Nothing to write: no change, or a dry run. */
  | { readonly type: "kept"; readonly decision: Decision }
  | Write;

/** The most attempts after conflicts; then the client gets 409 and must retry. */
const attemptsMax = 10;

/**
 * Reads an object, calls `decide`, and writes the result, retrying on conflicts. `decide` throws `ApiError` to refuse.
 * An unchanged object is not written. The first attempt uses this voter's local state, which the write's compare proves
 * current. If that attempt writes nothing, it is repeated after a read barrier.
 */
export async function changeObject(
  store: ObjectStore,
  resource: AnyResource,
  ref: ObjectRef,
  options: WriteOptions,
  decide: (current: StoredObject) => Decision | Promise<Decision>,
): Promise<Decision> {
  const key = objectKey(resource, ref);
  let isLatest = false;
  for (let attempts = 0; attempts < attemptsMax; attempts += 1) {
    const current = await store.get(key);
    const attempt: Attempt =
      current === undefined
        ? { type: "refused", error: ApiError.notFound(resource, ref.name) }
        : await attemptChange(key, current, options, decide);
    if (attempt.type === "write") {
      const result = await store.commit(attempt.txn, options.signal);
      if (result.kind === "fenced") throw fencedError(resource, ref.name, result.term);
      if (result.kind === "committed") {
        const written = withCommittedRevision(resource, attempt, result.revision);
        options.onWritten?.(current?.object, written.type === "put" ? written.object : undefined);
        return written;
      }
      // A conflict is reported only after this voter has applied it, so the next attempt reads the new state.
    } else if (!isLatest) {
      await store.barrier(options.signal);
      isLatest = true;
    } else if (attempt.type === "refused") throw attempt.error;
    else return attempt.decision;
  }
  throw ApiError.conflict(resource, ref.name, "other clients keep changing it; try again");
}

async function attemptChange(
  key: StoreKey,
  current: StoredObject,
  options: WriteOptions,
  decide: (current: StoredObject) => Decision | Promise<Decision>,
): Promise<Attempt> {
  let decision: Decision;
  try {
    decision = await decide(current);
  } catch (thrown) {
    if (thrown instanceof ApiError) return { type: "refused", error: thrown };
    throw thrown;
  }
  const isChange = decision.type === "delete" || !sameJson(decision.object, current.object);
  if (options.dryRun || !isChange) return { type: "kept", decision };
  const value = decision.type === "delete" ? undefined : encodeObject(decision.object);
  const mutation = value === undefined ? ({ type: "delete", key } as const) : ({ type: "put", key, value } as const);
  const compares = [{ key, modRevision: current.modRevision }, ...(decision.compares ?? [])];
  const mutations = [mutation, ...(decision.mutations ?? [])];
  return { type: "write", decision, value, txn: { compares, mutations, ...fenceOf(options) } };
}

function withCommittedRevision(
  resource: AnyResource,
  { decision: { type, object }, value }: Write,
  revision: Revision,
): Decision {
  if (value !== undefined) return { type, object: writtenObject(resource, object, value, revision) };
  return { type, object: { ...object, metadata: { ...object.metadata, resourceVersion: String(revision) } } };
}
