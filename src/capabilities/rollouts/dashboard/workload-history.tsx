/** Loads the code of a workload's history when its page opens. */
import { useAnswer } from "../../../dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "../../../dashboard/state/fleet-state.ts";

export function WorkloadHistory({ workload }: { readonly workload: WorkloadState }) {
  const { value: code } = useAnswer(() => import("./revision-list.tsx"), "");
  return code === undefined ? null : <code.RevisionList key={workload.uid} workload={workload} />;
}
