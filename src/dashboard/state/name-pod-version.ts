import { isOfVersion, nameImages } from "#protocol/telemetry/describe-versions.ts";
import type { PodState, WorkloadState } from "./fleet-state.ts";

/** Names a pod's version as its workload does. A pod that has not started is named by its images. */
export function namePodVersion(pod: PodState, workloads: ReadonlyMap<string, WorkloadState>): string {
  const { namespace, owner, version, containers } = pod;
  const versions = owner && workloads.get(`${namespace}/${owner.resource}/${owner.name}`)?.versions;
  const counted = version && versions?.find((each) => isOfVersion(version, each));
  return counted?.name ?? nameImages(containers.map(({ image }) => image));
}
