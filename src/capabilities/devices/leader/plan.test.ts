import { expect, it } from "vitest";
import { nodeSchema } from "#api/kinds/node.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { healthAnnotation, healthText } from "#api/rules/board-health.ts";
import { deviceResource } from "../contract/device.ts";
import { notOfferedMessage, unusableReason } from "../contract/device-access.ts";
import { planDeviceStatus, planPodMoves } from "./plan.ts";

const amounts = { "devices.bramble.io/zigbee": "1" };
const now = "2026-01-01T00:00:00Z";

const device = (usb: object = { serial: "A" }) =>
  deviceResource.schema.parse({
    apiVersion: "bramble.io/v1",
    kind: "Device",
    metadata: { name: "zigbee" },
    spec: { usb: { vendor: "10c4", product: "ea60", ...usb } },
  });

/** A board is its name and words: `a has`, `b away has`, `c cordoned`. */
const board = (words: string, annotations: object = {}) =>
  nodeSchema.parse({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: words[0], annotations },
    spec: { unschedulable: words.includes("cordoned") },
    status: {
      allocatable: { pods: "110", ...(words.includes("has") && amounts) },
      conditions: [{ type: "Ready", status: words.includes("away") ? "Unknown" : "True" }],
    },
  });

const pod = (name: string, spec: object = {}) =>
  podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default" },
    spec: { nodeName: "a", containers: [{ name: "main", image: "app", resources: { requests: amounts } }], ...spec },
  });

function moves(boards: readonly string[], pods = [pod("web")], named = device()): readonly string[] {
  return planPodMoves(named, {
    nodes: boards.map((words) => board(words)),
    pods,
    podsOn: (node) => pods.filter(({ spec }) => spec.nodeName === node),
    isReplacedFreely: ({ metadata }) => metadata.name !== "bare",
  }).map(({ pod, to }) => `${pod.metadata.name} to ${to}`);
}

it("moves a pod only if its device is on another board that can take it", () => {
  expect(moves(["a", "b has"])).toEqual(["web to b"]);
  for (const boards of [
    ["a has", "b has"],
    ["a", "b"],
    ["a", "b has cordoned"],
    ["a", "b away has"],
  ])
    expect(moves(boards)).toEqual([]);
  expect(moves(["a", "b has"], [pod("web"), pod("second")])).toEqual(["web to b"]);
  expect(moves(["a", "b has"], [pod("web"), pod("there", { nodeName: "b" })])).toEqual([]);
  expect(moves(["a", "b has"], [pod("web"), pod("waiting", { nodeName: undefined })])).toEqual([]);
});

it("leaves pods that have claims, that select their board, or that nobody would replace", () => {
  const claim = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] };
  for (const staying of [pod("web", claim), pod("web", { nodeSelector: { place: "shed" } }), pod("bare")])
    expect(moves(["a", "b has"], [staying])).toEqual([]);
});

it("takes a pod from a board that is away only if a serial number shows that the device has left", () => {
  expect(moves(["a away has", "b has"])).toEqual(["web to b"]);
  expect(moves(["a away has", "b has"], [pod("web")], device({}))).toEqual([]);
});

it("says where a device is, or why it is nowhere", () => {
  const said = (...nodes: ReturnType<typeof board>[]) =>
    planDeviceStatus(device(), nodes, now).conditions?.[0]?.message;
  expect(said(board("a"), board("b has"))).toBe("plugged into b");
  expect(said(board("a"))).toBe('no board has USB 10c4:ea60, serial number "A"');
  expect(said(board("a away has"))).toBe("last seen on a, which is not ready");
  const message = `${notOfferedMessage("zigbee")}: 2 devices match it`;
  const row = {
    part: "devices",
    reason: unusableReason,
    message,
    remedy: "",
    condition: "Degraded",
    since: now,
  } as const;
  const saidWith = (subjects: string[]) => said(board("a", { [healthAnnotation]: healthText([{ ...row, subjects }]) }));
  expect(saidWith(["zigbee"])).toBe("on a, the Device zigbee is not offered: 2 devices match it");
  expect(saidWith(["other"])).toContain("no board has");
});
