import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { makeClaim, makePod, makeStatefulSet, readyConditions } from "#test/support/client/objects.ts";
import { controllerReference } from "../pod-from-template.ts";
import { buildStatefulPod, revisionLabel } from "./identity.ts";
import { planStatefulSet, type StatefulSetPlan, type StatefulSetSnapshot } from "./plan.ts";

const nowMs = Date.parse("2026-01-02T00:00:00Z");
const set = (spec = {}) => makeStatefulSet("web", { spec });
const parallel = { podManagementPolicy: "Parallel" };
const rolling = (rollingUpdate: object) => ({ updateStrategy: { type: "RollingUpdate", rollingUpdate } });

type Health = "ready" | "pending" | "unready" | "failed" | "ending" | "evicted";
type Version = "old" | "new";

const revisions = (of: StatefulSet) => ({
  current: { name: "web-old", template: of.spec.template },
  update: { name: "web-new", template: of.spec.template },
});

/** A pod of the set with this number; `board` is where it runs. */
function member(of: StatefulSet, ordinal: number, version: Version, health: Health, board = `b${ordinal}`): Pod {
  const pod = buildStatefulPod(of, ordinal, { name: `web-${version}`, template: of.spec.template });
  const isLeaving = health === "ending" || health === "evicted";
  const reason = { type: "DisruptionTarget", status: "True", reason: "DeletionByTaintManager" };
  const conditions = health === "ready" ? readyConditions : health === "evicted" ? [reason] : [];
  return makePod(pod.metadata.name, {
    metadata: {
      ...pod.metadata,
      uid: `uid-${pod.metadata.name}`,
      ...(isLeaving && { deletionTimestamp: "2026-01-01T00:00:00Z" }),
    },
    spec: { ...pod.spec, nodeName: board },
    status: {
      phase: health === "pending" ? "Pending" : health === "failed" ? "Failed" : "Running",
      conditions: [...conditions],
    },
  });
}

interface Context {
  readonly away?: Readonly<Record<string, number>>;
  readonly claims?: readonly PersistentVolumeClaim[];
  readonly taken?: readonly string[];
  readonly failedWaitMs?: number;
}

function snapshotOf(of: StatefulSet, pods: readonly Pod[], around: Context = {}): StatefulSetSnapshot {
  const { away = {}, claims = [], taken = [], failedWaitMs = 0 } = around;
  return {
    set: of,
    pods,
    revisions: revisions(of),
    claim: (name) => claims.find(({ metadata }) => metadata.name === name),
    isTaken: (name) => taken.includes(name),
    failedWaitMs: () => failedWaitMs,
    awayMs: new Map(Object.entries(away)),
    nowMs,
  };
}

const plan = (of: StatefulSet, pods: readonly Pod[], around?: Context): StatefulSetPlan =>
  planStatefulSet(snapshotOf(of, pods, around));
const names = (objects: readonly { metadata: { name: string } }[]) => objects.map(({ metadata }) => metadata.name);
/** `0 ready`, `2 old pending`: of the new template where nothing else is said. */
function pods(of: StatefulSet, ...texts: readonly string[]): Pod[] {
  return texts.map((text) => {
    const [ordinal = "", ...words] = text.split(" ");
    const health = (words.at(-1) ?? "ready") as Health;
    return member(of, Number(ordinal), words.includes("old") ? "old" : "new", health);
  });
}

interface Case {
  readonly story: string;
  readonly spec?: object;
  readonly pods: readonly string[];
  readonly away?: Readonly<Record<string, number>>;
  readonly create?: readonly string[];
  readonly remove?: readonly string[];
}

const longAgo = 7_200_000;

