import { describe, expect, it } from "vitest";
import { type Node, nodeSchema } from "#api/kinds/node.ts";
import { persistentVolumeSchema } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimSchema } from "#api/kinds/persistent-volume-claim.ts";
import { podSchema } from "#api/kinds/pod.ts";
import type { StandbySpec } from "../../contract/standby.ts";
import { standbyReport } from "../../contract/standby-report.ts";
import { type ChoiceFacts, chooseStandby, type Problem } from "./choose-standby.ts";
import { planStandby } from "./plan.ts";

const stick = "devices.bramble.io/stick";
const pod = podSchema.parse({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "web", namespace: "shop", uid: "u" },
  spec: {
    nodeName: "a",
    containers: [{ name: "main", image: "v1", resources: { requests: { memory: "600Mi", [stick]: "1" } } }],
  },
});

interface Board {
  readonly isOffline?: boolean;
  readonly has?: object;
  /** The epoch and the holder that it reports. */
  readonly report?: readonly [number, string];
  readonly problem?: Problem;
}

function buildNodes(boards: Readonly<Record<string, Board>>): readonly Node[] {
  return Object.entries(boards).map(([name, { isOffline, has, report, problem }]) => {
    const annotations = report && standbyReport.entry([{ podUid: "u", epoch: report[0], holder: report[1], problem }]);
    const status = {
      allocatable: { cpu: "4", memory: "1Gi", pods: "110", [stick]: "1", ...has },
      conditions: [{ type: "Ready", status: isOffline ? "Unknown" : "True" }],
    };
    return nodeSchema.parse({ apiVersion: "v1", kind: "Node", metadata: { name, annotations }, status });
  });
}

function choose(site: readonly Node[], current?: string, more: Partial<ChoiceFacts> = {}) {
  const placement = { pod, volumes: [], namespaceLabels: () => undefined };
  return chooseStandby(
    { placement, claims: [], classes: [], isPinned: false, site, podsOn: () => [], ...more },
    current,
  );
}

function plan(boards: Readonly<Record<string, Board>>, more: Partial<StandbySpec> = {}, isWanted = true) {
  const site = buildNodes(boards);
  const roles = { holder: "a", standby: "b", deciders: Object.keys(boards), followers: [] };
  return planStandby({
    pod,
    isWanted,
    order: { spec: { podUid: "u", epoch: 10, ...roles, ...more }, status: {} },
    site,
    findNode: (name) => site.find(({ metadata }) => metadata.name === name),
    choose: (current) => choose(site, current),
    nowMs: 0,
  });
}

const calm: Board = { report: [10, "a"] };
const taken: Board = { report: [10, "b"] };
const away: Board = { report: [9, "a"], isOffline: true };

describe("choosing a standby", () => {
  it.each<[string, Record<string, Board>, string]>([
    ["no memory", { a: {}, b: { has: { memory: "500Mi" } } }, "1 Insufficient memory"],
    ["no device", { a: {}, b: { has: { [stick]: "0" } } }, `1 Insufficient ${stick}`],
    ["an offline neighbour", { a: {}, b: away }, "are offline: b"],
  ])("explains %s", (_, boards, words) => {
    expect(choose(buildNodes(boards))).toMatchObject({ message: expect.stringContaining(words) });
  });

  it.each<[Record<string, string>, string]>([
    [{}, "ClaimNotCopied"],
    [{ "bramble.io/copies": "1", "bramble.io/promote-after": "2m", "bramble.io/copy-boards": "c" }, "CopyNotAllowed"],
  ])("refuses a claim with the annotations %j as %s", (annotations, reason) => {
    const metadata = { name: "data", namespace: "shop", annotations };
    const claim = persistentVolumeClaimSchema.parse({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata,
      spec: {},
    });
    const volume = persistentVolumeSchema.parse({ apiVersion: "v1", kind: "PersistentVolume", metadata, spec: {} });
    const claims = [{ claim, volume, isEphemeral: false }];
    expect(choose(buildNodes({ a: {}, b: {} }), undefined, { claims })).toMatchObject({ reason });
  });

  it("keeps the current standby although another board has more memory", () => {
    const site = buildNodes({ a: {}, b: {}, c: { has: { memory: "8Gi" } } });
    expect(choose(site)).toEqual({ board: "c" });
    expect(choose(site, "b")).toEqual({ board: "b" });
  });

  it("gives a large site seven deciders that are online", () => {
    const boards = { a: {}, b: away, c: {}, d: {}, e: {}, f: {}, g: {}, h: {}, i: {} };
    expect(plan(boards, { standby: undefined, deciders: [] }).step).toMatchObject({
      spec: { epoch: 11, standby: "c", deciders: [..."acdefgh"], followers: ["b", "i"] },
    });
  });
});

it.each<[string, Record<string, Board>, number | undefined]>([
  ["the standby of two", { a: calm, b: taken }, 0],
  ["a majority", { a: calm, b: taken, c: taken }, 0],
  ["the holder", { a: taken, b: away, c: away }, 0],
  ["the standby alone, while the holder is lost", { a: away, b: taken, c: away }, 60_000],
  ["the standby alone", { a: calm, b: taken, c: calm }, undefined],
  ["half of four", { a: calm, b: taken, c: taken, d: calm }, undefined],
  ["boards that report on the time when the standby was the holder", { a: calm, b: { report: [9, "b"] } }, undefined],
  ["a board that reports a future epoch", { a: calm, b: { report: [11, "b"] } }, undefined],
])("a takeover reported by %s", (_, boards, expectedMs) => {
  const { step, delayMs = 0 } = plan(boards);
  expect(step?.type === "adopt" ? delayMs : undefined).toBe(expectedMs);
});

it.each<[string, Record<string, Board>, string | undefined]>([
  ["the standby confirms", { a: calm, b: calm, c: away }, "delete"],
  ["both others confirm", { a: calm, b: away, c: calm }, "delete"],
  ["only the holder confirms", { a: calm, b: away, c: away }, undefined],
  ["the holder of two confirms", { a: calm, b: away }, undefined],
  ["the standby has taken over before the withdrawal", { a: calm, b: { report: [9, "b"] } }, "adopt"],
  // An offline holder still has the old order, and needs its neighbours to have one too.
  ["the standby confirms while the holder is offline", { a: away, b: calm, c: calm }, "order"],
])("a withdrawn order that is no longer wanted, if %s", (_, boards, type) => {
  expect(plan(boards, { withdrawn: true }, false).step?.type).toBe(type);
});

it("shows a standby's own problem, or else why no board could be the standby", () => {
  const problem = { reason: "CopyMissing", message: "there is no copy of logs" };
  expect(plan({ a: calm, b: { ...calm, problem } }).status).toEqual({
    ready: false,
    ...problem,
    message: `on b: ${problem.message}`,
  });
  expect(plan({ a: calm, b: { ...calm, problem, has: { memory: "500Mi" } } }).status.reason).toBe("NoBoardFits");
});

it("does not advise to remove a standby that has been removed", () => {
  expect(plan({ a: calm, c: calm }, { deciders: ["a", "b", "c"] }).status.message).toContain("b has left the fleet");
});

it("withdraws nothing while the site is away", () => {
  expect(plan({ a: away, b: away, c: away })).toEqual({ status: expect.objectContaining({ reason: "HolderOffline" }) });
});
