/** How long the policy `gradual` takes on a large fleet, apart from its waits, beside one board at a time. */
import { policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import { defaultWaitSeconds } from "#capabilities/rollouts/contract/rollout-policy.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import { FleetApi } from "#test/lab/fleet-api.ts";
import { applyDaemonSet, waitForRollout } from "#test/lab/fleet-daemon-set.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { eventually } from "#test/lab/wait-until.ts";
import type { BenchRun } from "./bench-run.ts";
import { secondsOf } from "./image-lab.ts";
import { onNewLab } from "./on-lab.ts";

const app = "hello";
/** After the first board, and after the tenth. The last stage is watched only when all boards have the version. */
const waitsSeconds = 2 * defaultWaitSeconds;

export async function gradual({ quick, boards = quick ? 12 : 48, keep, report }: BenchRun): Promise<void> {
  const measure = async (lab: Lab) => {
    const api = new FleetApi(lab.record.name, boardNamed(lab.record, "b1"), { keepsConnection: true, isPatient: true });
    const rollOut = (version: number) =>
      secondsOf(async () => {
        // With a Service, every board would follow every pod, and all of them on this machine's processors.
        await applyDaemonSet(lab, app, version, { maxUnavailable: 1, hasService: false });
        await waitForRollout(api, app, boards);
      });
    await rollOut(1);
    const oneAtATime = await rollOut(2);
    await lab.kubectl(["annotate", `daemonset/${app}`, `${policyAnnotation}=${gradualPolicyName}`]);
    await eventually(() => lab.kubectl(["get", "rolloutstate", rolloutStateName("DaemonSet", app)]));
    const withWaits = await rollOut(3);
    const seconds = withWaits - waitsSeconds;
    if (seconds <= 0) throw new Error(`the rollout took ${withWaits.toFixed(0)} s, so it has skipped its waits`);
    console.log(`a changed variable on ${boards} boards (goal: ≤ 1/2)`);
    console.log(`  one at a time  ${oneAtATime.toFixed(0)} s`);
    console.log(`  gradual        ${seconds.toFixed(0)} s, and ${waitsSeconds} s of waits`);
    console.log(`  ${(seconds / oneAtATime).toFixed(2)} of the time`);
    report("gradual", { ours: [seconds], theirs: [oneAtATime] });
    keep({ boards, oneAtATime, withWaits });
  };
  await onNewLab(measure, { boards, engines: ["podman"] });
}
