/** A DaemonSet on all boards of a lab with one voter, and what a rollout costs that voter. */
import { setTimeout as pause } from "node:timers/promises";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import { FleetApi } from "#test/lab/fleet-api.ts";
import { waitForRollout } from "#test/lab/fleet-daemon-set.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { revisionOf } from "#test/lab/voter-metrics.ts";
import { sampleImageName } from "../sample-image.ts";
import { cpuSeconds } from "./process-figures.ts";

const checkEveryMs = 250;
/** Work that a voter puts off until the pods are ready counts, too. */
const aftermathMs = 2_000;

export interface Rollout {
  readonly seconds: number;
  readonly voterCpuSeconds: number;
  readonly writes: number;
}

/** Creates the DaemonSet or gives it another template, and waits until `pods` of them are ready. */
export function rollOut(lab: Lab, template: number, pods: number): Promise<Rollout> {
  const { record } = lab;
  // Looking must not cost the voter a handshake each time.
  const api = new FleetApi(record.name, boardNamed(record, "b1"), { keepsConnection: true, isPatient: true });
  return measureVoter(lab, async () => {
    await lab.kubectl(["apply", "--validate=false", "-f", "-"], JSON.stringify(buildDaemonSet("hello", template)));
    await waitForRollout(api, "hello", pods, checkEveryMs);
  });
}

export async function measureVoter(lab: Lab, rollout: () => Promise<void>): Promise<Rollout> {
  const voter = brambleProcess(lab.record.name, "b1");
  const revisionBefore = await revisionOf(lab);
  const cpuBefore = cpuSeconds(voter);
  const begunAtMs = performance.now();
  await rollout();
  const seconds = (performance.now() - begunAtMs) / 1_000;
  await pause(aftermathMs);
  return { seconds, voterCpuSeconds: cpuSeconds(voter) - cpuBefore, writes: (await revisionOf(lab)) - revisionBefore };
}

export function buildDaemonSet(name: string, template: number) {
  const labels = { app: name };
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name, namespace: "default" },
    spec: {
      selector: { matchLabels: labels },
      // All at once: how fast the fleet is, not how careful.
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: "100%" } },
      template: {
        metadata: { labels, annotations: { template: String(template) } },
        spec: {
          terminationGracePeriodSeconds: 1,
          containers: [{ name: "hello", image: sampleImageName, imagePullPolicy: "IfNotPresent" }],
        },
      },
    },
  };
}
