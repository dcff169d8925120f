/** The CPU and memory usage of pods. Nodes measure it on request, so it is read rarely. */
import { z } from "zod";
import { quantityMilliValue, quantityValue } from "#api/meta/quantity.ts";
import { collectionPath } from "#api/resource-path.ts";
import type { KubeApi } from "./kube-api.ts";

export interface PodUsage {
  /** CPUs; 0.25 is a quarter of one. */
  readonly cpu: number;
  readonly memoryBytes: number;
}

const usageSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ namespace: z.string(), name: z.string() }),
      containers: z.array(z.object({ usage: z.object({ cpu: z.string(), memory: z.string() }) })),
    }),
  ),
});

/** Fetches the usage by `namespace/name`, for the given namespaces or all. Throws `ApiError`. */
export async function readPodUsage(
  api: KubeApi,
  namespaces: readonly string[] | undefined,
): Promise<ReadonlyMap<string, PodUsage>> {
  const metrics = { group: "metrics.k8s.io", version: "v1beta1", plural: "pods" };
  const lists = await Promise.all(
    (namespaces ?? [undefined]).map(async (namespace) => {
      const { body } = await api.request({ method: "GET", path: collectionPath(metrics, namespace) });
      return usageSchema.parse(body).items;
    }),
  );
  return new Map(
    lists.flat().map(({ metadata, containers }) => [
      `${metadata.namespace}/${metadata.name}`,
      {
        cpu: containers.reduce((sum, { usage }) => sum + quantityMilliValue(usage.cpu) / 1000, 0),
        memoryBytes: containers.reduce((sum, { usage }) => sum + quantityValue(usage.memory), 0),
      },
    ]),
  );
}
