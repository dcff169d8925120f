/** The leader announces a pod's next version on that pod, so that its board fetches the images in advance. */

import { z } from "zod";
import { containerSchema } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { memoize } from "#lib/memoize.ts";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { anyArchitectureAnnotation } from "./architectures.ts";

const windows = z.array(z.string()).readonly().optional();
const hoursSchema = z.object({ fetch: windows, switch: windows, timeZone: z.string().optional() });

const nextPodSchema = z.object({
  images: z.array(z.object({ image: z.string(), policy: z.string() })).readonly(),
  pullSecrets: z.array(z.string()).readonly(),
  /** Whether the next pod skips the check of its images' architecture. */
  anyArchitecture: z.boolean().optional(),
  /** The next pod's controller and `controller-revision-hash`, which name its ImagePins. Absent for a single DaemonSet. */
  successor: z.object({ controllerUID: z.string(), revision: z.string() }).optional(),
});
export type NextPod = z.infer<typeof nextPodSchema>;

const nextVersionSchema = nextPodSchema.extend({
  /** The hash of the next pod's template, or the version of its Project. */
  version: z.string(),
  hours: hoursSchema.optional(),
  /** The further pods that the same turn of a Project starts. */
  siblings: z.array(nextPodSchema).readonly().optional(),
});
export type NextVersion = z.infer<typeof nextVersionSchema>;

export const nextVersionOrder = defineJsonAnnotation(nextVersionAnnotation, nextVersionSchema);

/** All pods of a rollout have the same text. */
const parseNextVersion = memoizeByText((text) => jsonAs(nextVersionSchema, text), { keptMax: 10, lengthMax: 4_096 });

export function announcedVersion({ metadata }: Pod): NextVersion | undefined {
  const text = metadata.annotations?.[nextVersionAnnotation];
  return text === undefined ? undefined : parseNextVersion(text);
}

/**
 * Builds a placeholder for each pod that the turn announced on `pod` will start, with the future image names, pinned
 * digests and pull Secrets. All have the name and uid of `pod`.
 */
export const listAnnouncedPods = memoize((pod: Pod): readonly Pod[] => {
  const next = announcedVersion(pod);
  if (next === undefined) return [];
  return [next, ...(next.siblings ?? [])].map((each) => buildPlaceholder(pod, each, next.version));
});

function buildPlaceholder(pod: Pod, next: NextPod, version: string): Pod {
  const { metadata } = pod;
  const { [nextVersionAnnotation]: _next, [anyArchitectureAnnotation]: _any, ...own } = metadata.annotations ?? {};
  const annotations = next.anyArchitecture === true ? { ...own, [anyArchitectureAnnotation]: "true" } : own;
  const containers = next.images.flatMap(
    ({ image, policy }) => containerSchema.safeParse({ name: "next", image, imagePullPolicy: policy }).data ?? [],
  );
  const { initContainers: _init, ephemeralContainers: _ephemeral, volumes: _volumes, ...spec } = pod.spec;
  const labels = { ...metadata.labels, "controller-revision-hash": next.successor?.revision ?? version };
  const ownerReferences = (metadata.ownerReferences ?? []).map((owner) =>
    owner.controller === true ? { ...owner, uid: next.successor?.controllerUID ?? owner.uid } : owner,
  );
  return {
    ...pod,
    metadata: { ...metadata, annotations, labels, ownerReferences },
    spec: { ...spec, containers, imagePullSecrets: next.pullSecrets.map((name) => ({ name })) },
    status: {},
  };
}

/** Returns the pod, followed by the placeholders of the pods that are announced on it. */
export function withNextPods(pod: Pod): readonly Pod[] {
  return [pod, ...listAnnouncedPods(pod)];
}
