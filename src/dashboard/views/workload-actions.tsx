/** The actions that only one kind of workload has: scale, suspend and run. */

import { useSignal } from "@preact/signals";
import { groupOf } from "#api/api-path.ts";
import { ActionButton, useIsAllowed } from "../parts/actions.tsx";
import type { WorkloadState } from "../state/fleet-state.ts";
import { formatCount } from "../state/format-values.ts";
import { session } from "../store.ts";

/** Renders nothing but for a Job or a CronJob. */
export function JobActions({ workload }: { readonly workload: WorkloadState }) {
  const { namespace, resource, name, complete, suspended = false } = workload;
  return (
    <>
      {resource === "cronjobs" && (
        <ActionButton
          label="Run now"
          action={{ verb: "create", group: "batch", resource: "jobs", namespace }}
          run={async () => session.value?.api.runNow(workload)}
          done={`A Job of ${name} was created.`}
        />
      )}
      {(resource === "cronjobs" || (resource === "jobs" && !complete)) && (
        <Suspend workload={workload} isSuspended={suspended} />
      )}
    </>
  );
}

function Suspend({ workload, isSuspended }: { readonly workload: WorkloadState; readonly isSuspended: boolean }) {
  const { namespace, resource, name } = workload;
  return (
    <ActionButton
      label={isSuspended ? "Resume" : "Suspend"}
      action={{ verb: "patch", group: groupOf(resource), resource, namespace, name }}
      run={async () => session.value?.api.setSuspended(workload, !isSuspended)}
      changedField="spec.suspend"
      done={`${name} is ${isSuspended ? "resumed" : "suspended"}.`}
      {...(resource === "jobs" &&
        !isSuspended && {
          confirm: {
            title: `Suspend ${name}?`,
            text: "Its running pods will be deleted, and start again when it is resumed.",
          },
        })}
    />
  );
}

const replicasMax = 10_000;

export function Scale({ workload }: { readonly workload: WorkloadState }) {
  const { namespace, resource, name, desired } = workload;
  const wanted = useSignal<number | undefined>(undefined);
  const action = { verb: "patch", group: "apps", resource, subresource: "scale", namespace, name };
  const isAllowed = useIsAllowed(action);
  const count = wanted.value ?? desired;
  return (
    <span class="scale">
      <label class="labelled inline">
        <span>Replicas</span>
        <input
          class="field number"
          type="number"
          min={0}
          max={replicasMax}
          value={count}
          disabled={isAllowed !== true}
          onInput={({ currentTarget }) => {
            const value = currentTarget.valueAsNumber;
            wanted.value = Number.isInteger(value) && value >= 0 && value <= replicasMax ? value : undefined;
          }}
        />
      </label>
      <ActionButton
        label="Scale"
        changedField="spec.replicas"
        action={action}
        run={async () => {
          await session.value?.api.scale(workload, count);
          wanted.value = undefined;
        }}
        done={`${name} is scaled to ${formatCount(count, "pod")}.`}
      />
    </span>
  );
}