const cases: readonly Case[] = [
  { story: "starts with the first pod", spec: { replicas: 3 }, pods: [], create: ["web-0"] },
  { story: "waits until it is ready", spec: { replicas: 3 }, pods: ["0 pending"] },
  { story: "goes on with the next", spec: { replicas: 3 }, pods: ["0 ready"], create: ["web-1"] },
  { story: "fills a gap first", spec: { replicas: 3 }, pods: ["0 ready", "2 ready"], create: ["web-1"] },
  { story: "fills no gap above a pod that is not ready", spec: { replicas: 3 }, pods: ["0 unready", "2 ready"] },
  { story: "starts all at once", spec: { replicas: 3, ...parallel }, pods: [], create: ["web-0", "web-1", "web-2"] },
  { story: "counts from where it is told", spec: { replicas: 2, ordinals: { start: 5 } }, pods: [], create: ["web-5"] },
  { story: "leaves the number of a pod that is ending free", spec: { replicas: 1 }, pods: ["0 ending"] },
  {
    story: "makes no twin of a pod that was evicted from a lost board, and goes on with the next",
    spec: { replicas: 2 },
    pods: ["0 evicted"],
    away: { b0: longAgo },
    create: ["web-1"],
  },
  { story: "replaces a failed pod", spec: { replicas: 2 }, pods: ["0 failed", "1 ready"], remove: ["web-0"] },
  { story: "gives up the highest first", spec: { replicas: 1 }, pods: ["0", "1", "2"], remove: ["web-2"] },
  { story: "one at a time", spec: { replicas: 1 }, pods: ["0 ready", "1 ready", "2 ending"] },
  { story: "none while a lower one is not ready", spec: { replicas: 0 }, pods: ["0 unready", "1 ready", "2 unready"] },
  { story: "but the lowest of those that are not", spec: { replicas: 0 }, pods: ["0 unready"], remove: ["web-0"] },
  {
    story: "waits for no board that is away to give up others",
    spec: { replicas: 1 },
    pods: ["0 ready", "1 ready", "2 evicted"],
    away: { b2: longAgo },
    remove: ["web-1"],
  },
  {
    story: "gives up all at once",
    spec: { replicas: 0, ...parallel },
    pods: ["0 ready", "1 unready"],
    remove: ["web-1", "web-0"],
  },
  {
    story: "gives up those below the first number",
    spec: { replicas: 1, ordinals: { start: 2 } },
    pods: ["0 ready", "2 ready"],
    remove: ["web-0"],
  },
  {
    story: "updates from the highest down",
    spec: { replicas: 3 },
    pods: ["0 old ready", "1 old ready", "2 old ready"],
    remove: ["web-2"],
  },
  {
    story: "one after the other",
    spec: { replicas: 3 },
    pods: ["0 old ready", "1 old ready", "2 pending"],
  },
  {
    story: "not below the partition",
    spec: { replicas: 3, ...rolling({ partition: 2 }) },
    pods: ["0 old ready", "1 old ready", "2 ready"],
  },
  {
    story: "counts the partition from the first number",
    spec: { replicas: 2, ordinals: { start: 5 }, ...rolling({ partition: 1 }) },
    pods: ["5 old ready", "6 old ready"],
    remove: ["web-6"],
  },
  {
    story: "several at once where that is allowed",
    spec: { replicas: 4, ...rolling({ maxUnavailable: "50%" }) },
    pods: ["0 old ready", "1 old ready", "2 old ready", "3 old ready"],
    remove: ["web-3", "web-2"],
  },
  {
    story: "leaves updates to people where the strategy says so",
    spec: { replicas: 1, updateStrategy: { type: "OnDelete" } },
    pods: ["0 old ready"],
  },
  {
    story: "replaces an old pod that cannot start, which Kubernetes waits for",
    spec: { replicas: 3 },
    pods: ["0 ready", "1 ready", "2 old pending"],
    remove: ["web-2"],
  },
  {
    story: "waits for an old pod that runs and is not ready",
    spec: { replicas: 3 },
    pods: ["0 ready", "1 ready", "2 old unready"],
  },
  {
    story: "replaces what is not ready without a look at the order where there is none",
    spec: { replicas: 3, ...parallel },
    pods: ["0 old unready", "1 old ready", "2 old ready"],
    remove: ["web-0"],
  },
  {
    story: "owes a board that was away before its turn the update, and goes on",
    spec: { replicas: 3 },
    pods: ["0 old ready", "1 old ready", "2 old evicted"],
    away: { b2: longAgo },
    remove: ["web-1"],
  },
  {
    story: "stops when a board vanishes during its update",
    spec: { replicas: 3 },
    pods: ["0 old ready", "1 old ready", "2 pending"],
    away: { b2: 30_000 },
  },
  {
    story: "for a minute",
    spec: { replicas: 3 },
    pods: ["0 old ready", "1 old ready", "2 pending"],
    away: { b2: 60_000 },
    remove: ["web-1"],
  },
];

