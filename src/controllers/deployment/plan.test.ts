import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import { findCondition } from "#api/meta/condition.ts";
import { revisionHistoryKey, revisionKey } from "#api/rules/deployment/names.ts";
import { makeDeployment } from "#test/support/client/objects.ts";
import { imageOf, ModelRollout } from "#test/support/controllers/deployment/model-rollout.ts";
import { rolloutLimits } from "./limits.ts";

const rolling = (maxSurge: number | string, maxUnavailable: number | string) => ({
  strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge, maxUnavailable } },
});

/** A Deployment whose first template, the image `v1`, is rolled out. */
function rolledOut(spec: object): ModelRollout {
  const model = new ModelRollout(makeDeployment("web", { spec: { ...makeDeployment("web").spec, ...spec } }));
  model.setImage("v1");
  model.settle();
  return model;
}

const progressing = ({ status }: Deployment) => findCondition(status.conditions, "Progressing");
const revisions = (model: ModelRollout) =>
  Object.fromEntries(model.sets.map((set) => [imageOf(set), set.metadata.annotations?.[revisionKey]]));

describe("the first ReplicaSet", () => {
  it("has its full size at once, a name of its own, and what people wrote about the Deployment", () => {
    const annotations = {
      "kubernetes.io/change-cause": "first",
      "kubectl.kubernetes.io/last-applied-configuration": "{}",
    };
    const model = new ModelRollout(
      makeDeployment("web", { metadata: { annotations }, spec: { ...makeDeployment("web").spec, replicas: 30 } }),
    );
    const { create, status, revision } = model.plan();
    const hash = create?.metadata.labels?.["pod-template-hash"] ?? "";
    expect(hash).toMatch(/^[b-m]{5,10}$/);
    expect(create).toMatchObject({
      metadata: {
        name: `web-${hash}`,
        namespace: "default",
        ownerReferences: [{ kind: "Deployment", name: "web", uid: "uid-web", controller: true }],
      },
      spec: {
        replicas: 30,
        selector: { matchLabels: { app: "web", "pod-template-hash": hash } },
        template: { metadata: { labels: { app: "web", "pod-template-hash": hash } } },
      },
    });
    expect(create?.metadata.annotations).toEqual({
      "kubernetes.io/change-cause": "first",
      "deployment.kubernetes.io/revision": "1",
      "deployment.kubernetes.io/desired-replicas": "30",
      "deployment.kubernetes.io/max-replicas": "38",
    });
    expect(revision).toBe("1");
    expect(status).toMatchObject({
      observedGeneration: 1,
      unavailableReplicas: 30,
      conditions: [
        { type: "Available", status: "False", reason: "MinimumReplicasUnavailable" },
        { type: "Progressing", status: "True", reason: "NewReplicaSetCreated" },
      ],
    });
  });

  it("gets another name once another template holds the first one", () => {
    const taken = makeDeployment("web", { status: { collisionCount: 1 } });
    expect(new ModelRollout(taken).plan().create?.metadata.name).not.toBe(
      new ModelRollout(makeDeployment("web")).plan().create?.metadata.name,
    );
  });
});

