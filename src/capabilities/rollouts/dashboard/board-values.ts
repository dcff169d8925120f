/** Reads and changes ConfigMaps and Secrets with their variants. Each function may throw `RefusedError`. */
import { z } from "zod";
import { labelValue } from "../../../api/validation/names.ts";
import { type KubeApi, objectPath, RefusedError } from "../../../dashboard/link/kube-api.ts";
import { listAll, listRows } from "../../../dashboard/link/list-objects.ts";
import type { ConfigKind, ObjectPlace } from "../../../dashboard/routes.ts";
import type { Family } from "../contract/values/family.ts";
import { planValueChange } from "../contract/values/value-change.ts";
import { type Values, variantBaseName, variantOfLabel } from "../contract/values/variant.ts";

const texts = z.record(z.string(), z.string()).optional();
const metadata = z.object({
  name: z.string(),
  namespace: z.string(),
  resourceVersion: z.string().optional(),
  labels: texts,
  annotations: texts,
});
const valuesSchema = z.object({ metadata, data: texts, binaryData: texts });
const forbidden = 403;

export interface StoredFamily extends Family {
  readonly base: Values;
  /** Whether the variants could be listed. False if the user may read only the object itself. */
  readonly isComplete: boolean;
}

export async function readWithVariants(api: KubeApi, place: ObjectPlace): Promise<StoredFamily> {
  const { resource, namespace, name } = place;
  const kind = resource === "secrets" ? "Secret" : "ConfigMap";
  const base = { ...valuesSchema.parse((await api.request({ method: "GET", path: objectPath(place) })).body), kind };
  if (variantBaseName(base) !== undefined || labelValue(name) !== undefined)
    return { base, variants: [], isComplete: true };
  const query = { labelSelector: `${variantOfLabel}=${name}` };
  const variants = await unlessForbidden(listAll(api, resource, [namespace], valuesSchema, query));
  return {
    base,
    variants: (variants ?? []).map((variant) => ({ ...variant, kind })),
    isComplete: variants !== undefined,
  };
}

/** Sets a key for the boards of `selector`, or removes it if `text` is undefined. Resolves with the server's warnings. */
export async function changeValue(
  api: KubeApi,
  place: ObjectPlace,
  selector: string,
  key: string,
  text: string | undefined,
): Promise<readonly string[]> {
  const { base, variants } = await readWithVariants(api, place);
  const changes = new Map([[key, text === undefined ? undefined : new TextEncoder().encode(text)]]);
  const warnings: string[] = [];
  for (const { request } of planValueChange(base, variants, selector, changes))
    warnings.push(...(await api.request(request)).warnings);
  return warnings;
}

/** The metadata of all variants that the user may list. */
export async function listVariants(api: KubeApi, namespaces: readonly string[] | undefined) {
  const list = async (resource: ConfigKind) => {
    const rows = await unlessForbidden(
      listRows(api, resource, namespaces, metadata, { labelSelector: variantOfLabel }),
    );
    return (rows ?? []).map(({ object }) => ({ resource, ...object }));
  };
  return (await Promise.all([list("configmaps"), list("secrets")])).flat();
}

function unlessForbidden<T>(answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((error: unknown) => {
    if (error instanceof RefusedError && error.code === forbidden) return undefined;
    throw error;
  });
}
