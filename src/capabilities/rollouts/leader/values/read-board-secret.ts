/** Reads one Secret with a board's variants applied, for code that has no informers. */
import { nodeResource } from "#api/kinds/node.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { labelValue } from "#api/validation/names.ts";
import type { ApiClient } from "#client/api-client.ts";
import { resolvedDataFields, resolveValues } from "../../contract/values/resolve.ts";
import { toBoard } from "../../contract/values/variant.ts";

/** Returns the Secret with the board's variants applied, or as stored if `board` is undefined. */
export async function readBoardSecret(
  client: ApiClient,
  board: string | undefined,
  { namespace = "", name }: { readonly namespace?: string | undefined; readonly name: string },
  signal: AbortSignal,
): Promise<Secret | undefined> {
  const base = await client.find(secretResource, { namespace, name }, signal);
  if (base === undefined || board === undefined || labelValue(name) !== undefined) return base;
  const { items } = await client.list(
    secretResource,
    { namespace, labelSelector: `${variantOfLabel}=${name}` },
    signal,
  );
  const node = items.length === 0 ? undefined : await client.find(nodeResource, { name: board }, signal);
  return node === undefined
    ? base
    : { ...base, data: { ...resolvedDataFields(resolveValues(base, items, toBoard(node))).data } };
}
