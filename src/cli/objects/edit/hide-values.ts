/** Keeps the values that `bramble set env` gives a Compose service from viewers, like those of its file. */

import { apiPath } from "#api/api-path.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { base64OfText } from "#api/meta/base64.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import type { VariableSource } from "#api/rules/template-containers.ts";
import { find } from "#api/typed-requests.ts";
import type { ObjectSession } from "../object-session.ts";
import type { PlainObject } from "../plain-object.ts";

export type Variables = ReadonlyMap<string, VariableSource | null>;

/**
 * Stores the values in a Secret of the workload, and returns references to them. Each value gets a key of its own, so a
 * change is a rollout, and an undo finds the earlier value. A text with `$(NAME)` stays, because boards expand it only there.
 */
export async function hideValues(
  session: ObjectSession,
  { apiVersion, kind, metadata }: PlainObject,
  variables: Variables,
  isDryRun: boolean,
): Promise<Variables> {
  const { namespace, name: owner, uid, labels } = metadata;
  const plain = Array.from(variables).filter(([, source]) => source?.value?.includes("$(") === false);
  if (labels?.[composeProjectLabel] === undefined || plain.length === 0) return variables;
  const name = `${owner}-set-values`;
  const stored = await find(session, secretResource, name, namespace);
  const data = { ...stored?.data };
  const result = new Map(variables);
  for (const [variable, source] of plain) {
    const encoded = base64OfText(source?.value ?? "");
    const key = Object.keys(data).find((each) => data[each] === encoded) ?? nextKey(data);
    data[key] = encoded;
    result.set(variable, { valueFrom: { secretKeyRef: { name, key } } });
  }
  const ownerReferences = [{ apiVersion, kind, name: owner, uid }];
  await session.request({
    method: stored === undefined ? "POST" : "PUT",
    path: apiPath({ resource: "secrets", namespace, ...(stored && { name }) }),
    query: isDryRun ? { dryRun: "All" } : {},
    body: { metadata: { name, ...stored?.metadata, ownerReferences }, data },
  });
  return result;
}

/** The number after the highest, since a user may have deleted keys. */
function nextKey(data: Readonly<Record<string, string>>): string {
  return String(Math.max(0, ...Object.keys(data).map(Number).filter(Number.isInteger)) + 1);
}
