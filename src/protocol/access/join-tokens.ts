/** Lists and deletes the tokens with which boards join. */
import { tokenNamespace, tokenSecretName, tokenSecretType } from "#api/board-token.ts";
import { textOfBase64 } from "#api/meta/base64.ts";
import { collectionPath, objectPath } from "#api/resource-path.ts";
import { hasStatus, httpStatus, type SendRequest } from "#api/send-request.ts";
import { UsageError } from "#lib/errors.ts";
import { listStored, type StoredObject, secretKind } from "./stored-objects.ts";

interface KeptToken {
  readonly id: string;
  /** When the token expires, in RFC 3339; absent if it never does. */
  readonly expiration?: string;
  readonly voter: boolean;
  readonly approval: boolean;
  readonly description: string;
}

export async function fetchTokens(send: SendRequest): Promise<readonly KeptToken[]> {
  const query = { fieldSelector: `type=${tokenSecretType}` };
  return (await listStored(send, collectionPath(secretKind, tokenNamespace), query))
    .flatMap((secret) => readTokenSecret(secret) ?? [])
    .sort((one, other) => (one.expiration ?? "~").localeCompare(other.expiration ?? "~"));
}

/** Deletes the Secret of a join token. Throws `UsageError` if there is no such token. */
export async function removeToken(send: SendRequest, id: string): Promise<void> {
  const path = objectPath(secretKind, { namespace: tokenNamespace, name: tokenSecretName(id) });
  await send({ method: "DELETE", path }).catch((thrown: unknown) => {
    if (!hasStatus(thrown, httpStatus.notFound)) throw thrown;
    throw new UsageError(`there is no token ${id}: see \`bramble token list\``);
  });
}

/** The token that a Secret holds; undefined if it has no ID. */
function readTokenSecret({ data }: StoredObject): KeptToken | undefined {
  const text = (key: string) => textOfBase64(data[key] ?? "");
  const id = text("token-id");
  if (id === "") return undefined;
  const expiration = text("expiration");
  return {
    id,
    ...(expiration === "" ? {} : { expiration }),
    voter: text("usage-bramble-voter") === "true",
    approval: text("usage-bramble-approval") === "true",
    description: text("description"),
  };
}
