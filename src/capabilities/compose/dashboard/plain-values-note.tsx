/** Says where an earlier release has left the values of a Compose service outside Secrets. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { appNameLabel } from "../contract/annotations.ts";
import { describeLeftValues, describePlainValues, leftKinds } from "../contract/plain-values.ts";
import { parseWorkloads } from "../contract/workload-data.ts";

const listSchema = z.object({ items: z.array(plainObjectSchema.partial({ apiVersion: true, kind: true })) });

export function PlainValuesNote({ workload }: { readonly workload: WorkloadState }) {
  const { value } = useAnswer((api) => fetchNotice(api, workload), workload.uid);
  return value === undefined ? null : <p class="notice tone-quiet">{value}</p>;
}

async function fetchNotice(api: KubeApi, workload: WorkloadState): Promise<string | undefined> {
  const object = plainObjectSchema.parse((await api.request({ method: "GET", path: apiPath(workload) })).body);
  const [found] = parseWorkloads([object]);
  if (found?.project === undefined) return undefined;
  const query = { labelSelector: `${appNameLabel}=${found.service}` };
  const lists = leftKinds.map(async ({ kind, plural, apiVersion }) => {
    const path = `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}/namespaces/${workload.namespace}/${plural}`;
    const { body } = await api.request({ method: "GET", path, query });
    return listSchema.parse(body).items.map((item) => ({ ...item, apiVersion, kind }));
  });
  // The user's roles may not allow one of these lists.
  const others = (await Promise.allSettled(lists)).flatMap((list) => (list.status === "fulfilled" ? list.value : []));
  return describePlainValues([object]) ?? describeLeftValues([object], others);
}