describe("a rolling update", () => {
  it.each([
    { replicas: 3, spec: {}, first: { v1: 3, v2: 1 } },
    { replicas: 4, spec: {}, first: { v1: 3, v2: 2 } },
    { replicas: 10, spec: rolling(3, 2), first: { v1: 8, v2: 5 } },
    { replicas: 10, spec: rolling("30%", 0), first: { v1: 10, v2: 3 } },
    { replicas: 2, spec: rolling(0, "1%"), first: { v1: 1, v2: 1 } },
    { replicas: 1, spec: rolling("1%", "99%"), first: { v1: 1, v2: 1 } },
    { replicas: 1, spec: rolling(0, 1), first: { v2: 1 } },
    { replicas: 0, spec: {}, first: {} },
  ])("of $replicas pods begins with $first", ({ replicas, spec, first }) => {
    const model = rolledOut({ replicas, ...spec });
    model.setImage("v2");
    model.step();
    expect(model.sizes).toEqual(first);
    model.settle();
    expect(model.sizes).toEqual(replicas === 0 ? {} : { v2: replicas });
  });

  it("stops where the new pods do not work, says so after the deadline, and can be taken back", () => {
    const model = rolledOut({ replicas: 3 });
    model.setImage("broken");
    model.settle(["broken"]);
    expect(model.sizes).toEqual({ v1: 3, broken: 1 });
    expect(progressing(model.deployment)).toMatchObject({ status: "True", reason: "ReplicaSetUpdated" });
    expect(model.plan().recheckMs).toBe(600_000);
    model.stalledMs = 600_000;
    model.settle(["broken"]);
    expect(progressing(model.deployment)).toMatchObject({ status: "False", reason: "ProgressDeadlineExceeded" });
    expect(model.deployment.status).toMatchObject({ availableReplicas: 3, updatedReplicas: 1, unavailableReplicas: 1 });

    model.setImage("v1");
    expect(model.plan().status.conditions).toContainEqual(
      expect.objectContaining({ type: "Progressing", status: "True", reason: "FoundNewReplicaSet" }),
    );
    model.settle(["broken"]);
    expect(model.sizes).toEqual({ v1: 3 });
    expect(progressing(model.deployment)?.reason).toBe("NewReplicaSetAvailable");
  });

  it("does not fail because a clock jumps", () => {
    const model = rolledOut({ replicas: 3 });
    model.setImage("broken");
    model.settle(["broken"]);
    model.nowMs += 56 * 365 * 86_400_000;
    model.settle(["broken"]);
    expect(progressing(model.deployment)?.status).toBe("True");
  });

  it("takes pods that do not work away first", () => {
    const model = rolledOut({ replicas: 10, ...rolling(3, 2) });
    model.setImage("broken");
    model.settle(["broken"]);
    expect(model.sizes).toEqual({ v1: 8, broken: 5 });
    model.setImage("v3");
    model.step();
    expect(model.sizes).toEqual({ v1: 8, v3: 5 });
  });

  it("knows no deadline where none is set", () => {
    const model = rolledOut({ replicas: 3, progressDeadlineSeconds: 2 ** 31 - 1 });
    model.setImage("broken");
    model.stalledMs = 1e12;
    model.settle(["broken"]);
    expect(progressing(model.deployment)).toBeUndefined();
  });
});

describe("a Deployment that is recreated", () => {
  it("empties the old ReplicaSet before it makes the new one", () => {
    const model = rolledOut({ replicas: 3, strategy: { type: "Recreate" } });
    model.setImage("v2");
    model.step();
    expect(model.step().create).toBeUndefined();
    expect(model.sizes).toEqual({});
    model.settle();
    expect(model.sizes).toEqual({ v2: 3 });
  });
});

describe("a paused Deployment", () => {
  it("makes no ReplicaSet", () => {
    const model = new ModelRollout(makeDeployment("web", { spec: { ...makeDeployment("web").spec, paused: true } }));
    model.settle();
    expect(model.sets).toEqual([]);
    expect(progressing(model.deployment)).toMatchObject({ status: "Unknown", reason: "DeploymentPaused" });
  });

  it("is scaled and not rolled out, until it is resumed", () => {
    const model = rolledOut({ replicas: 3, paused: false });
    model.change({ paused: true });
    model.setImage("v2");
    model.change({ replicas: 5 });
    model.settle();
    expect(model.sizes).toEqual({ v1: 5 });
    model.stalledMs = 1e12;
    model.change({ paused: false });
    model.step();
    expect(progressing(model.deployment)?.status).toBe("True");
    model.settle();
    expect(model.sizes).toEqual({ v2: 5 });
  });

  it("keeps a canary", () => {
    const model = rolledOut({ replicas: 4, ...rolling(1, 0) });
    model.setImage("v2");
    model.step();
    model.change({ paused: true });
    model.settle();
    expect(model.sizes).toEqual({ v1: 4, v2: 1 });
  });
});

describe("scaling in the middle of a rollout", () => {
  it.each([
    { replicas: 30, sizes: { v1: 20, broken: 13 } },
    { replicas: 5, sizes: { v1: 5, broken: 3 } },
    { replicas: 0, sizes: {} },
  ])("to $replicas pods keeps the proportions", ({ replicas, sizes }) => {
    const model = rolledOut({ replicas: 10, ...rolling(3, 2) });
    model.setImage("broken");
    model.settle(["broken"]);
    expect(model.sizes).toEqual({ v1: 8, broken: 5 });
    model.change({ replicas });
    model.step();
    expect(model.sizes).toEqual(sizes);
  });
});