describe("planStatefulSet", () => {
  it.each(cases)("$story", ({ spec, pods: texts, away = {}, create = [], remove = [] }) => {
    const of = set(spec);
    const made = plan(of, pods(of, ...texts), { away });
    expect(names(made.create)).toEqual(create);
    expect(names(made.remove)).toEqual(remove);
  });

  it("gives each pod its names, and its place behind the Service", () => {
    const of = set({ serviceName: "peers" });
    const [pod] = plan(of, []).create;
    expect(pod).toMatchObject({
      metadata: {
        name: "web-0",
        generateName: "web-",
        labels: {
          app: "web",
          "apps.kubernetes.io/pod-index": "0",
          "statefulset.kubernetes.io/pod-name": "web-0",
          [revisionLabel]: "web-new",
        },
        ownerReferences: [{ kind: "StatefulSet", name: "web", controller: true }],
      },
      spec: { hostname: "web-0", subdomain: "peers" },
    });
  });

  it("makes pods below the partition as they were", () => {
    const of = set({ replicas: 2, ...parallel, ...rolling({ partition: 1 }) });
    expect(plan(of, []).create.map(({ metadata }) => metadata.labels?.[revisionLabel])).toEqual(["web-old", "web-new"]);
  });

  it("gives back the labels that a pod lost", () => {
    const of = set();
    const [pod] = pods(of, "0 ready");
    if (pod === undefined) throw new Error("there is one");
    const bare = { ...pod, metadata: { ...pod.metadata, labels: { app: "web" } } };
    expect(plan(of, [bare]).relabel).toMatchObject([{ labels: { "statefulset.kubernetes.io/pod-name": "web-0" } }]);
    expect(plan(of, [pod]).relabel).toEqual([]);
  });

  it("lets a failed pod lie for a while, and says when to look again", () => {
    const of = set();
    const made = plan(of, pods(of, "0 failed"), { failedWaitMs: 4000 });
    expect([made.remove, made.failed, made.recheckMs]).toEqual([[], [], 4000]);
  });

  it("names the pod that is in its way", () => {
    const made = plan(set({ replicas: 2 }), [], { taken: ["web-0"] });
    expect([made.create, made.taken]).toEqual([[], ["web-0"]]);
  });
});

describe("claims of a StatefulSet", () => {
  const template = { metadata: { name: "data" }, spec: { resources: { requests: { storage: "1Gi" } } } };
  const withPolicy = (whenDeleted: string, whenScaled: string, replicas = 1) =>
    set({
      replicas,
      volumeClaimTemplates: [template],
      persistentVolumeClaimRetentionPolicy: { whenDeleted, whenScaled },
    });
  const owners = (made: StatefulSetPlan) =>
    made.claimOwners.map((each) => each.ownerReferences.map(({ kind }) => kind));

  it("are made before their pods, which mount them", () => {
    const { create, createClaims } = plan(withPolicy("Retain", "Retain"), []);
    expect(createClaims).toMatchObject([
      { podName: "web-0", claim: { metadata: { name: "data-web-0", labels: { app: "web" } } } },
    ]);
    expect(createClaims[0]?.claim.metadata.ownerReferences).toBeUndefined();
    expect(create[0]?.spec.volumes).toEqual([{ name: "data", persistentVolumeClaim: { claimName: "data-web-0" } }]);
  });

  it("are found again, and made anew for a pod that waits for one", () => {
    const of = withPolicy("Retain", "Retain");
    expect(plan(of, [], { claims: [makeClaim("data-web-0")] }).createClaims).toEqual([]);
    expect(names(plan(of, pods(of, "0 pending")).createClaims.map(({ claim }) => claim))).toEqual(["data-web-0"]);
    expect(plan(of, pods(of, "0 ready")).createClaims).toEqual([]);
  });

  it("belong to the set where they go with it, and to a surplus pod where they go with that", () => {
    const claims = [makeClaim("data-web-0"), makeClaim("data-web-1")];
    const both = (of: StatefulSet) => owners(plan(of, pods(of, "0 ready", "1 ready"), { claims }));
    expect(both(withPolicy("Retain", "Retain"))).toEqual([]);
    expect(both(withPolicy("Delete", "Retain"))).toEqual([["StatefulSet"], ["StatefulSet"]]);
    expect(both(withPolicy("Retain", "Delete"))).toEqual([["Pod"]]);
    expect(both(withPolicy("Delete", "Delete"))).toEqual([["StatefulSet"], ["Pod"]]);
  });

  it("are saved when the set grows again before their pod has gone", () => {
    const of = withPolicy("Retain", "Delete", 2);
    const [first, second] = pods(of, "0 ready", "1 ending");
    if (first === undefined || second === undefined) throw new Error("there are two");
    const claim = makeClaim("data-web-1", { metadata: { ownerReferences: [controllerReference(second)] } });
    expect(owners(plan(of, [first, second], { claims: [claim] }))).toEqual([[]]);
    // Once the pod has gone, the claim follows it, and a new pod waits for a new claim.
    expect(plan(of, [first], { claims: [claim] }).create).toEqual([]);
  });

  it("that are being deleted are waited for", () => {
    const claim = makeClaim("data-web-0", { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } });
    expect(plan(withPolicy("Retain", "Retain"), [], { claims: [claim] }).create).toEqual([]);
  });

  it("of another owner are left alone", () => {
    const other = { apiVersion: "v1", kind: "Other", name: "x", uid: "x", controller: true };
    const claim = makeClaim("data-web-0", { metadata: { ownerReferences: [other] } });
    const of = withPolicy("Delete", "Delete");
    expect(plan(of, pods(of, "0 ready"), { claims: [claim] }).claimOwners).toEqual([]);
  });
});

