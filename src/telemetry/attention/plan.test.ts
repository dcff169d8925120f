import { describe, expect, it } from "vitest";
import type { Node } from "#api/kinds/node.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { healthAnnotation, healthText } from "#api/rules/board-health.ts";
import { hardwareFaults } from "#lib/parts/hardware-faults.ts";
import type { NodeMetrics } from "#protocol/telemetry/node-telemetry.ts";
import type { RolloutTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import { makeCronJob, makeJob, makePod, makeService } from "#test/support/client/objects.ts";
import { ago, application, now, nowMs, summary } from "#test/support/telemetry/sample-troubles.ts";
import { findFailedRun } from "../verdicts/failed-run.ts";
import { planAttention, type TroubleView } from "./plan.ts";

function node(ready: "True" | "False" | "Unknown" = "True", sinceMinutes = 60): Node {
  const condition = {
    type: "Ready",
    status: ready,
    lastTransitionTime: ago(sinceMinutes),
    message: "the engine is down",
  };
  return parseOrRefuse(nodeResource, {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "b1" },
    status: { conditions: [condition] },
  });
}

const well: NodeMetrics = {
  measured: now,
  uptimeSeconds: 60,
  load1: 0,
  memory: { usedBytes: 1, totalBytes: 2 },
  disk: { usedBytes: 50, totalBytes: 100 },
  temperatureCelsius: 50,
  underVoltage: false,
  link: { receivedBytes: 0, sentBytes: 0 },
  pods: 0,
};

function crashing(restartCount: number) {
  return parseOrRefuse(podResource, {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web", namespace: "shop" },
    spec: { nodeName: "b1", containers: [{ name: "web", image: "web" }] },
    status: {
      phase: "Running",
      containerStatuses: [
        {
          name: "web",
          image: "web",
          imageID: "",
          ready: false,
          restartCount,
          state: { waiting: { reason: "CrashLoopBackOff" } },
        },
      ],
    },
  });
}

const unfit = "0/3 nodes are available: 3 Insufficient memory.";

function pending(minutes: number, spec: object = {}, metadata: object = {}) {
  const condition = {
    type: "PodScheduled",
    status: "nodeName" in spec ? "True" : "False",
    lastTransitionTime: ago(minutes),
    message: "nodeName" in spec ? "" : unfit,
  };
  return parseOrRefuse(podResource, {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web", namespace: "shop", ...metadata },
    spec: { containers: [{ name: "web", image: "web" }], ...spec },
    status: { phase: "Pending", conditions: [condition] },
  });
}

function look(view: Partial<TroubleView>, before: ReturnType<typeof planAttention>["attentions"] = new Map()) {
  return planAttention(
    {
      nodes: [node()],
      presence: () => ({ state: "online" }),
      metrics: () => ({ metrics: well, heardMs: nowMs }),
      isVoter: () => false,
      pods: [],
      applications: [],
      services: [],
      claims: [],
      volumes: [],
      nowMs,
      ...view,
    },
    [],
    before,
  );
}

/** A board that measures these values, and reports the faults that it finds in them. */
function measuring(measured: Partial<NodeMetrics>) {
  const metrics = { ...well, ...measured };
  const rows = hardwareFaults(metrics, () => false).map((fault) => ({ ...fault, part: "hardware", since: now }));
  const board = node();
  const metadata = { ...board.metadata, annotations: { [healthAnnotation]: healthText(rows) } };
  return { nodes: [{ ...board, metadata }], metrics: () => ({ metrics, heardMs: nowMs }) };
}
const offline = (minutes: number) => ({
  nodes: [node("Unknown")],
  presence: () => ({ state: "offline" as const, since: ago(minutes) }),
});
const rollout = (telemetry: Partial<RolloutTelemetry>, reason?: string, canUndo = true): Partial<TroubleView> => {
  const conditions = reason === undefined ? [] : [{ type: "Progressing", status: "False", reason }];
  return { applications: [application({ canUndo, conditions }, telemetry)] };
};

