import { describe, expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { restartingAnnotation } from "#api/rules/changed-values.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { makeDaemonSet, makeNode, makePod, readyConditions } from "#test/support/client/objects.ts";
import { digestAnnotation, planValuesRestart, type ValuesSnapshot } from "./plan.ts";
import { restartRules } from "./restart-rules.ts";

const set = makeDaemonSet("sensor", {
  metadata: { annotations: { "bramble.io/restart-on-change": "true" } },
  spec: { updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 2 } } },
  status: { observedGeneration: 1 },
});

/** Each pod is described by words; the first is on b1. */
function plan(descriptions: readonly string[], rest: Partial<ValuesSnapshot> = {}) {
  const has = (place: number, word: string) => descriptions[place]?.split(" ").includes(word) === true;
  const nodes = descriptions.map((_, place) =>
    makeNode(`b${place + 1}`, has(place, "away") ? { status: { conditions: [] } } : {}),
  );
  const pods = descriptions.flatMap((_, place) => {
    if (has(place, "missing")) return [];
    const name = `b${place + 1}`;
    const annotations = {
      ...(!has(place, "unseen") && { [digestAnnotation]: has(place, "old") ? "old" : "new" }),
      ...(has(place, "restarting") && { [restartingAnnotation]: "true" }),
    };
    const labels = { "controller-revision-hash": has(place, "template") ? "older" : templateHash(set) };
    const ending = has(place, "ending") && { deletionTimestamp: "2026-01-01T00:00:00Z" };
    const conditions = readyConditions.slice(0, has(place, "broken") ? 0 : has(place, "returned") ? 1 : 2);
    return makePod(name, {
      metadata: { uid: name, labels, annotations, ...ending },
      spec: { nodeName: name },
      status: { conditions },
    });
  });
  return planValuesRestart({
    rules: restartRules(set, pods, nodes),
    pods,
    released: [],
    valuesOf: () => ({ digest: "new" }),
    digestAtStart: () => "new",
    isAway: (board) => has(Number(board.slice(1)) - 1, "away"),
    delayed: new Map(),
    nowMs: 0,
    ...rest,
  });
}

const names = (pods: readonly Pod[]) => pods.map(({ metadata }) => metadata.name).join(" ");

describe("planValuesRestart", () => {
  it.each([
    ["as many as maxUnavailable allows", ["old", "new", "old", "old"], "b1 b3"],
    ["fewer if other pods are unavailable", ["new broken", "old", "old"], "b2"],
    ["broken pods at no cost", ["old broken", "old broken", "old broken", "old"], "b1 b2 b3"],
    ["no pod whose board has only just returned", ["old returned", "old returned", "old returned"], ""],
    ["past boards that were away before", ["old away", "new away ending", "old", "old"], "b3 b4"],
    ["none while a restarted pod ends", ["old restarting ending", "old", "old"], ""],
    ["none between the old pod and the new one", ["missing", "old", "old"], ""],
    ["none while a restarted pod is unavailable", ["new restarting broken", "old", "old broken"], ""],
    ["none after a board vanished during its restart", ["new restarting away", "old", "old"], ""],
    ["a restarted pod that fails, if its values change again", ["old restarting broken", "old"], "b1"],
    [
      "only broken pods of the new template while that is rolled out",
      ["old template broken", "old broken", "old"],
      "b2",
    ],
  ])("restarts %s", (_, pods, expected) => {
    const { restart, waitsFor } = plan(pods);
    expect(names(restart)).toBe(expected);
    expect(waitsFor === undefined).toBe(expected !== "");
  });

  it("passes over delayed pods, and names the reason when only those are left", () => {
    const delayed = new Map([["b1", "it is outside the hours"]]);
    expect(names(plan(["old", "old", "old"], { delayed }).restart)).toBe("b2 b3");
    expect(plan(["old broken", "new"], { delayed })).toMatchObject({
      restart: [],
      waitsFor: "it is outside the hours",
    });
  });

  it("notes the values that a pod had when it was bound, not later ones", () => {
    const { mark, restart } = plan(["unseen broken", "old"], { digestAtStart: () => "earlier" });
    expect(mark).toMatchObject([{ digest: "earlier", isRestarting: true }]);
    expect(restart).toEqual([]);
  });
});
