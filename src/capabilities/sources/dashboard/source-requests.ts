/** Reads and steers ManifestSources through the API. Each request throws `ApiError`. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { Action, KubeApi } from "#dashboard/link/kube-api.ts";
import { listAll } from "#dashboard/link/list-objects.ts";
import { pause } from "#dashboard/link/pause.ts";
import { UsageError } from "#lib/errors.ts";
import { syncAnnotation } from "../contract/annotations.ts";
import { listRequiredRights } from "../contract/required-rights.ts";

const text = z.string().optional();
const secretRef = z.object({ secretName: z.string() });
/** The fields that the pages need. The kind's own schema is too large for them. */
const sourceSchema = z.object({
  metadata: z.object({ namespace: z.string(), name: z.string(), uid: z.string(), generation: z.number().optional() }),
  spec: z.object({
    git: z.object({ url: z.string(), branch: text, tag: text, path: text, secretName: text }).optional(),
    folder: text,
    serviceAccountName: z.string(),
    decryption: secretRef.optional(),
    variablesFrom: z.array(secretRef).optional(),
    intervalSeconds: z.number(),
    suspend: z.boolean().optional(),
  }),
  status: z.object({
    revision: text,
    appliedTime: text,
    heldRevision: text,
    syncRequest: text,
    objects: z.array(z.object({ kind: z.string(), namespace: text, name: z.string(), file: text })).default([]),
    conditions: z
      .array(z.object({ status: z.string(), reason: text, message: text, observedGeneration: z.number().optional() }))
      .default([]),
  }),
});
export type Source = z.infer<typeof sourceSchema>;
export type SourceName = Pick<Source["metadata"], "namespace" | "name">;

export const sourceType = { apiVersion: "bramble.io/v1", kind: "ManifestSource" } as const;
const resource = "manifestsources";
const syncWaitSeconds = 30;

export function listSources(api: KubeApi, namespaces: readonly string[] | undefined): Promise<Source[]> {
  return listAll(api, resource, namespaces, sourceSchema);
}

async function fetchSource(api: KubeApi, source: SourceName): Promise<Source> {
  return sourceSchema.parse((await api.request({ method: "GET", path: apiPath({ ...source, resource }) })).body);
}

export function patchSource(api: KubeApi, source: SourceName, patch: object): Promise<void> {
  return api.mergePatch(apiPath({ ...source, resource }), patch);
}

/** Asks the leader to check the source at once, and waits for the result. Throws `UsageError` if that takes long. */
export async function syncSource(api: KubeApi, source: SourceName): Promise<void> {
  const request = new Date().toISOString();
  await patchSource(api, source, { metadata: { annotations: { [syncAnnotation]: request } } });
  for (let seconds = 0; seconds < syncWaitSeconds; seconds += 1) {
    await pause(1_000);
    if ((await fetchSource(api, source)).status.syncRequest === request) return;
  }
  throw new UsageError(`The leader is still checking ${source.name}. The result will appear on the page Git.`);
}

export function buildSourceAction(verb: string, { namespace, name }: SourceName): Action {
  return { verb, group: "bramble.io", resource, namespace, name };
}

/** Lists the rights that a user needs to change the source's spec, or to accept a commit. */
export function listChangeRights({ metadata, spec }: Source): readonly Action[] {
  const forSpec = listRequiredRights(spec, metadata.namespace).map(({ why: _, ...right }) => right);
  return [buildSourceAction("patch", metadata), ...forSpec];
}
