import { expect, it } from "vitest";
import { podResource } from "#api/kinds/pod.ts";
import { silentLogger } from "#lib/logger.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { letPodsStart, mayPodsGoFirst } from "./let-pods-start.ts";

function startWaiting(isAlone: boolean) {
  const clock = new VirtualClock();
  const started = Promise.withResolvers<void>();
  const stopping = new AbortController();
  const pods = { whenPodsStarted: () => started.promise };
  const waited = letPodsStart(pods, { clock, log: silentLogger, isAlone }, stopping.signal);
  return { clock, started, stopping, waited };
}

it("waits until the pods have started", async () => {
  const { clock, started, waited } = startWaiting(false);
  await passTime(clock, 2_000);
  started.resolve();
  expect(await waited).toBe(2_000);
});

it.each([
  { isAlone: false, limitMs: 5_000 },
  { isAlone: true, limitMs: 20_000 },
])("gives up after $limitMs ms", async ({ isAlone, limitMs }) => {
  const { clock, waited } = startWaiting(isAlone);
  await passTime(clock, 30_000, 500);
  expect(await waited).toBe(limitMs);
});

it("does not delay a stop", async () => {
  const { stopping, waited } = startWaiting(true);
  stopping.abort();
  expect(await waited).toBe(0);
});

const volumes = [{ name: "access", projected: { sources: [{ serviceAccountToken: { path: "token" } }] } }];
const web = podObject("web", { serviceAccountName: "default", volumes });
const operator = podObject("operator", { serviceAccountName: "operator", volumes });

it.each([
  ["no pod", false, []],
  ["a pod of the default account", true, [web]],
  ["a pod with its own account, but no token", true, [podObject("quiet", { serviceAccountName: "quiet" })]],
  ["a client of the API", false, [web, operator]],
  ["a finished client of the API", true, [web, { ...operator, status: { phase: "Succeeded" } }]],
])("with %s, the pods go first: %s", (_, expected, objects) => {
  const pods = new Map(objects.map((object) => [object.metadata.uid, podResource.schema.parse(object)]));
  expect(mayPodsGoFirst({ pods, mirrorPods: [] })).toBe(expected);
});
