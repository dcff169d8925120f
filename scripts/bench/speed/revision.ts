/** A revision that changes three services on 48 simulated boards, beside three DaemonSets on the last release. */

import { z } from "zod";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { appliedAnnotation } from "#capabilities/rollouts/contract/projects/membership.ts";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import { FleetApi } from "#test/lab/fleet-api.ts";
import { waitForRollout } from "#test/lab/fleet-daemon-set.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { lastRelease } from "#test/lab/last-release.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import type { BenchRun } from "../bench-run.ts";
import { buildDaemonSet, measureVoter } from "../daemon-set-rollout.ts";
import { joinSimulatedBoards } from "../join-simulated-boards.ts";
import { onNewLabs } from "../on-lab.ts";
import { dropProfile, keepProfile } from "../profile/profiles.ts";
import { figureOf, inTurns } from "./in-turns.ts";

const services = ["db", "sensor", "till"];
const policyName = "brisk";
const checkEveryMs = 500;
const rolloutMsMax = 600_000;

/** The stages and the pace of `gradual`, with short waits. */
const buildPolicy = (deadlineSeconds: number) => ({
  apiVersion: "bramble.io/v1",
  kind: "RolloutPolicy",
  metadata: { name: policyName },
  spec: {
    stages: [{ name: "first", count: 1 }, { name: "tenth", count: "10%" }, { name: "rest" }].map((stage) => ({
      ...stage,
      waitSeconds: 1,
    })),
    maxUnavailable: "25%",
    deadlineSeconds,
  },
});

const statesSchema = z.object({
  items: z.array(
    z.object({ status: z.object({ attempt: z.number(), phase: z.string(), message: z.string().optional() }) }),
  ),
});

export async function revision(bench: BenchRun): Promise<void> {
  const { boards = 48, report } = bench;
  const shape = { boards: 1, voters: 1 };
  await onNewLabs([shape, { ...shape, build: lastRelease.commit }], async (labs) => {
    const rollOut = (lab: Lab, version: number) => applyAndWait(lab, version, boards, lab === labs[0]);
    await using simulated = new AsyncDisposableStack();
    await Promise.all(labs.map(async (lab) => simulated.use(await joinSimulatedBoards(lab, boards, bench.directory))));
    await Promise.all(labs.map((lab) => rollOut(lab, 1)));
    // The warm-up, because the first version has no turns.
    await Promise.all(labs.map((lab) => rollOut(lab, 2)));
    const voter = brambleProcess(labs[0].record.name, "b1");
    await dropProfile(voter);
    const results = await inTurns({ rounds: bench.quick ? 2 : 3 }, labs, async (lab, round) => {
      const { voterCpuSeconds, writes } = await measureVoter(lab, () => rollOut(lab, round + 3));
      return { cpuMs: (voterCpuSeconds * 1_000) / boards, writes: writes / boards };
    });
    await keepProfile(voter, "revision");
    report("revision", figureOf(results, "cpuMs"));
    report("revision-writes", figureOf(results, "writes"));
  });
}

/** Waits until the version is good, because that costs writes too. Each version is a further attempt of each RolloutState. */
async function applyAndWait(lab: Lab, version: number, boards: number, hasProject: boolean): Promise<void> {
  const apply = (...items: object[]) =>
    lab.kubectl(
      ["apply", "--server-side", "--validate=false", "-f", "-"],
      JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    );
  const api = new FleetApi(lab.record.name, boardNamed(lab.record, "b1"), { keepsConnection: true, isPatient: true });
  await apply(buildPolicy(rolloutMsMax / 1_000), ...buildObjects(version, hasProject));
  for (const name of services) await waitForRollout(api, name, boards, checkEveryMs);
  // The last stage is watched until the deadline, which a busy machine would miss if it were short from the start.
  await apply(buildPolicy(1));
  const isGood = async () => {
    const text = await api.send("GET", "/apis/bramble.io/v1/namespaces/default/rolloutstates");
    const states = statesSchema.parse(JSON.parse(text)).items.map(({ status }) => status);
    const failed = states.find(({ phase }) => phase === "Stopped" || phase === "Undone");
    if (failed !== undefined) throw new Error(`the rollout has failed: ${failed.message}`);
    const good = states.filter(({ attempt, phase }) => attempt === version && phase === "Complete");
    return good.length === (hasProject ? 1 : services.length);
  };
  await waitUntil(`version ${version} is good`, rolloutMsMax, isGood, checkEveryMs);
}

function buildObjects(version: number, hasProject: boolean): readonly object[] {
  const settings = { [policyAnnotation]: policyName };
  const digest = String(version);
  const labels = { [composeProjectLabel]: "shop" };
  const project = {
    apiVersion: "bramble.io/v1",
    kind: "Project",
    metadata: { name: "shop", namespace: "default", labels, annotations: settings },
    spec: { services: services.map((name) => ({ kind: "DaemonSet", name, digest })) },
  };
  const annotations = hasProject ? { [appliedAnnotation]: digest } : settings;
  // The voter's own containers would count as its work.
  const matchFields = [{ key: "metadata.name", operator: "NotIn", values: ["b1"] }];
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] } };
  const sets = services.map((name) => {
    const set = buildDaemonSet(name, version);
    const { template } = set.spec;
    return {
      ...set,
      metadata: { ...set.metadata, labels, annotations },
      spec: { ...set.spec, template: { ...template, spec: { ...template.spec, affinity: { nodeAffinity } } } },
    };
  });
  return hasProject ? [project, ...sets] : sets;
}
