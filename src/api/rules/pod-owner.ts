/** The workload that a pod belongs to. */
import type { ApiObject } from "../meta/object-meta.ts";
import { controllerOf } from "../meta/owner.ts";
import { templateHashLabel } from "./deployment/names.ts";

export interface PodOwner {
  /** The plural resource name, such as `deployments`. */
  readonly resource: string;
  readonly name: string;
}

const plurals: ReadonlyMap<string, string> = new Map([
  ["BoardJob", "boardjobs"],
  ["DaemonSet", "daemonsets"],
  // A Deployment directly owns an old pod until its replacement is available: see `controllers/values-restart`.
  ["Deployment", "deployments"],
  ["StatefulSet", "statefulsets"],
  ["Job", "jobs"],
  ["ReplicaSet", "replicasets"],
]);

/** Returns the workload that the user created: for a Deployment's ReplicaSet, the Deployment. */
export function podOwner(pod: ApiObject): PodOwner | undefined {
  const owner = controllerOf(pod);
  const resource = plurals.get(owner?.kind ?? "");
  if (owner === undefined || resource === undefined) return undefined;
  const suffix = `-${pod.metadata.labels?.[templateHashLabel] ?? ""}`;
  if (resource === "replicasets" && suffix !== "-" && owner.name.endsWith(suffix)) {
    return { resource: "deployments", name: owner.name.slice(0, -suffix.length) };
  }
  return { resource, name: owner.name };
}