/** A CronJob with a run that failed `minutes` ago. */
function backup(minutes: number, status: object = {}, spec: object = {}): Partial<TroubleView> {
  const ownerReferences = [{ apiVersion: "batch/v1", kind: "CronJob", name: "backup", uid: "c", controller: true }];
  const failed = makeJob("backup-1", {
    metadata: { namespace: "shop", creationTimestamp: ago(minutes + 1), ownerReferences },
    status: { conditions: [{ type: "Failed", status: "True", lastTransitionTime: ago(minutes) }] },
  });
  const metadata = { namespace: "shop", uid: "c" };
  const cronJob = makeCronJob("backup", { metadata, status: { ...status }, spec: { ...spec } });
  const own = {
    resource: "cronjobs",
    kind: "CronJob",
    name: "backup",
    failedRun: findFailedRun(cronJob, [failed], nowMs),
  };
  return { applications: [application(own)] };
}

it("the rows of a board's health table are shown, hardware under its former id and not judged a second time", () => {
  const row = (part: string, reason: string, condition: string) => ({
    part,
    reason,
    condition,
    message: "it fails",
    remedy: "mend it",
    since: ago(1),
  });
  const rows = [
    row("tunnel", "TunnelBlocked", "NetworkUnavailable"),
    row("hardware", "Hot", "Degraded"),
    row("a/#", "B+", "Later"),
  ];
  const plain = node();
  const reporting = {
    ...plain,
    metadata: { name: "b1", annotations: { "bramble.io/health": JSON.stringify([...rows, "no row"]) } },
    status: {
      ...plain.status,
      conditions: [...(plain.status.conditions ?? []), { type: "Degraded", status: "True" as const }],
    },
  };
  const { attentions } = look({ ...measuring({ temperatureCelsius: 82, underVoltage: true }), nodes: [reporting] });
  expect(
    Array.from(attentions, ([id, { severity, title, advice }]) => `${id} ${severity}: ${title}. ${advice}`),
  ).toEqual([
    "node.b1.tunnel-tunnelblocked critical: b1: it fails. Mend it",
    "node.b1.hot warning: b1 is at 82 °C. Mend it",
    "node.b1.a-b warning: b1: it fails. Mend it",
  ]);
});

it.each([
  [3_600, "The clock of b1 is 60m behind the fleet's"],
  [-30 * 86_400 + 2, "The clock of b1 is 30d ahead of the fleet's"],
])("shows how far a kernel's clock is off by %d s", (clockBehindSeconds, title) => {
  expect(look(measuring({ clockBehindSeconds })).attentions.get("node.b1.clock")?.title).toBe(title);
});

it("rounds a disk's share as the list of boards does", () => {
  const { attentions } = look(measuring({ disk: { usedBytes: 926, totalBytes: 1_000 } }));
  expect(attentions.get("node.b1.disk")?.title).toBe("The disk of b1 is 93 % full");
});

