/** Reads ConfigMaps and Secrets with their variants, and the boards. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { SendRequest } from "#api/send-request.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { ApiClient } from "#client/api-client.ts";
import { isForbidden } from "#client/refusal.ts";
import { UsageError } from "#lib/errors.ts";
import { type Board, toBoard, type Values, type ValuesKind, variantBaseName } from "../../contract/values/variant.ts";
import type { NamedFamily } from "../../contract/variables/plan-value.ts";

export class MissingValuesError extends UsageError {}

const kindsByWord: ReadonlyMap<string, ValuesKind> = new Map([
  ["cm", "ConfigMap"],
  ["configmap", "ConfigMap"],
  ["configmaps", "ConfigMap"],
  ["secret", "Secret"],
  ["secrets", "Secret"],
]);

/** Returns a text such as `configmap/sensor`. */
export const formatKindAndName = (kind: string, name: string) => `${kind.toLowerCase()}/${name}`;

/** Reads the namespace's ConfigMaps and Secrets with their variants. Skips Secrets with a warning if forbidden. */
export async function readAllWithVariants(session: ObjectSession, only?: ValuesKind): Promise<readonly NamedFamily[]> {
  const client = new ApiClient(session.api);
  const options = { namespace: session.namespace ?? "default" };
  const families: NamedFamily[] = [];
  if (only !== "Secret")
    families.push(
      ...groupVariantsByBase("ConfigMap", options.namespace, (await client.list(configMapResource, options)).items),
    );
  try {
    if (only !== "ConfigMap")
      families.push(
        ...groupVariantsByBase("Secret", options.namespace, (await client.list(secretResource, options)).items),
      );
  } catch (error) {
    if (only !== undefined || !isForbidden(error)) throw error;
    session.io.err("Warning: Secrets are left out, because your roles do not allow listing them\n");
  }
  return families;
}

/** Reads `configmap/NAME`, `secret/NAME` or `NAME` with its variants. Throws `UsageError`. */
export async function readWithVariants(session: ObjectSession, word: string): Promise<NamedFamily> {
  const slash = word.indexOf("/");
  const kind = kindsByWord.get(word.slice(0, Math.max(0, slash)).toLowerCase());
  if (slash >= 0 && kind === undefined)
    throw new UsageError(`${word} has no values: write configmap/NAME or secret/NAME, or app/NAME`);
  const name = word.slice(slash + 1);
  const all = await readAllWithVariants(session, kind);
  const [found, other] = all.filter((family) => family.name === name);
  if (other !== undefined)
    throw new UsageError(`a ConfigMap and a Secret have this name: write configmap/${name} or secret/${name}`);
  if (found !== undefined) return found;
  const parent = all.find(({ variants }) => variants.some(({ metadata }) => metadata.name === name));
  if (parent !== undefined)
    throw new UsageError(`${name} is a variant: name ${formatKindAndName(parent.kind, parent.name)} instead`);
  throw missingBaseError(session, kind, name);
}

export function missingBaseError({ namespace }: ObjectSession, kind: ValuesKind | undefined, name: string): UsageError {
  const command = `bramble create ${kind === "Secret" ? "secret generic" : "configmap"} ${name} -n ${namespace}`;
  return new MissingValuesError(
    `the namespace ${namespace} has no ${kind ?? "ConfigMap or Secret"} ${name}: create it with the values for all boards, or empty with \`${command}\`. For an application's variables, write app/NAME`,
  );
}

/** Reads a board's name and labels. Throws `UsageError` if there is no such board. */
export async function readBoard(session: ObjectSession, name: string): Promise<Board> {
  const node = await new ApiClient(session.api).find(nodeResource, { name });
  if (node === undefined) throw new UsageError(`there is no board ${name}: \`bramble get boards\` lists them`);
  return toBoard(node);
}

/** Returns all boards; undefined if the user may not list Nodes. */
export async function readBoards(session: ObjectSession): Promise<readonly Board[] | undefined> {
  try {
    return (await new ApiClient(session.api).list(nodeResource)).items.map(toBoard);
  } catch (error) {
    if (isForbidden(error)) return undefined;
    throw error;
  }
}

function groupVariantsByBase(kind: ValuesKind, namespace: string, objects: readonly Values[]): readonly NamedFamily[] {
  const byName = new Map(objects.map((object) => [object.metadata.name, object]));
  const groups = Map.groupBy(objects, (object) => variantBaseName(object) ?? object.metadata.name);
  return Array.from(groups, ([name, members]) => ({
    kind,
    namespace,
    name,
    base: byName.get(name),
    variants: members.filter((member) => variantBaseName(member) !== undefined),
  })).sort((one, other) => (one.name < other.name ? -1 : 1));
}

export function sendOf(session: ObjectSession): SendRequest {
  return (request) => session.request(request);
}
