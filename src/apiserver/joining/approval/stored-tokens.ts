/** Reads the tokens for approval from the store, and changes their requests. */
import { ApiError } from "#api/api-error.ts";
import { tokenNamespace, tokenSecretName } from "#api/board-token.ts";
import { isSecret } from "#api/kinds/kind-guards.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { epochMs } from "#lib/dates.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { type ApprovalToken, readApprovalToken, withRequests } from "#protocol/board-requests.ts";
import type { BoardRequest } from "#protocol/waiting-boards.ts";
import type { KeyValue, Txn } from "#store/types.ts";
import { decodeObject, encodeObject } from "../../storage/object-codec.ts";
import { objectKey } from "../../storage/object-key.ts";
import { createObjectStore } from "../../storage/object-store.ts";
import { invalidTokenError } from "../check-token.ts";
import type { ApprovalOptions } from "./approval-options.ts";

export interface StoredToken extends ApprovalToken {
  readonly secret: Secret;
  readonly stored: KeyValue;
}

type Sources = Pick<ApprovalOptions, "store" | "clock">;

/** Other voters may write the same list. Each conflict means that one of them has succeeded. */
const attemptsMax = 10;
/** Without turns, a flood would fill the log with transactions that fail. */
const turns = new KeyedMutex();

const tokenKey = (id: string) => objectKey(secretResource, { namespace: tokenNamespace, name: tokenSecretName(id) });

/** Resolves when reads show all that was committed before. */
export function catchUp({ store, clock }: Sources): Promise<void> {
  return createObjectStore(store, clock).barrier(undefined);
}

export async function readTokens({ store, clock }: Sources): Promise<readonly StoredToken[]> {
  const { items } = await store.reader.range({ prefix: tokenKey("") });
  return items.flatMap((stored) => parseToken(stored, epochMs(clock.now())) ?? []);
}

/** Throws `ApiError` (401) if the token has ended. */
export async function readToken({ store, clock }: Sources, id: string): Promise<StoredToken> {
  const stored = await store.reader.get(tokenKey(id));
  const token = stored && parseToken(stored, epochMs(clock.now()));
  if (token === undefined) throw invalidTokenError();
  return token;
}

function parseToken(stored: KeyValue, nowMs: number): StoredToken | undefined {
  const secret = decodeObject(stored.value, stored.modRevision);
  if (!isSecret(secret)) return undefined;
  const token = readApprovalToken(secret, nowMs);
  return token && { ...token, secret, stored };
}

/** The transaction that gives the token these requests, unless it has changed since it was read. */
export function saveRequests({ secret, stored }: StoredToken, requests: readonly BoardRequest[]): Txn {
  const { key, modRevision } = stored;
  const value = encodeObject(withRequests(secret, requests));
  return { compares: [{ key, modRevision }], mutations: [{ type: "put", key, value }] };
}

/** Commits what `plan` returns for the token as it is now, and plans again after a conflict. Throws `ApiError`. */
export function changeToken(
  sources: Sources,
  id: string,
  plan: (token: StoredToken) => Txn | undefined | Promise<Txn | undefined>,
): Promise<void> {
  return turns.run(id, async () => {
    const objects = createObjectStore(sources.store, sources.clock);
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const txn = await plan(await readToken(sources, id));
      if (txn === undefined || (await objects.commit(txn, undefined)).kind === "committed") return;
      await objects.barrier(undefined);
    }
    throw ApiError.tooManyRequests("the waiting list is busy; try again", 1);
  });
}
