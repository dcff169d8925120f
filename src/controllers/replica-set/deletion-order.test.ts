import { describe, expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { makePod } from "#test/support/client/objects.ts";
import { sortForDeletion } from "./deletion-order.ts";

const nowMs = Date.UTC(2026, 0, 1);
const ago = (seconds: number) => formatTime(nowMs - seconds * 1000);

interface Traits {
  readonly board?: string;
  readonly phase?: string;
  readonly readySeconds?: number;
  readonly cost?: string;
  readonly restarts?: number;
  readonly ageSeconds?: number;
}

function pod(name: string, traits: Traits): Pod {
  const { board, phase = "Running", readySeconds, cost, restarts = 0, ageSeconds = 3600 } = traits;
  const ready = { type: "Ready", status: "True", lastTransitionTime: ago(readySeconds ?? 0) };
  const annotations = { "controller.kubernetes.io/pod-deletion-cost": cost };
  return makePod(name, {
    metadata: { creationTimestamp: ago(ageSeconds), ...(cost !== undefined && { annotations }) },
    spec: board === undefined ? {} : { nodeName: board },
    status: {
      phase,
      conditions: readySeconds === undefined ? [] : [ready],
      containerStatuses: [{ name: "main", ready: true, restartCount: restarts, image: "", imageID: "" }],
    },
  });
}

const ready = { board: "b1", readySeconds: 3000 };

const cases: readonly { readonly story: string; readonly first: Traits; readonly second: Traits }[] = [
  {
    story: "without a board before with one",
    first: { readySeconds: 3000 },
    second: { board: "b1", phase: "Pending" },
  },
  { story: "pending before running", first: { board: "b1", phase: "Pending" }, second: { board: "b1" } },
  { story: "unknown before running", first: { board: "b1", phase: "Unknown" }, second: { board: "b1" } },
  { story: "not ready before ready", first: { board: "b1", cost: "9" }, second: ready },
  { story: "on a board that is away before ready", first: { ...ready, board: "away", cost: "9" }, second: ready },
  { story: "cheap before dear", first: { ...ready, cost: "-5" }, second: { ...ready, board: "crowded" } },
  { story: "where no cost is read before dear", first: { ...ready, cost: "much" }, second: { ...ready, cost: "1" } },
  {
    story: "on a crowded board before others",
    first: { ...ready, board: "crowded" },
    second: { ...ready, restarts: 9 },
  },
  {
    story: "ready for a short time before long",
    first: { ...ready, readySeconds: 60 },
    second: { ...ready, restarts: 9 },
  },
  { story: "restarted more often before less", first: { ...ready, restarts: 2 }, second: { ...ready, restarts: 1 } },
  { story: "younger before older", first: { ...ready, ageSeconds: 3100 }, second: { ...ready, ageSeconds: 90_000 } },
];

describe("inDeletionOrder", () => {
  const boards = { away: new Set(["away"]), siblings: new Map([["crowded", 5]]) };
  const order = (...pods: Pod[]) => sortForDeletion(pods, boards, nowMs).map(({ metadata }) => metadata.name);

  it.each(cases)("takes pods $story", ({ first, second }) => {
    // By name alone the other one would go first.
    expect(order(pod("a", second), pod("z", first))).toEqual(["z", "a"]);
  });

  it("takes pods of about the same age by their uid, not always the newest", () => {
    const older = pod("a", { ...ready, readySeconds: 3100 });
    const newer = pod("z", { ...ready, readySeconds: 3000 });
    expect(order(newer, older)).toEqual(["a", "z"]);
  });
});
