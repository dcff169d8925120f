/** Why a workload makes no progress: its own reason, its autoscaler's, its taken ports, and the problem of its first affected pod. */
import { readLastLines } from "../link/read-log.ts";
import { useAnswer } from "../parts/use-answer.tsx";
import { hrefOf } from "../routes.ts";
import type { PodState, WorkloadState } from "../state/fleet-state.ts";
import { hasPodProblem } from "../state/pod-health.ts";
import { ownedPods } from "../state/workload-progress.ts";
import { podsByName } from "../store.ts";

export function WorkloadTrouble({ workload }: { readonly workload: WorkloadState }) {
  // While the verdict is Updating, a pod that is not ready and reports no error is only starting.
  const troubled = ownedPods(podsByName.value, workload).filter(
    (pod) => hasPodProblem(pod) && (workload.verdict.state !== "Updating" || pod.message !== undefined),
  );
  const pod = troubled.find(({ message }) => message !== undefined) ?? troubled[0];
  const { resource, complete, autoscaler, takenPorts } = workload;
  const reason = complete && pod === undefined ? undefined : workload.reason;
  if ((reason ?? autoscaler?.reason ?? takenPorts ?? pod) === undefined) return null;
  return (
    <div class="notice tone-warning">
      {reason !== undefined && (
        <p>
          {resource === "jobs" ? "The Job has failed" : "The rollout makes no progress"}: {reason}
        </p>
      )}
      {autoscaler?.reason !== undefined && <p>The autoscaler cannot scale this application: {autoscaler.reason}</p>}
      {takenPorts !== undefined && (
        <p>Another program has port {takenPorts.join(", ")}. Stop that program, or publish another port.</p>
      )}
      {pod !== undefined && <PodTrouble key={pod.uid} pod={pod} />}
    </div>
  );
}

/** For a crash, adds the end of the container's log if the user may read it. */
function PodTrouble({ pod }: { readonly pod: PodState }) {
  const { namespace, name, node, message, status, containers, restarts } = pod;
  const container = containers.find((each) => each.name === pod.crashed)?.name;
  const { value: lines = [] } = useAnswer(
    async (api) => (container === undefined ? [] : readLastLines(api, { namespace, pod: name, container })),
    `${container} ${restarts}`,
  );
  return (
    <>
      <p>
        Pod <a href={hrefOf({ view: "pod", namespace, name, tab: container ? "log" : "events" })}>{name}</a>
        {node !== undefined && ` on ${node}`}: {message ?? status}
      </p>
      {lines.length > 0 && <pre class="last-lines">{lines.join("\n")}</pre>}
    </>
  );
}
