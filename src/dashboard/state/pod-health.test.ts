import { expect, it } from "vitest";
import { samplePod } from "#test/support/dashboard/sample-messages.ts";
import type { PodState } from "./fleet-state.ts";
import { describeLink } from "./mesh-link.ts";
import { hasPodProblem, podTone } from "./pod-health.ts";

const pod = (rest: Partial<PodState>): PodState => ({
  ...samplePod(),
  key: "default/web",
  namespace: "default",
  name: "web",
  ...rest,
});
const { node: _, ...unbound } = pod({ phase: "Pending", status: "Pending", ready: 0 });

it("counts a pod that fits no board as troubled, and not one that is about to get one", () => {
  expect(podTone(unbound)).toBe("busy");
  const unfit = { ...unbound, message: "0/3 nodes are available: 3 Insufficient memory." };
  expect(podTone(unfit)).toBe("warning");
  expect(hasPodProblem(unfit)).toBe(true);
  expect(hasPodProblem(unbound)).toBe(false);
});

it.each([
  ["connected", { handshakeAgeSeconds: 100 }, {}],
  ["idle", { handshakeAgeSeconds: 400 }, {}],
  ["idle", {}, {}],
  ["board offline", { handshakeAgeSeconds: 100 }, { isPeerAway: true }],
  ["last known", { handshakeAgeSeconds: 100 }, { isCurrent: false }],
])("a link is %s", (words, peer, rest) => {
  const measured = { node: "pi-2", receivedBytes: 0, sentBytes: 0, ...peer };
  expect(describeLink(measured, { isCurrent: true, isPeerAway: false, ...rest }).words).toBe(words);
});
