/** Single decisions, from the fleet's objects. `test/simulation/copies` has whole stories. */
import { describe, expect, it } from "vitest";
import type { Node } from "#api/kinds/node.ts";
import { findClaimTies } from "#api/rules/applications/claim-ties.ts";
import { makeClaim, makeNode, makePod, makeStorageClass, makeVolume } from "#test/support/client/objects.ts";
import { type CopyPlan, copyPlanAnnotation } from "../../contract/copy-plan.ts";
import { type CopyReport, serializeCopyReports } from "../../contract/copy-report.ts";
import { copyReportsAnnotation } from "../../contract/volume-names.ts";
import { computeCopiedCondition } from "./condition.ts";
import { gatherCopyFacts } from "./gather-facts.ts";
import { planCopies } from "./plan.ts";

type Texts = Readonly<Record<string, string>>;

interface Board {
  readonly report?: CopyReport;
  /** Of the second claim. */
  readonly logs?: CopyReport;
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
  readonly siblingAnnotations?: Texts;
  readonly label?: string;
  readonly isClassMissing?: boolean;
  /** The volume is being deleted, with this policy. */
  readonly deleted?: "Retain" | "Delete";
  /** An earlier board of the volume has put its data aside. */
  readonly asideOn?: string;
  /** How long the plan's round has lasted. */
  readonly roundMs?: number;
}

const withCopy = (copy: Partial<NonNullable<CopyReport["copy"]>> = {}): Board => ({
  report: { isKept: true, copy: { epoch: 1, ...copy } },
});

