/** Says which versions the boards run, unless all run the one that is asked for. A Project's revision is always named. */
import { describeVersions, isUniform } from "#protocol/telemetry/describe-versions.ts";
import type { WorkloadState } from "../state/fleet-state.ts";
import { now } from "../store.ts";

export function RunningVersions({ workloads }: { readonly workloads: readonly WorkloadState[] }) {
  const mixed = workloads.filter((workload) => workload.revision !== undefined || !isUniform(workload));
  if (mixed.length === 0) return null;
  return (
    <p class="running-versions">
      <span class="quiet">Boards run</span> {describeVersions(mixed, now.value)}
    </p>
  );
}