describe("a StatefulSet whose boards come and go", () => {
  const state = fc.record({
    replicas: fc.integer({ min: 0, max: 5 }),
    start: fc.integer({ min: 0, max: 2 }),
    partition: fc.integer({ min: 0, max: 3 }),
    maxUnavailable: fc.integer({ min: 1, max: 3 }),
    podManagementPolicy: fc.constantFrom("OrderedReady", "Parallel"),
    away: fc.uniqueArray(fc.integer({ min: 0, max: 7 }), { maxLength: 3 }),
    pods: fc.uniqueArray(
      fc.tuple(
        fc.integer({ min: 0, max: 7 }),
        fc.constantFrom<Version>("old", "new"),
        fc.constantFrom<Health>("ready", "pending", "failed", "ending", "evicted"),
      ),
      { selector: ([ordinal]) => ordinal, maxLength: 8 },
    ),
  });

  it("reaches an empty plan in bounded rounds, and never has two pods of one name", async () => {
    await fc.assert(
      fc.property(state, (chosen) => {
        const { replicas, start, partition, maxUnavailable, podManagementPolicy } = chosen;
        const isOrdered = podManagementPolicy === "OrderedReady";
        const of = set({
          replicas,
          podManagementPolicy,
          ordinals: { start },
          ...rolling({ partition, maxUnavailable }),
        });
        const away = Object.fromEntries(chosen.away.map((board) => [`b${board}`, longAgo]));
        let present = chosen.pods.map(([ordinal, version, health]) => member(of, ordinal, version, health));
        for (let round = 0; round < 60; round += 1) {
          const made = plan(of, present, { away });
          const held = new Set(names(present));
          expect(names(made.create).filter((name) => held.has(name))).toEqual([]);
          expect(new Set(names(made.create)).size).toBe(made.create.length);
          if (isOrdered) expect(made.create.length).toBeLessThanOrEqual(1);
          const working = made.remove.filter((pod) => pod.status.conditions?.some(({ type }) => type === "Ready"));
          if (isOrdered) expect(working.length).toBeLessThanOrEqual(maxUnavailable);
          const next = pass(of, present, made, away);
          const isSame = next.length === present.length && next.every((pod, index) => pod === present[index]);
          if (isSame && made.create.length + made.remove.length === 0) return expectSettled(of, present, away);
          present = next;
        }
        expect.fail("the plan never became empty");
      }),
      { numRuns: 300 },
    );
  });

  /** What the plan says is done; pods on boards that are here end or become ready, others stay as they are. */
  function pass(of: StatefulSet, present: readonly Pod[], made: StatefulSetPlan, away: object): Pod[] {
    const leaving = new Set(made.remove);
    const isHere = ({ spec }: Pod) => !Object.hasOwn(away, spec.nodeName ?? "");
    const left = present.flatMap((pod): Pod[] => {
      const ordinal = Number(pod.metadata.name.split("-")[1]);
      const version = pod.metadata.labels?.[revisionLabel] === "web-new" ? "new" : "old";
      const isEnding = pod.metadata.deletionTimestamp !== undefined;
      if (leaving.has(pod) && pod.status.phase === "Failed") return [];
      if (leaving.has(pod)) return [member(of, ordinal, version, "ending")];
      if (!isHere(pod)) return [pod];
      if (isEnding) return [];
      const isReady = pod.status.conditions?.some(({ type }) => type === "Ready") === true;
      return [isReady || pod.status.phase === "Failed" ? pod : member(of, ordinal, version, "ready")];
    });
    // The scheduler places nothing on boards that are away.
    const created = made.create.map((pod) => {
      const version = pod.metadata.labels?.[revisionLabel] === "web-new" ? "new" : "old";
      return member(of, Number(pod.metadata.name.split("-")[1]), version, "pending", "here");
    });
    return [...left, ...created];
  }

  function expectSettled(of: StatefulSet, present: readonly Pod[], away: object): void {
    const here = present.filter(({ spec }) => !Object.hasOwn(away, spec.nodeName ?? ""));
    const first = of.spec.ordinals?.start ?? 0;
    const wanted = Array.from({ length: of.spec.replicas }, (_, index) => `web-${first + index}`);
    expect(names(present)).toEqual(expect.arrayContaining(wanted));
    for (const name of names(here)) expect(wanted).toContain(name);
    const partition = of.spec.updateStrategy.rollingUpdate?.partition ?? 0;
    const updated = new Set(wanted.slice(partition));
    for (const { metadata } of here.filter((pod) => updated.has(pod.metadata.name)))
      expect(metadata.labels?.[revisionLabel]).toBe("web-new");
  }
});
