/** Single decisions, from the fleet's objects. `test/simulation/copies` has whole stories. */
import { describe, expect, it } from "vitest";
import type { Node } from "../../api/kinds/node.ts";
import { type CopyPlan, copyPlanAnnotation } from "../../api/rules/volumes/copy-plan.ts";
import { type CopyReport, copyReportsText } from "../../api/rules/volumes/copy-report.ts";
import { copyReportsAnnotation } from "../../api/volume-names.ts";
import { makeClaim, makeNode, makePod, makeStorageClass, makeVolume } from "../../client/testing/objects.ts";
import { copyCondition } from "./condition.ts";
import { gatherFacts } from "./gather-facts.ts";
import { planCopies } from "./plan.ts";

type Texts = Readonly<Record<string, string>>;

interface Board {
  readonly report?: CopyReport;
  readonly awayMs?: number;
  readonly disk?: string;
  readonly labels?: Texts;
  readonly annotations?: Texts;
  readonly spec?: Readonly<Record<string, unknown>>;
}

interface Scene {
  /** The volume is on `a`. */
  readonly boards: Readonly<Record<string, Board>>;
  readonly plan?: Partial<CopyPlan>;
  readonly annotations?: Texts;
  readonly pod?: Readonly<Record<string, unknown>>;
  /** The pod has a second claim with this plan. */
  readonly sibling?: Partial<CopyPlan>;
  readonly label?: string;
}

const holds = (copy: Partial<NonNullable<CopyReport["copy"]>> = {}): Board => ({
  report: { isKept: true, copy: { epoch: 1, ...copy } },
});

function nodeOf([name, { report, awayMs, disk = "30Gi", labels = {}, annotations, spec }]: [string, Board]): Node {
  const reports = copyReportsText(new Map([["pv-data", report ?? {}]]));
  return makeNode(name, {
    metadata: { labels, annotations: { ...annotations, [copyReportsAnnotation]: reports } },
    ...(spec && { spec }),
    status: {
      ...{ capacity: { "ephemeral-storage": disk }, allocatable: { "ephemeral-storage": disk } },
      ...(awayMs !== undefined && { conditions: [{ type: "Ready", status: "Unknown" }] }),
    },
  });
}

function objectsOf(name: string, plan: Partial<CopyPlan> | undefined, annotations: Texts = {}, board = "a") {
  const nobody = { keepers: [], dropped: [], former: [], passedOver: [], behind: [] };
  const first = { source: "a", epoch: 1, round: 0, intervalMs: 300_000, mayBeEmpty: false, wasCopied: true, ...nobody };
  const planned = plan && { [copyPlanAnnotation]: JSON.stringify({ ...first, ...plan }) };
  return {
    claim: makeClaim(name, { metadata: { annotations }, spec: { volumeName: `pv-${name}` } }),
    volume: makeVolume(`pv-${name}`, {
      metadata: { labels: { "bramble.io/board": board }, annotations: planned ?? {} },
      spec: {
        storageClassName: "local-copied",
        local: { path: `pv-${name}` },
        claimRef: { namespace: "default", name },
      },
    }),
  };
}

function decide({ boards, plan, annotations, pod, sibling, label }: Scene) {
  const own = objectsOf("data", plan, annotations, label);
  const all = [own, ...(sibling ? [objectsOf("logs", sibling)] : [])];
  const volumes = all.map(({ claim: { metadata } }) => ({
    name: metadata.name,
    persistentVolumeClaim: { claimName: metadata.name },
  }));
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "app", uid: "u", controller: true };
  const user = makePod("app", { metadata: { ownerReferences: [owner] }, spec: { nodeName: "a", volumes, ...pod } });
  const facts = gatherFacts(
    { ...own, pods: [user], roundMs: 0 },
    {
      nodes: Object.entries(boards).map(nodeOf),
      volumes: all.map(({ volume }) => volume),
      classes: [makeStorageClass("local-copied", { metadata: { name: "local-copied", annotations: oneCopy } })],
      awayMs: new Map(
        Object.entries(boards).flatMap(([name, { awayMs }]) => (awayMs ? [[name, awayMs] as const] : [])),
      ),
      claim: (_, name) => all.find(({ claim }) => claim.metadata.name === name)?.claim,
    },
  );
  const next = planCopies(facts)?.plan;
  return { ...next, condition: next && copyCondition(facts, next, "data") };
}

const oneCopy = { "bramble.io/copies": "1" };

describe("a new copy goes to c and not to b", () => {
  it.each<[string, Partial<Scene> & { b?: Board; c?: Board }]>([
    ["with less room", { b: { disk: "8Gi" } }],
    ["that is metered", { b: { annotations: { "bramble.io/metered": "true" }, disk: "1Ti" } }],
    ["at another site", { b: { labels: { "bramble.io/site": "barn" }, disk: "1Ti" } }],
    ["that is cordoned", { b: { spec: { unschedulable: true } } }],
    ["that is offline", { b: { awayMs: 1 } }],
    ["where the pod cannot run", { c: { labels: { usb: "yes" } }, pod: { nodeSelector: { usb: "yes" } } }],
    ["that the claim does not name", { annotations: { "bramble.io/copy-boards": "c" } }],
    ["without the pod's other claim", { sibling: { keepers: ["c"] } }],
  ])("%s", (_, { b = {}, c = {}, ...scene }) => {
    expect(decide({ boards: { a: {}, b, c }, ...scene }).keepers).toEqual(["c"]);
  });
});

