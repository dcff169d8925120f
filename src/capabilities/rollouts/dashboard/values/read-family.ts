/** Reads ConfigMaps and Secrets with their variants. Each function may throw `ApiError`. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { hasStatus } from "#api/send-request.ts";
import { labelValue } from "#api/validation/names.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { listAll, listRows } from "#dashboard/link/list-objects.ts";
import type { ConfigKind } from "#dashboard/routes.ts";
import type { ValuesRef } from "../../contract/values/stamped-copies.ts";
import { variantBaseName } from "../../contract/values/variant.ts";
import type { NamedFamily } from "../../contract/variables/plan-value.ts";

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
const notFound = 404;

export interface StoredFamily extends NamedFamily {
  /** Whether the variants could be listed. False if the user may read only the object itself. */
  readonly isComplete: boolean;
}

export async function readFamily(api: KubeApi, namespace: string, { kind, name }: ValuesRef): Promise<StoredFamily> {
  const resource = kind === "Secret" ? "secrets" : "configmaps";
  const path = apiPath({ namespace, resource, name });
  const reply = await unlessRefused(notFound, api.request({ method: "GET", path }));
  const base = reply && { ...valuesSchema.parse(reply.body), kind };
  const isVariant = base !== undefined && variantBaseName(base) !== undefined;
  const query = { labelSelector: `${variantOfLabel}=${name}` };
  const variants =
    isVariant || labelValue(name) !== undefined
      ? []
      : await unlessForbidden(listAll(api, resource, [namespace], valuesSchema, query));
  return {
    kind,
    name,
    namespace,
    base,
    variants: (variants ?? []).map((variant) => ({ ...variant, kind })),
    isComplete: variants !== undefined,
  };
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

export function unlessForbidden<T>(answer: Promise<T>): Promise<T | undefined> {
  return unlessRefused(forbidden, answer);
}

function unlessRefused<T>(code: number, answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((error: unknown) => {
    if (hasStatus(error, code)) return undefined;
    throw error;
  });
}