function nodeOf([name, { report, logs, awayMs, disk = "30Gi", labels = {}, annotations, spec }]: [
  string,
  Board,
]): Node {
  const reports = serializeCopyReports(
    new Map([
      ["pv-data", report ?? {}],
      ["pv-logs", logs ?? {}],
    ]),
  );
  return makeNode(name, {
    metadata: { labels, annotations: { [copyReportsAnnotation]: reports, ...annotations } },
    ...(spec && { spec }),
    status: {
      capacity: { "ephemeral-storage": disk },
      allocatable: { "ephemeral-storage": disk },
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

function decide({
  boards,
  plan,
  annotations,
  pod,
  sibling,
  siblingAnnotations,
  label,
  isClassMissing,
  deleted,
  asideOn,
  roundMs = 0,
}: Scene) {
  const own = objectsOf("data", plan, annotations, label);
  const all = [own, ...(sibling ? [objectsOf("logs", sibling, siblingAnnotations)] : [])];
  const volumes = all.map(({ claim: { metadata } }) => ({
    name: metadata.name,
    persistentVolumeClaim: { claimName: metadata.name },
  }));
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "app", uid: "u", controller: true };
  const user = makePod("app", { metadata: { ownerReferences: [owner] }, spec: { nodeName: "a", volumes, ...pod } });
  const released = deleted && {
    claim: undefined,
    volume: makeVolume("pv-data", {
      metadata: { ...own.volume.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" },
      spec: { ...own.volume.spec, persistentVolumeReclaimPolicy: deleted },
      status: { phase: "Released" },
    }),
  };
  const asides = asideOn === undefined ? [] : [objectsOf(`data-aside-${asideOn}-2`, undefined, {}, asideOn)];
  const storageClass = makeStorageClass("local-copied", { metadata: { name: "local-copied", annotations: oneCopy } });
  const facts = gatherCopyFacts(
    { ...own, ...released, pods: [user] },
    {
      nodes: Object.entries(boards).map(nodeOf),
      volumes: [...all, ...asides].map(({ volume }) => volume),
      classes: isClassMissing ? [] : [storageClass],
      awayMs: new Map(
        Object.entries(boards).flatMap(([name, { awayMs }]) => (awayMs ? [[name, awayMs] as const] : [])),
      ),
      ties: findClaimTies([user]),
      roundMs: () => roundMs,
      standby: () => undefined,
      claim: (_, name) => all.find(({ claim }) => claim.metadata.name === name)?.claim,
    },
  );
  const next = planCopies(facts)?.plan;
  return { ...next, condition: next && computeCopiedCondition(facts, next, { namespace: "default", name: "data" }) };
}

const oneCopy = { "bramble.io/copies": "1" };

describe("a new copy goes to c and not to b", () => {
  it.each<[string, Partial<Scene> & { b?: Board; c?: Board }]>([
    ["with less space", { b: { disk: "8Gi" } }],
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
  const verified = ["replacement"];
  const lost = { ...withCopy(), awayMs: 300_000 };
  it.each<[string, Scene["boards"], string[], string[]]>([
    ["stays, although c has more space", { b: withCopy(), c: { disk: "1Ti" } }, ["b"], []],
    ["stays while b reboots", { b: { ...withCopy(), awayMs: 299_000 }, c: {} }, ["b"], []],
    ["stays until its replacement is complete", { b: lost, c: {} }, ["b", "c"], []],
    ["stays until that is verified", { b: lost, c: withCopy() }, ["b", "c"], []],
    ["goes then", { b: lost, c: withCopy({ verified }) }, ["c"], ["b"]],
    ["does not go for a damaged one", { b: lost, c: withCopy({ verified, damage: "x" }) }, ["b", "c"], []],
    ["does not go for an empty one", { b: lost, c: withCopy({ verified, isEmpty: true }) }, ["b", "c"], []],
    ["does not go while the source is away", { a: { awayMs: 1 }, b: lost, c: withCopy({ verified }) }, ["b", "c"], []],
    [
      "does not go if it is newer than the fleet's state",
      { b: { ...lost, ...withCopy({ epoch: 2 }) }, c: withCopy({ verified }) },
      ["b", "c"],
      [],
    ],
    ["stays after one failure", { a: full, b: withCopy(), c: {} }, ["b"], []],
    ["is replaced when it fails until it is stale", { a: full, b: withCopy({ isStale: true }), c: {} }, ["b", "c"], []],
  ])("%s", (_, boards, keepers, dropped) => {
    expect(decide({ boards: { a: {}, ...boards }, plan: { keepers: ["b"] } })).toMatchObject({ keepers, dropped });
  });
});

describe("the last copy", () => {
  const unchanged = { keepers: ["b"], dropped: [], wasCopied: true };
  const withSource = (report: CopyReport) => ({ boards: { a: { report }, b: withCopy() }, plan: { keepers: ["b"] } });
  const none = { "bramble.io/copies": "0" };

  it("stays with the plan's settings while the StorageClass is missing", () => {
    const asked = { copies: 2, boards: ["b", "c"], promoteAfterMs: 60_000 };
    const scene = { boards: { a: {}, b: withCopy(), c: {} }, isClassMissing: true };
    expect(decide({ ...scene, plan: { keepers: ["b"], intervalMs: 20_000 } })).toMatchObject({
      ...unchanged,
      intervalMs: 20_000,
    });
    expect(decide({ ...scene, plan: { keepers: ["b"], asked } })).toMatchObject({ keepers: ["b", "c"], asked });
  });

  it("stays while the source lacks the data, also if the claim asks for no copies", () => {
    expect(decide({ ...withSource({ isMissing: true }), annotations: none })).toMatchObject(unchanged);
  });

  it("goes only when the source has looked at its directory since", () => {
    expect(decide({ ...withSource({}), annotations: none })).toMatchObject(unchanged);
    expect(decide({ ...withSource({ hasData: true }), annotations: none }).dropped).toEqual(["b"]);
  });

  it("stays, and so does a former directory, when a retained volume is deleted", () => {
    const former = [{ board: "c", epoch: 1, fate: "aside" as const }];
    const scene = { boards: { a: {}, b: withCopy(), c: { awayMs: 1 } }, plan: { keepers: ["b"], former } };
    expect(decide({ ...scene, deleted: "Retain" })).toMatchObject({ keepers: [], dropped: [], former: [] });
    expect(decide({ ...scene, deleted: "Delete" })).toMatchObject({ keepers: [], dropped: ["b"], former });
    expect(decide({ boards: { a: {}, b: { disk: "1Ti" }, c: withCopy() } }).keepers, "created again").toEqual(["c"]);
  });

  it("stays while its disk is missing, until another one is complete", () => {
    const b = { report: { isKept: true, isOutOfReach: true, problem: "/mnt/ssd does not exist" } };
    const plan = { keepers: ["b"] };
    expect(decide({ boards: { a: {}, b, c: {} }, plan })).toMatchObject({ keepers: ["b", "c"], dropped: [] });
    expect(decide({ boards: { a: {}, b, c: withCopy({ verified: ["replacement"] }) }, plan }).dropped).toEqual(["b"]);
  });
});

it("a report that cannot be read stops the plan of its own volume only", () => {
  const withEntry = (name: string) => {
    const entries = [
      ["pv-data", withCopy().report],
      [name, { copy: "later" }],
    ].slice(name === "pv-data" ? 1 : 0);
    const b = { annotations: { [copyReportsAnnotation]: JSON.stringify(entries) } };
    return decide({ boards: { a: {}, b, c: {} }, plan: { keepers: ["b"] } });
  };
  expect(withEntry("pv-other").condition?.reason).toBe("Copied");
  expect(withEntry("pv-data").source).toBeUndefined();
});

it("a claim without board and copy names the data that was put aside, and how to go on with it", () => {
  const scene = { boards: { a: { awayMs: 1 }, b: {} }, plan: { keepers: ["b"] } };
  expect(decide({ ...scene, asideOn: "b" }).condition?.message).toMatch(
    /volume save data-aside-b-2 data.tar -n default && bramble volume restore data data.tar -n default --to b --force/,
  );
  const boards = { a: { report: { isMissing: true } }, b: {} };
  expect(decide({ ...scene, boards }).condition?.message).toMatch(/backup restore claim data.*volume start-empty data/);
});

describe("after the loss of its board, a claim with promote-after", () => {
  const annotations = { "bramble.io/promote-after": "1m" };
  const scene = { boards: { a: { awayMs: 60_000 }, b: withCopy() }, plan: { keepers: ["b"] }, annotations };

  it("waits for so long, and then stops its keepers", () => {
    expect(decide({ ...scene, boards: { ...scene.boards, a: { awayMs: 59_000 } } }).stage).toBeUndefined();
    expect(decide(scene)).toMatchObject({ source: "a", stage: "choosing", round: 1 });
  });

  it("takes the youngest copy, whatever the clocks have shown", () => {
    const b = withCopy({ round: 1, ageMs: 90_000, time: 9 });
    const c = withCopy({ round: 1, ageMs: 70_000, time: 1 });
    const plan = { keepers: ["b", "c"], stage: "choosing", round: 1 } as const;
    const boards = { ...scene.boards, b, c };
    expect(decide({ ...scene, plan, boards })).toMatchObject({ source: "c", epoch: 2, takeover: { from: "a" } });
    expect(decide({ ...scene, plan, boards: { ...boards, c: withCopy() } }).source, "c has not answered").toBe("a");
  });

  it.each<[string, Partial<Scene>]>([
    ["the copy was stale already", { plan: { keepers: ["b"], behind: ["b"] } }],
    ["a is cordoned", { boards: { a: { awayMs: 60_000, spec: { unschedulable: true } }, b: withCopy() } }],
    ["its pods would not start", { pod: { nodeSelector: { usb: "yes" } } }],
    ["another claim of its pods would not follow", { sibling: { keepers: ["b"] } }],
    ["the claim is held", { annotations: { ...annotations, "bramble.io/copying": "restoring" } }],
  ])("leaves it to a person if %s", (why, change) => {
    const { stage, condition } = decide({ ...scene, ...change });
    expect(stage).not.toBe("choosing");
    expect(condition?.message).toMatch(
      new RegExp(`^a is offline; b has a copy; .* because ${why}.*promote data -n default$`),
    );
  });
});

describe("two claims of one pod", () => {
  const annotations = { "bramble.io/promote-after": "1m" };
  const reportOfCopy = (...sameMoment: string[]) => ({ isKept: true, copy: { epoch: 1 }, sameMoment });
  const a = { report: {}, logs: {} };
  const together = { report: reportOfCopy("pv-logs"), logs: reportOfCopy("pv-data") };
  const apart = { report: reportOfCopy(), logs: reportOfCopy() };
  const scene = { plan: { keepers: ["b"] }, sibling: { keepers: ["b"] }, annotations, siblingAnnotations: annotations };

  it("are copied at the shorter interval, and together once the keeper has a first copy", () => {
    const siblingAnnotations = { "bramble.io/copy-interval": "30s" };
    const first = decide({ ...scene, siblingAnnotations, boards: { a, b: {} } });
    expect(first).toMatchObject({ intervalMs: 30_000, group: { claims: ["logs"], keepers: [] } });
    const second = decide({ ...scene, boards: { a, b: apart } });
    expect(second).toMatchObject({ group: { keepers: ["b"] }, condition: { reason: "Copying" } });
    expect(decide({ ...scene, boards: { a, b: together } }).condition?.reason).toBe("Copied");
  });

  it("come to the same keeper, which both may use", () => {
    const boards = { a, b: { report: reportOfCopy() }, c: { logs: reportOfCopy() } };
    const split = { boards, plan: { keepers: ["b"] }, sibling: { keepers: ["c"] } };
    expect(decide(split).keepers, "the first claim keeps its board").toEqual(["b"]);
    expect(decide({ ...split, siblingAnnotations: { "bramble.io/copy-boards": "c" } }).keepers).toEqual(["b", "c"]);
  });

  it("are promoted by themselves only if their copies show one moment", () => {
    const lost = { ...a, awayMs: 60_000 };
    expect(decide({ ...scene, boards: { a: lost, b: together } }).stage).toBe("choosing");
    const { stage, condition } = decide({ ...scene, boards: { a: lost, b: apart } });
    expect([stage, condition?.message]).toEqual([undefined, expect.stringContaining("are from different moments")]);
  });

  it.each([undefined, 1])("go back together after a failed takeover (old board away for %s ms)", (awayMs) => {
    const stuck = {
      boards: { a, b: { ...(awayMs && { awayMs }) } },
      plan: { epoch: 2, takeover: { from: "b", along: ["logs"], epochs: { logs: 1 } } },
    };
    const former = [{ board: "a", epoch: 1, fate: "aside" as const }];
    expect(decide({ ...stuck, sibling: { source: "b", epoch: 3 } }).source).toBe("b");
    expect(decide({ ...stuck, sibling: { source: "b", former } }).source, "yet to follow").toBe("a");
  });

  describe("whose takeover hangs", () => {
    const plan = { keepers: ["c"], takeover: { from: "b", along: ["logs"], epochs: { logs: 0 } } };
    const hanging = (takeover: CopyPlan["takeover"], source: Board) =>
      decide({
        ...scene,
        boards: { a: source, b: {}, c: together },
        plan,
        sibling: { keepers: ["c"], takeover },
        roundMs: 60_000,
      });
    const whole = { from: "b", along: ["data"] };
    const lostOnOldBoard = { along: ["data"] };

    it("go back only if the old board has the data of both", () => {
      expect(hanging(whole, a).source).toBe("b");
      expect(hanging(lostOnOldBoard, a).source).toBe("a");
    });

    it.each<[Board, Board, RegExp]>([
      [{ awayMs: 1 }, {}, /: bramble backup restore claim logs -n \w+ --to b --only --force$/],
      [{ awayMs: 1 }, { logs: together.logs }, /: bramble volume promote logs -n \w+ --to b$/],
      [{ report: { problem: "EROFS" } }, {}, /: bramble volume save logs .* && bramble volume restore logs .* --to b$/],
    ])("name the board with the data, and the way there (%j, %j)", (source, old, command) => {
      const sibling = { keepers: ["b"], takeover: lostOnOldBoard };
      const { condition } = decide({ boards: { a: source, b: old }, plan, sibling });
      expect(condition?.message).toContain("; b still has this claim's data, ");
      expect(condition?.message).toMatch(command);
    });

    it.each([
      [{}, "aside"],
      [{ took: 1 }, "remove"],
    ])("lose their old directory only once both have moved (the other: %j)", (logs, fate) => {
      const { takeover, former } = decide({
        boards: { a: { report: { took: 1 }, logs }, b: { logs: { isMissing: true } } },
        plan: { ...plan, former: [{ board: "b", epoch: 1, fate: "remove" }] },
        sibling: { takeover: whole },
        roundMs: 60_000,
      });
      expect([takeover, former]).toEqual([undefined, [{ board: "b", epoch: 1, fate }]]);
    });

    it("do not end one takeover alone on a board that has gone offline", () => {
      const { takeover } = decide({
        boards: { a: { report: { took: 1 }, logs: {}, awayMs: 1 }, b: { logs: { isMissing: true } } },
        plan,
        sibling: { takeover: whole },
        roundMs: 60_000,
      });
      expect(takeover).toEqual(plan.takeover);
    });

    it("advise no restore while they are about to go back", () => {
      const { condition } = decide({
        boards: { a: { awayMs: 1 }, b: {} },
        plan,
        sibling: { takeover: whole },
        asideOn: "b",
      });
      expect(condition?.message).toMatch(/^a is offline; b still has .* returns there within a minute$/);
    });

    it("are promoted again if the new board is lost and they cannot go back", () => {
      expect(hanging(lostOnOldBoard, { ...a, awayMs: 60_000 }).stage).toBe("choosing");
      expect(hanging(undefined, { ...a, awayMs: 60_000 }).stage).toBe("choosing");
    });
  });

  it("name the one that has no copies", () => {
    const alone = { ...scene, boards: { a, b: apart }, siblingAnnotations: { "bramble.io/copies": "0" } };
    const message = expect.stringContaining("its pods also need logs, without copies");
    expect(decide(alone).condition).toMatchObject({ status: "False", reason: "Apart", message });
    expect(decide({ ...alone, annotations: {} }).condition).toMatchObject({ status: "True", message });
  });
});

it("after a standby's outdated promotion, every copy that may be of its data counts as behind", () => {
  const boards = {
    a: {},
    standby: { report: { promoted: { epoch: 2, pod: "gone" } } },
    "of-source": withCopy(),
    "of-standby": withCopy({ epoch: 2 }),
    offline: { ...withCopy(), awayMs: 1 },
    silent: {},
  };
  const plan = { keepers: ["of-source", "of-standby", "offline", "silent"] };
  const { behind } = decide({ boards, plan, annotations: { "bramble.io/copies": "4" } });
  expect(behind).toEqual(["of-standby", "offline", "silent"]);
});

it("after a restore on another board, the lost one puts its data aside when it returns", () => {
  const scene = { boards: { a: { awayMs: 1 }, b: withCopy(), c: {} }, plan: { keepers: ["b"] }, label: "c" };
  expect(decide(scene)).toMatchObject({ source: "c", epoch: 2, former: [{ board: "a", epoch: 2, fate: "aside" }] });
});

it("the condition bounds the age of a current copy, and dates a stale one", () => {
  const messageFor = (b: Board) => decide({ boards: { a: {}, b }, plan: { keepers: ["b"] } }).condition?.message;
  expect(messageFor(withCopy())).toBe("the copy on b is renewed every 5m, and less than 11m old");
  expect(messageFor(withCopy({ isStale: true, time: 0 }))).toBe("the copy on b is from 1970-01-01T00:00:00Z");
});