it("a claim that asks for no copies gets no plan, and one without a board for them says so", () => {
  expect(decide({ boards: { a: {}, b: {} }, annotations: { "bramble.io/copies": "0" } }).source).toBeUndefined();
  expect(decide({ boards: { a: {}, b: { disk: "100Mi" } } }).condition?.reason).toBe("NoBoard");
});

describe("the copy on b", () => {
  const full = { report: { failures: [{ keeper: "b", message: "the disk is full", isKeepersFault: true }] } };
  const lost = { ...holds(), awayMs: 300_000 };
  it.each<[string, Scene["boards"], string[], string[]]>([
    ["stays, although c has more room", { b: holds(), c: { disk: "1Ti" } }, ["b"], []],
    ["stays while b reboots", { b: { ...holds(), awayMs: 299_000 }, c: {} }, ["b"], []],
    ["stays until its replacement is complete", { b: lost, c: {} }, ["b", "c"], []],
    ["goes then", { b: lost, c: holds() }, ["c"], ["b"]],
    ["does not go for an empty one", { b: lost, c: holds({ isEmpty: true }) }, ["b", "c"], []],
    ["does not go while the source is away", { a: { awayMs: 1 }, b: lost, c: holds() }, ["b", "c"], []],
    [
      "does not go if it is newer than the fleet's state",
      { b: { ...lost, ...holds({ epoch: 2 }) }, c: holds() },
      ["b", "c"],
      [],
    ],
    ["stays after one failure", { a: full, b: holds(), c: {} }, ["b"], []],
    ["is replaced when it fails until it is stale", { a: full, b: holds({ isStale: true }), c: {} }, ["b", "c"], []],
  ])("%s", (_, boards, keepers, dropped) => {
    expect(decide({ boards: { a: {}, ...boards }, plan: { keepers: ["b"] } })).toMatchObject({ keepers, dropped });
  });
});

describe("after the loss of its board, a claim with promote-after", () => {
  const annotations = { "bramble.io/promote-after": "1m" };
  const scene = { boards: { a: { awayMs: 60_000 }, b: holds() }, plan: { keepers: ["b"] }, annotations };

  it("waits for so long, and then stops its keepers", () => {
    expect(decide({ ...scene, boards: { ...scene.boards, a: { awayMs: 59_000 } } }).stage).toBeUndefined();
    expect(decide(scene)).toMatchObject({ source: "a", stage: "choosing", round: 1 });
  });

  it("takes the youngest copy, whatever the clocks have shown", () => {
    const [b, c] = [holds({ round: 1, ageMs: 90_000, time: 9 }), holds({ round: 1, ageMs: 70_000, time: 1 })];
    const plan = { keepers: ["b", "c"], stage: "choosing", round: 1 } as const;
    const boards = { ...scene.boards, b, c };
    expect(decide({ ...scene, plan, boards })).toMatchObject({ source: "c", epoch: 2, takeover: { from: "a" } });
    expect(decide({ ...scene, plan, boards: { ...boards, c: holds() } }).source, "c has not answered").toBe("a");
  });

  it.each<[string, Partial<Scene>]>([
    ["the copy was stale already", { plan: { keepers: ["b"], behind: ["b"] } }],
    ["a is cordoned", { boards: { a: { awayMs: 60_000, spec: { unschedulable: true } }, b: holds() } }],
    ["its pods would not start", { pod: { nodeSelector: { usb: "yes" } } }],
    ["another claim of its pods would not follow", { sibling: { keepers: ["b"] } }],
    ["the claim is held", { annotations: { ...annotations, "bramble.io/copying": "restoring" } }],
  ])("leaves it to a person if %s", (why, change) => {
    const { stage, condition } = decide({ ...scene, ...change });
    expect(stage).not.toBe("choosing");
    expect(condition?.message).toMatch(new RegExp(`^a is offline; b has a copy; .* because ${why}.*promote data$`));
  });
});

it("after a restore on another board, the lost one puts its data aside when it returns", () => {
  const scene = { boards: { a: { awayMs: 1 }, b: holds(), c: {} }, plan: { keepers: ["b"] }, label: "c" };
  expect(decide(scene)).toMatchObject({ source: "c", epoch: 2, former: [{ board: "a", epoch: 2, fate: "aside" }] });
});

it("the condition bounds the age of a current copy, and dates a stale one", () => {
  const messageFor = (b: Board) => decide({ boards: { a: {}, b }, plan: { keepers: ["b"] } }).condition?.message;
  expect(messageFor(holds())).toBe("the copy on b is renewed every 5m, and less than 11m old");
  expect(messageFor(holds({ isStale: true, time: 0 }))).toBe("the copy on b is from 1970-01-01T00:00:00Z");
});