describe("revisions", () => {
  it("count up, and an older template that is current again gets the next one", () => {
    const model = rolledOut({ replicas: 1 });
    model.setImage("v2");
    model.settle();
    expect(revisions(model)).toEqual({ v1: "1", v2: "2" });
    for (const image of ["v1", "v2", "v1"]) {
      model.setImage(image);
      model.settle();
    }
    expect(revisions(model)).toEqual({ v1: "5", v2: "4" });
    expect(model.sets[0]?.metadata.annotations?.[revisionHistoryKey]).toBe("1,3");
    expect(model.deployment.metadata.annotations?.[revisionKey]).toBe("5");
  });

  it("go on from that of an adopted ReplicaSet, however large", () => {
    const model = rolledOut({ replicas: 1 });
    const [set] = model.sets;
    if (set === undefined) throw new Error("there is one");
    const annotations = { [revisionKey]: "3546343826724305832" };
    model.add({ ...set, metadata: { ...set.metadata, annotations } });
    model.setImage("v2");
    model.settle();
    expect(revisions(model)).toEqual({ v1: "3546343826724305832", v2: "3546343826724305833" });
  });

  it("beyond the limit go, once the rollout is over", () => {
    const model = rolledOut({ replicas: 1, revisionHistoryLimit: 2 });
    for (const image of ["v2", "v3", "v4", "v5"]) {
      model.setImage(image);
      model.settle();
    }
    expect(revisions(model)).toEqual({ v3: "3", v4: "4", v5: "5" });
    model.setImage("broken");
    model.settle(["broken"]);
    expect(Object.keys(revisions(model))).toEqual(["v3", "v4", "v5", "broken"]);
  });

  it("are found again by a template that went through kubectl", () => {
    const model = rolledOut({ replicas: 1 });
    const { template } = model.deployment.spec;
    model.change({ template: { ...template, spec: { ...template.spec, tolerations: [] } } });
    model.settle();
    expect(model.sets).toHaveLength(1);
  });
});

describe("any rollout", () => {
  const share = (max: number) =>
    fc.oneof(
      fc.integer({ min: 0, max }),
      fc.integer({ min: 0, max: 100 }).map((p) => `${p}%`),
    );
  const start = fc.record({
    replicas: fc.integer({ min: 0, max: 12 }),
    maxSurge: share(4),
    maxUnavailable: share(4),
    isBroken: fc.boolean(),
    turns: fc.array(fc.tuple(fc.constantFrom("plan", "obey", "warm up"), fc.nat({ max: 5 })), { maxLength: 60 }),
  });

  it("keeps enough pods available, makes not too many, and comes to an end", async () => {
    await fc.assert(
      fc.property(start, ({ replicas, maxSurge, maxUnavailable, isBroken, turns }) => {
        fc.pre(!["0", "0%"].includes(`${maxSurge}`) || !["0", "0%"].includes(`${maxUnavailable}`));
        const model = rolledOut({ replicas, ...rolling(maxSurge, maxUnavailable) });
        const limits = rolloutLimits(model.deployment);
        const check = () => {
          const total = model.sets.reduce((sum, { spec }) => sum + spec.replicas, 0);
          expect(total).toBeLessThanOrEqual(replicas + limits.maxSurge);
          expect(model.podsAvailable).toBeGreaterThanOrEqual(limits.minAvailable);
        };
        model.setImage("v2");
        for (const [index, [turn, which]] of turns.entries()) {
          // Another template in the middle, while pods of two are there.
          if (index === 30) model.setImage("v3");
          const set = model.sets[which % model.sets.length];
          if (turn === "plan") model.step();
          else if (set !== undefined && turn === "obey") model.obey(set);
          else if (set !== undefined && !(isBroken && imageOf(set) === "v2")) model.warmUp(set);
          check();
        }
        model.setImage("v3");
        model.settle(isBroken ? ["v2"] : []);
        check();
        expect(model.sizes).toEqual(replicas === 0 ? {} : { v3: replicas });
        expect(progressing(model.deployment)?.reason).toBe("NewReplicaSetAvailable");
      }),
      { numRuns: 300 },
    );
  });
});
