import { describe, expect, it } from "vitest";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { finishedPodsBeyondLimit, isOnDeadBoard, mayGoUnconfirmed } from "./plan.ts";

describe("isBeyondReach", () => {
  const taints = [{ key: "node.kubernetes.io/out-of-service", effect: "NoExecute" }];
  const makeBoard = (ready: string, spec = {}) =>
    makeNode("b1", { spec, status: { conditions: [{ type: "Ready", status: ready }] } });
  const running = makePod("web", { spec: { nodeName: "b1" } });
  const leaving = makePod("web", { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" }, spec: { nodeName: "b1" } });

  it.each([
    ["a pod without a board", makePod("web"), undefined, false],
    ["one whose board was deleted", running, undefined, true],
    ["one on a board that is there", running, makeBoard("True"), false],
    ["one that is to go from a board that is lost", leaving, makeBoard("Unknown"), false],
    ["… and that a person has given up", leaving, makeBoard("Unknown", { taints }), true],
    ["one that is not to go from there", running, makeBoard("Unknown", { taints }), false],
    ["one on a board that is back in spite of it", leaving, makeBoard("True", { taints }), false],
  ])("%s", (_, pod, node, expected) => {
    expect(isOnDeadBoard(pod, node)).toBe(expected);
  });
});

describe("a writer on an offline board, in a namespace that is ending", () => {
  const containers = [{ name: "db", image: "db", volumeMounts: [{ name: "data", mountPath: "/data" }] }];
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const writer = makePod("db", { spec: { nodeName: "b1", containers, volumes } });
  const claimRef = { namespace: "default", name: "data", uid: "1" };
  const makeClaim = (spec: object) => ({ metadata: claimRef, spec }) as PersistentVolumeClaim;
  const makeVolume = (source: object) =>
    ({ metadata: { name: "v" }, spec: { claimRef, ...source } }) as PersistentVolume;
  const bound = makeClaim({ volumeName: "v" });

  it.each([
    ["goes with a local volume", bound, makeVolume({ local: { path: "/v" } }), true],
    ["goes with a claim that has no volume yet", makeClaim({}), undefined, true],
    ["stays with a server's export", bound, makeVolume({ nfs: { server: "nas", path: "/v" } }), false],
    ["stays if its volume is unknown", bound, undefined, false],
    ["stays if its claim is unknown", undefined, undefined, false],
  ])("%s", (_, claim, volume, expected) => {
    const facts = { isNamespaceEnding: true, hasStatefulSet: false, claim: () => claim, volume: () => volume };
    expect(mayGoUnconfirmed(writer, facts)).toBe(expected);
  });
});

describe("surplusOfFinished", () => {
  it("removes the oldest beyond what is kept", () => {
    const pods = ["2026-01-03", "2026-01-01", "2026-01-02"].map((day) =>
      makePod(day, { metadata: { creationTimestamp: `${day}T00:00:00Z` }, status: { phase: "Failed" } }),
    );
    const surplus = (keptMax: number) => finishedPodsBeyondLimit(pods, keptMax).map(({ metadata }) => metadata.name);
    expect(surplus(3)).toEqual([]);
    expect(surplus(1)).toEqual(["2026-01-01", "2026-01-02"]);
  });
});
