/**
 * Drains a node like `bramble drain`: evicts pods as their disruption budgets allow, and waits until they are deleted.
 */
import { z } from "zod";
import { type KubeApi, podPath, RefusedError } from "./kube-api.ts";
import { pause } from "./pause.ts";

const podSchema = z.object({
  metadata: z.object({
    name: z.string(),
    namespace: z.string(),
    uid: z.string(),
    ownerReferences: z.array(z.object({ kind: z.string(), controller: z.boolean().optional() })).optional(),
  }),
  spec: z.unknown(),
  status: z.unknown(),
});
export type BoardPod = z.infer<typeof podSchema>;

export type PodStep =
  | { readonly type: "asked" }
  /** A disruption budget does not allow the eviction yet. */
  | { readonly type: "held"; readonly why: string }
  | { readonly type: "ending" }
  | { readonly type: "gone" }
  | { readonly type: "failed"; readonly why: string };

const notFound = 404;
const tooManyRequests = 429;
const retryMs = 2_000;
const checkMs = 1_000;

export async function podsOfBoard(api: KubeApi, node: string): Promise<readonly BoardPod[]> {
  const query = { fieldSelector: `spec.nodeName=${node}` };
  const { body } = await api.request({ method: "GET", path: "/api/v1/pods", query });
  return z.object({ items: z.array(podSchema) }).parse(body).items;
}

/** Evicts a pod, and waits until it is deleted or the signal aborts. Never rejects; errors are reported as a step. */
export async function evictPod(
  api: KubeApi,
  { metadata: { name, namespace, uid } }: BoardPod,
  tell: (step: PodStep) => void,
  signal: AbortSignal,
): Promise<void> {
  const path = podPath(namespace, name);
  const body = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace } };
  tell({ type: "asked" });
  while (!signal.aborted) {
    try {
      await api.request({ method: "POST", path: `${path}/eviction`, body });
      tell({ type: "ending" });
      break;
    } catch (error) {
      if (error instanceof RefusedError && error.code === notFound) break;
      if (!(error instanceof RefusedError && error.code === tooManyRequests)) {
        tell({ type: "failed", why: error instanceof Error ? error.message : String(error) });
        return;
      }
      tell({ type: "held", why: [error.message, ...error.causes.map(({ message }) => message)].join(" ") });
    }
    await pause(retryMs);
  }
  while (!signal.aborted) {
    if (await isGone(api, path, uid)) {
      tell({ type: "gone" });
      return;
    }
    await pause(checkMs);
  }
}

/** Whether the pod is deleted or replaced. False if the voter does not answer. */
async function isGone(api: KubeApi, path: string, uid: string): Promise<boolean> {
  try {
    const { body } = await api.request({ method: "GET", path });
    return podSchema.safeParse(body).data?.metadata.uid !== uid;
  } catch (error) {
    return error instanceof RefusedError && error.code === notFound;
  }
}
