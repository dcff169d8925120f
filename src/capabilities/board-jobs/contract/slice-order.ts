/** A BoardJob in a board's slice: the order, and a pod that is bound to no board, from which the board makes its runs' pods. */

import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { withClaimsOfBoard } from "#api/rules/volumes/per-board-claims.ts";
import { memoize } from "#lib/memoize.ts";
import { type BoardJobStatus, orderSchema } from "./board-job-status.ts";

export const sliceOrderKind = "BoardJob";

/** On the pod of a BoardJob's run: the job's name. */
const boardJobLabel = "bramble.io/board-job";

export const sliceOrderSchema = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string(), uid: z.string() }),
  spec: z.object({
    ...orderSchema.omit({ template: true }).shape,
    /** Whether the board's stage has not begun. */
    isHeld: z.boolean().optional(),
  }),
});
export type SliceOrder = z.infer<typeof sliceOrderSchema>;

/** The colon keeps the name apart from those of all pods in the API. */
export function modelPodName(jobName: string): string {
  return `${jobName}:run`;
}

export function podOfJob({ apiVersion, kind, metadata }: ApiObject, template: PodTemplateSpec, name: string): Pod {
  const { namespace, uid = "" } = metadata;
  const { labels, annotations } = template.metadata;
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name,
      namespace,
      labels: { ...labels, [boardJobLabel]: metadata.name },
      ...(annotations !== undefined && { annotations }),
      ownerReferences: [{ apiVersion, kind, name: metadata.name, uid, controller: true }],
    },
    spec: { ...template.spec, automountServiceAccountToken: false },
    status: {},
  };
}

/** Each `claimName` of a job stands for the board's own claim. Returns the same pod if it has none. */
export function withOwnClaims(model: Pod, board: string): Pod {
  const { volumes = [] } = model.spec;
  if (volumes.every(({ persistentVolumeClaim }) => persistentVolumeClaim === undefined)) return model;
  return { ...model, spec: { ...model.spec, volumes: withClaimsOfBoard(volumes, board, () => true) } };
}

/** The admitted pod. It has no uid, so no agent runs it. Undefined until the job has an order. */
export const modelPodOf = memoize((job: ApiObject & { readonly status: BoardJobStatus }): Pod | undefined => {
  const { order } = job.status;
  return order && podOfJob(job, order.template, modelPodName(job.metadata.name));
});
