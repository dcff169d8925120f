/** A DaemonSet's saved last good pod, and the fallback pod ("stand-in") that the board makes from it. Pure. */

import { z } from "zod";
import type { BoardSlice } from "#agent/desired-state.ts";
import { type SliceView, viewSlice } from "#agent/slice/slice-view.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { nextVersionAnnotation, referencesOf } from "#api/pod-references.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { selectsPod } from "#api/rules/network-policy/pod-isolation.ts";
import { boardLabel } from "#api/volume-names.ts";
import { objectKey } from "#client/object-cache.ts";
import { contentVersion } from "#lib/content-version.ts";
import { memoize } from "#lib/memoize.ts";
import { apiObject, type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { stopRequestAnnotation } from "../contract/not-now-names.ts";
import { projectVersionLabel, turnOrder } from "../contract/projects/membership.ts";
import { trialAnnotation } from "../contract/trial.ts";
import { isStandIn } from "./stand-in-uid.ts";

export const goodPodSchema = z.object({
  pod: podSchema,
  /** The pod's ConfigMaps, Secrets, claims and volumes, as they were when its containers last became Ready. */
  values: z.array(apiObject).readonly(),
  /** The pod's NetworkPolicies and its Namespace. */
  policies: z.array(apiObject).readonly(),
  /** The pod's images with their IDs, because the next version may reuse their names. */
  images: z.array(z.object({ image: z.string(), id: z.string(), digest: z.string().optional() })).readonly(),
});
export type GoodPod = z.infer<typeof goodPodSchema>;

/** The pod's DaemonSet, such as `default/sensor`; undefined for a pod of another controller. */
export function owningDaemonSetKey(pod: Pod): string | undefined {
  const owner = controllerOf(pod);
  return owner?.kind === "DaemonSet" ? `${pod.metadata.namespace}/${owner.name}` : undefined;
}

/** Strips the fields that change while the pod runs, and those that depend on the fleet. */
export function stripPodForSaving({ apiVersion, kind, metadata, spec }: Pod): Pod {
  const { name, namespace, uid, labels, ownerReferences, creationTimestamp } = metadata;
  const {
    [nextVersionAnnotation]: _next,
    [trialAnnotation]: _trial,
    [containerOrderAnnotation.key]: _order,
    [stopRequestAnnotation]: _request,
    [turnOrder.key]: _turn,
    ...annotations
  } = metadata.annotations ?? {};
  const { ephemeralContainers: _ephemeral, readinessGates: _gates, ...rest } = spec;
  // Replace each ephemeral volume with an emptyDir, because its claim is deleted with the pod.
  const volumes = spec.volumes?.map((volume) => (volume.ephemeral ? { name: volume.name, emptyDir: {} } : volume));
  return {
    apiVersion,
    kind,
    status: {},
    metadata: { name, namespace, uid, labels, annotations, ownerReferences, creationTimestamp },
    spec: { ...rest, ...(volumes && { volumes }) },
  };
}

export function objectsReferencedByPod(pod: Pod, { objects, view }: BoardSlice): readonly SliceObject[] {
  const { namespace = "" } = pod.metadata;
  const keys = referencesOf(stripPodForSaving(pod)).flatMap(({ kind, name }) => [
    `${kind} ${namespace}/${name}`,
    ...(kind === "PersistentVolumeClaim" ? [`PersistentVolume /${view.claim(namespace, name)?.spec.volumeName}`] : []),
  ]);
  return objects.filter((object) => keys.includes(sliceKey(object)));
}

export function networkPolicyObjects(pod: Pod, { objects, view }: BoardSlice): readonly SliceObject[] {
  const { namespace = "" } = pod.metadata;
  const policies = view.networkPolicies.filter((policy) => selectsPod(policy, pod));
  if (policies.length === 0) return [];
  const keys = [
    `Namespace /${namespace}`,
    ...policies.map(({ metadata }) => `NetworkPolicy ${namespace}/${metadata.name}`),
  ];
  return objects.filter((object) => keys.includes(sliceKey(object)));
}

export const goodPodDigest = memoize(({ pod, values, policies, images }: GoodPod): string => {
  const objects = [...values, ...policies].map((object) => `${sliceKey(object)} ${object.metadata.resourceVersion}`);
  const group = [podProjectLabel, projectVersionLabel].map((key) => pod.metadata.labels?.[key] ?? "");
  return contentVersion([pod.metadata.uid, group, objects.toSorted(), images.map(({ id }) => id).toSorted()]);
});

const savedObjectsView = memoize(({ values, policies }: GoodPod) =>
  viewSlice(new Map([...values, ...policies].map((object) => [sliceKey(object), object])), "", () => {}),
);

/** Adds the fallback pod to the desired state, with its saved claims and NetworkPolicies if these are missing. */
export function addStandInPod(view: SliceView, good: GoodPod, uid: string): SliceView {
  const saved = savedObjectsView(good);
  const pod = { ...good.pod, metadata: { ...good.pod.metadata, uid, resourceVersion: "0" } };
  const ofFleet = Array.from(view.pods).flatMap(([id, other]) => (isStandIn(id) ? [] : other));
  // A saved policy that selects a regular pod needs no restoring: the board already has it, or it was deleted.
  const lacking = saved.networkPolicies.filter((policy) => !ofFleet.some((other) => selectsPod(policy, other)));
  return {
    ...view,
    pods: new Map([...view.pods, [uid, pod]]),
    networkPolicies: [
      ...new Map([...lacking, ...view.networkPolicies].map((policy) => [objectKey(policy), policy])).values(),
    ],
    namespace: (name) => view.namespace(name) ?? saved.namespace(name),
    claim: (namespace, name) => view.claim(namespace, name) ?? saved.claim(namespace, name),
    persistentVolume(name) {
      const former = saved.persistentVolume(name);
      // Do not fall back on the saved version of a local volume: if the slice lacks it, it was deleted.
      return view.persistentVolume(name) ?? (former?.metadata.labels?.[boardLabel] === undefined ? former : undefined);
    },
  };
}

/** Returns the desired state with the saved ConfigMaps and Secrets, as newer values may have caused the failure. */
export function withSavedConfiguration(view: SliceView, good: GoodPod): SliceView {
  const { configMap, secret } = savedObjectsView(good);
  return { ...view, configMap, secret };
}
