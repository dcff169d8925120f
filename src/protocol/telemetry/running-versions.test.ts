import { expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { makePod } from "#test/support/client/objects.ts";
import { describeVersions } from "./describe-versions.ts";
import { countVersions } from "./running-versions.ts";

interface Given {
  readonly hash?: string;
  readonly build?: string;
  readonly phase?: Pod["status"]["phase"];
}

function podOn(board: string, tag: string, { hash = `h${tag}`, build, phase = "Running" }: Given = {}): Pod {
  const pod = makePod(`kiosk-${board}`);
  const image = `shop/kiosk:${tag}`;
  const imageID = build === undefined ? "docker://own" : `docker-pullable://shop/kiosk@sha256:${build.repeat(64)}`;
  const containerStatuses = [{ name: "main", image, imageID, ready: true, restartCount: 0, state: {}, lastState: {} }];
  return {
    ...pod,
    metadata: { ...pod.metadata, labels: { "controller-revision-hash": hash } },
    spec: {
      ...pod.spec,
      nodeName: board,
      containers: pod.spec.containers.map((each) => ({ ...each, name: "main", image })),
    },
    status: { ...pod.status, phase, containerStatuses },
  };
}

it.each<[string, Pod[], string]>([
  ["one version", [podOn("b1", "3"), podOn("b2", "3")], "kiosk:3"],
  ["a rollout", [podOn("b3", "3"), podOn("b1", "2"), podOn("b2", "2")], "kiosk:2 on 2, kiosk:3 on 1"],
  ["a version that no board has yet", [podOn("b1", "2")], "kiosk:2 on 1"],
  ["no pods", [], "kiosk:3 on no board"],
  [
    "pods that have not started, or have ended",
    [podOn("b1", "2"), podOn("b1", "3", { phase: "Pending" }), podOn("b2", "1", { phase: "Failed" })],
    "kiosk:2 on 1",
  ],
  ["two pods on one board", [podOn("b1", "2"), podOn("b1", "2")], "kiosk:2 on 1"],
  [
    "offline boards",
    [podOn("away1", "2"), podOn("away2", "3"), podOn("b1", "3")],
    "kiosk:2 on 1 (last known), kiosk:3 on 2 (1 last known)",
  ],
  [
    "other values",
    [podOn("b1", "3", { hash: "old" }), podOn("b2", "3")],
    "kiosk:3 (earlier settings) on 1, kiosk:3 on 1",
  ],
  [
    "two sets of other values",
    [podOn("b1", "3", { hash: "x" }), podOn("b2", "3", { hash: "y" })],
    "kiosk:3 (earlier settings x) on 1, kiosk:3 (earlier settings y) on 1",
  ],
  ["other values on all boards", [podOn("b1", "3", { hash: "old" })], "kiosk:3 (earlier settings) on 1"],
  [
    "other builds",
    [podOn("b1", "3", { hash: "old", build: "a" }), podOn("b2", "3", { build: "b" })],
    "kiosk:3 (build aaaaaaaaaaaa) on 1, kiosk:3 (build bbbbbbbbbbbb) on 1",
  ],
  ["a board that reports no build", [podOn("b1", "3"), podOn("b2", "3", { build: "b" })], "kiosk:3"],
])("counts %s", (_, pods, text) => {
  const images = ["shop/kiosk:3"];
  const versions = countVersions({ pods, images, currentHash: "h3", isOffline: (board) => board.startsWith("away") });
  expect(describeVersions([{ images, versions }])).toBe(text);
});

it("counts the pinned boards of each version, with the age of the oldest pin", () => {
  const pins = new Map([
    ["b1", { version: "h2", since: "2026-03-05T00:00:00Z" }],
    ["b2", { version: "h2", since: "2026-03-01T00:00:00Z" }],
    ["b3", { version: "h3", since: "2026-03-10T00:00:00Z" }],
  ]);
  const pods = [podOn("b1", "2"), podOn("b2", "2"), podOn("b3", "3"), podOn("b4", "3")];
  const versions = countVersions({ pods, images: ["shop/kiosk:3"], currentHash: "h3", pins, isOffline: () => false });
  expect(describeVersions([{ versions }], Date.parse("2026-03-13T00:00:00Z"))).toBe(
    "kiosk:2 on 2 (pinned for 12d), kiosk:3 on 2 (1 pinned for 3d)",
  );
  expect(describeVersions([{ versions }])).toContain("kiosk:2 on 2 (pinned since 2026-03-01)");
});