describe("what a person should look at", () => {
  it.each<[string, Partial<TroubleView>, string[]]>([
    ["nothing where all is well", {}, []],
    ["too little voltage", measuring({ underVoltage: true }), [`node.b1.under-voltage critical ${now}`]],
    ["a hot board", measuring({ temperatureCelsius: 81 }), [`node.b1.hot warning ${now}`]],
    ["a very hot board", measuring({ temperatureCelsius: 86 }), [`node.b1.hot critical ${now}`]],
    ["a disk nearly full", measuring({ disk: { usedBytes: 91, totalBytes: 100 } }), [`node.b1.disk warning ${now}`]],
    ["a worn disk", measuring({ diskLifeUsedPercent: 90 }), [`node.b1.worn warning ${now}`]],
    ["a disk beyond its life", measuring({ diskLifeUsedPercent: 110 }), [`node.b1.worn critical ${now}`]],
    ["a full disk", measuring({ disk: { usedBytes: 99, totalBytes: 100 } }), [`node.b1.disk critical ${now}`]],
    ["not a failed run from the future", backup(-60), []],
    [
      "an engine that is down since a future date",
      { nodes: [node("False", -60)] },
      [`node.b1.not-ready warning ${ago(-60)}`],
    ],
    ["a wrong clock", measuring({ measured: "1970-01-01T00:00:07.000Z" }), [`node.b1.clock warning ${now}`]],
    ["a kernel's clock that is behind", measuring({ clockBehindSeconds: 3_600 }), [`node.b1.clock warning ${now}`]],
    ["a board that has just gone", offline(0), [`node.b1.offline warning ${ago(0)}`]],
    ["a voter that has just gone", { ...offline(4), isVoter: () => true }, [`node.b1.offline warning ${ago(4)}`]],
    ["a voter that stays away", { ...offline(6), isVoter: () => true }, [`node.b1.offline critical ${ago(6)}`]],
    ["not an engine that restarts", { nodes: [node("False", 0)] }, []],
    ["an engine that is down", { nodes: [node("False", 7)] }, [`node.b1.not-ready warning ${ago(7)}`]],
    [
      "not what a board said before it went",
      { ...offline(1), ...measuring({ underVoltage: true }) },
      [`node.b1.offline warning ${ago(1)}`],
    ],
    ["not a pod that has just come", { pods: [pending(0)] }, []],
    ["a pod that cannot be scheduled", { pods: [pending(15)] }, [`unscheduled.shop.pods.web warning ${ago(15)}`]],
    ["not a pod whose image is fetched", { pods: [pending(5, { nodeName: "b1" })] }, []],
    [
      "a pod that does not begin on its board",
      { pods: [pending(15, { nodeName: "b1" })] },
      [`waiting.shop.web warning ${ago(15)}`],
    ],
    [
      "not what waits for a board that is off, beside the board",
      { ...offline(15), pods: [pending(15, { nodeName: "b1" })] },
      [`node.b1.offline warning ${ago(15)}`],
    ],
    ["not a container that failed once", { pods: [crashing(1)] }, []],
    ["a container that fails again and again", { pods: [crashing(3)] }, [`pod.shop.web warning ${now}`]],
    ["not a rollout under way", rollout({}), []],
    [
      "a rollout without progress",
      rollout({}, "ProgressDeadlineExceeded"),
      [`rollout.shop.deployments.till warning ${now}`],
    ],
    [
      "a rollout that failed on a board",
      rollout({ boards: [{ node: "b1", state: "failed" }] }),
      [`rollout.shop.deployments.till warning ${now}`],
    ],
    ["a CronJob whose last run failed", backup(5), [`schedule.shop.backup warning ${ago(5)}`]],
    ["not one whose next run succeeded", backup(5, { lastSuccessfulTime: ago(1) }), []],
    ["not one that is suspended", backup(5, {}, { suspend: true }), []],
  ])("is %s", (_, view, found) => {
    expect(summary(look(view))).toEqual(found);
  });

  it("keeps its date while its value changes, and ends", () => {
    const first = look(measuring({ temperatureCelsius: 80 }));
    const later = nowMs + 60_000;
    const second = look({ ...measuring({ temperatureCelsius: 81 }), nowMs: later }, first.attentions);
    expect(summary(second)).toEqual([`node.b1.hot warning ${now}`]);
    expect(summary(look(measuring({ temperatureCelsius: 74 }), second.attentions))).toEqual([]);
  });

  it("begins with the first of several runs that failed", () => {
    expect(summary(look(backup(1), look(backup(5)).attentions))).toEqual([`schedule.shop.backup warning ${ago(5)}`]);
  });

  it("is looked for again when something will have lasted too long", () => {
    expect(look({ ...offline(1), isVoter: () => true }).recheckMs).toBe(4 * 60_000);
    expect(look({ pods: [pending(0)] }).recheckMs).toBe(30_000);
    expect(look(offline(6)).recheckMs).toBeUndefined();
  });

  it("is one thing for all pods of a workload that cannot be scheduled, with the scheduler's reason", () => {
    const owned = (name: string) => {
      const ownerReferences = [
        { apiVersion: "apps/v1", kind: "ReplicaSet", name: "till-5d9", uid: "r", controller: true },
      ];
      return pending(2, {}, { name, ownerReferences, labels: { "pod-template-hash": "5d9" } });
    };
    const { attentions } = look({ pods: [owned("till-5d9-a"), owned("till-5d9-b")] });
    expect(Array.from(attentions.values())).toMatchObject([
      { title: "2 pods of shop/till cannot be scheduled", advice: unfit, kind: "Deployment", name: "till" },
    ]);
  });

  it.each([
    [true, "bramble rollout undo -n shop deployments/till"],
    [false, "bramble describe -n shop deployments/till"],
  ])("is to be undone only if there is an earlier revision (%s)", (canUndo, command) => {
    const { attentions } = look(rollout({}, "ProgressDeadlineExceeded", canUndo));
    expect(Array.from(attentions.values())).toMatchObject([{ command, advice: expect.stringContaining(command) }]);
  });

  it.each([
    ["ValuesMissing", ["The update of shop/till waits: its new pod lacks a Secret or a ConfigMap"]],
    ["Fetching", []],
  ])("is an update that keeps its old pod, unless it only downloads (%s)", (reason, titles) => {
    const conditions = [{ type: "SuccessorReady", status: "False", reason, message: "Secret a does not exist" }];
    const { attentions } = look({ applications: [application({ conditions }, {})] });
    const advice = expect.stringMatching(/because Secret a does not exist\. .*: bramble rollout undo -n shop/);
    expect(Array.from(attentions.values())).toMatchObject(titles.map((title) => ({ title, advice })));
  });

  it("is a board that is off, and not the rollout alone that waits for it", () => {
    const { attentions } = look({ ...offline(0), ...rollout({ boards: [{ node: "b1", state: "failed" }] }) });
    expect(Array.from(attentions.values(), ({ title }) => title)).toEqual([
      "b1 is offline",
      "The rollout of shop/till waits for b1, offline since its update began",
    ]);
  });

  it("names the keys that had changed when a crashing pod was started", () => {
    const pod = crashing(3);
    const metadata = { ...pod.metadata, annotations: { "bramble.io/changed-values": "secret/db: password" } };
    const [attention] = Array.from(look({ pods: [{ ...pod, metadata }] }).attentions.values());
    expect(attention?.advice).toMatch(/^It was started after a change of secret\/db: password\. See its last log/);
  });

  it("names the command apart that its advice ends with", () => {
    const [attention] = Array.from(look({ pods: [crashing(3)] }).attentions.values());
    expect(attention?.command).toBe("bramble logs -n shop web --previous");
    expect(attention?.advice.endsWith(attention.command ?? "-")).toBe(true);
  });
});

