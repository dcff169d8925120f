/** What the forms for a variable share: reading the application, and explaining the change. */
import { Sections } from "#dashboard/extension.tsx";
import { buildPatchAction, readWorkload } from "#dashboard/link/change-workload.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { formatValuesRef } from "../../contract/values/stamped-copies.ts";
import type { Board } from "../../contract/values/variant.ts";
import { type Application, listVariableReferences } from "../../contract/variables/list-variables.ts";
import {
  decideVariable,
  mayBeShared,
  needsRestartAnnotation,
  type VariableEdit,
  type VariablePlanInput,
} from "../../contract/variables/plan-variable.ts";
import { describeRestarts } from "./describe-restarts.ts";
import { readFamily, type StoredFamily, unlessForbidden } from "./read-family.ts";

export interface StoredApplication extends Application {
  readonly families: ReadonlyMap<string, StoredFamily>;
}

export async function readApplication(api: KubeApi, workload: WorkloadState): Promise<StoredApplication> {
  const object = await readWorkload(api, workload);
  const refs = listVariableReferences(object);
  const read = await Promise.all(refs.map((ref) => unlessForbidden(readFamily(api, workload.namespace, ref))));
  const families = read.filter((family) => family !== undefined);
  return { object, families: new Map(families.map((family) => [formatValuesRef(family), family])) };
}

/** Throws `UsageError` for a change that cannot be made. */
export async function readPlanInput(
  api: KubeApi,
  workload: WorkloadState,
  edit: VariableEdit,
): Promise<VariablePlanInput> {
  const current = await readApplication(api, workload);
  const decision = decideVariable(current, edit);
  const ref = decision.stored?.ref;
  const family =
    ref && (current.families.get(formatValuesRef(ref)) ?? (await readFamily(api, workload.namespace, ref)));
  return { object: current.object, edit, decision, family };
}

/** Returns the rights that a change needs, and its effects. Without `boardsWithPods`, it names no boards. Throws `UsageError`. */
export function explainVariable(
  workload: WorkloadState,
  application: Application,
  edit: VariableEdit,
  boardsWithPods: readonly Board[] | undefined,
) {
  const { namespace } = workload;
  const { object } = application;
  const decision = decideVariable(application, edit);
  const { source, stored, added } = decision;
  const resource = stored?.ref.kind === "Secret" ? "secrets" : "configmaps";
  const needs = [
    ...(source !== undefined || added !== undefined || needsRestartAnnotation(object, edit.selector, decision)
      ? [buildPatchAction(workload)]
      : []),
    ...(stored === undefined ? [] : [buildPatchAction({ namespace, resource, name: stored.ref.name })]),
  ];
  const effects = (
    <>
      <p>{describeRestarts(application, decision, edit.selector, boardsWithPods)}</p>
      {stored !== undefined && mayBeShared(object, edit, stored.ref) && (
        <p>
          Other applications that read the {stored.ref.kind} {stored.ref.name} get this change, too.
        </p>
      )}
      <Sections at="workloadChange" props={{ workload }} />
    </>
  );
  return { needs, effects };
}