describe("an application's verdict", () => {
  const down = { state: "Down", reason: "b1 is offline" } as const;

  it("stands with the board that has caused it", () => {
    const { attentions } = look({ ...offline(0), applications: [application({ verdict: down, offline: ["b1"] })] });
    expect([...attentions.keys()]).toEqual(["node.b1.offline"]);
    expect(attentions.get("node.b1.offline")?.impact).toBe("shop/till is Down: b1 is offline");
  });

  it("is a problem of its own where nothing else tells why", () => {
    const verdict = { state: "Degraded", reason: "it is not ready" } as const;
    expect(
      look({ applications: [application({ verdict })] }).attentions.get("application.shop.deployments.till"),
    ).toMatchObject({
      title: "shop/till is Degraded: it is not ready",
      application: { resource: "deployments", name: "till", verdict },
    });
  });
});

it.each<[string, object, Partial<TroubleView>, boolean]>([
  ["a mistyped selector", { selector: { app: "tll" } }, { applications: [application({})] }, true],
  [
    "a workload without pods, which has a verdict of its own",
    { selector: { app: "till" } },
    { applications: [application({})] },
    false,
  ],
  [
    "a pod without a workload",
    {},
    { pods: [makePod("a", { metadata: { namespace: "shop", labels: { app: "web" } } })] },
    false,
  ],
  ["a pod in another namespace", {}, { pods: [makePod("a", { metadata: { labels: { app: "web" } } })] }, true],
  ["no selector", { selector: undefined }, {}, false],
])("a Service with %s", (_, spec, view, isTold) => {
  const service = makeService("web", { metadata: { namespace: "shop", creationTimestamp: ago(1) }, spec: { ...spec } });
  expect(look({ ...view, services: [service] }).attentions.has("service.shop.web")).toBe(isTold);
});
