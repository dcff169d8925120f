import { afterEach, expect, it, vi } from "vitest";
import { eventResource } from "#api/kinds/event.ts";
import { podResource } from "#api/kinds/pod.ts";
import { ApiClient } from "#client/api-client.ts";
import type { ReportItem } from "#protocol/board-link.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { makePod } from "#test/support/client/objects.ts";
import { applyItem } from "./apply-item.ts";

afterEach(() => vi.restoreAllMocks());

it("lets a board report no events of another board's pod, and change none of that board's events", async () => {
  const fleet = await TestApi.open();
  const client = new ApiClient(fleet.api.asTransport(administrator));
  const pod = makePod("p", { spec: { nodeName: "b1" } });
  const { signal } = new AbortController();
  const report = (board: string, involvedObject: object, message: string) =>
    applyItem(
      { client, board, cachedPod: () => pod, nodesWithKey: () => [], hooks: [], nowMs: 0, signal },
      { type: "event", event: { apiVersion: "v1", kind: "Event", metadata: { name: "e" }, involvedObject, message } },
    );
  const subject = { kind: "Pod", namespace: "default", name: "p", uid: pod.metadata.uid };
  expect(await report("b2", subject, "forged")).toMatchObject({ why: 'pod "p" is not on this board' });
  expect(await report("b1", subject, "first")).toBeUndefined();
  expect(await report("b1", subject, "second")).toBeUndefined();
  expect(await report("b2", { kind: "Node", name: "b2" }, "forged")).toMatchObject({ kind: "refused" });
  expect((await fleet.get("/api/v1/namespaces/default/events/e")).body.message).toBe("second");
});

/** A board with one pod. `parsesAll` is a voter that parses each request, like one in another process. */
async function boardWithPod({ parsesAll = false } = {}) {
  const { api } = await TestApi.open();
  const transport = api.asTransport(administrator);
  const client = new ApiClient({
    ...transport,
    request: (request) => transport.request(parsesAll ? { ...request, isParsed: false } : request),
  });
  const place = { namespace: "default", name: "p" };
  const pod = await client.create(podResource, { ...makePod("p", { spec: { nodeName: "b1" } }), metadata: place });
  const { signal } = new AbortController();
  const context = { client, board: "b1", cachedPod: () => pod, nodesWithKey: () => [], hooks: [], nowMs: 0, signal };
  const report = (item: ReportItem) => applyItem(context, item);
  const reportStatus = (status: Record<string, unknown>) =>
    report({ type: "podStatus", ...place, uid: pod.metadata.uid ?? "", status });
  return { client, place, context, report, reportStatus };
}

/** With what only a schema removes or converts: unknown fields, empty texts and a time with a zone. */
const running = {
  phase: "Running",
  message: "",
  whim: 1,
  startTime: "2026-01-02T04:04:05.5+01:00",
  conditions: [{ type: "Ready", status: "True", whim: 1 }],
};
const started = {
  apiVersion: "v1",
  kind: "Event",
  metadata: { name: "e" },
  involvedObject: { kind: "Node", name: "b1" },
  reason: "",
  whim: 1,
  lastTimestamp: running.startTime,
};

it("parses a reported event once, and of a pod only the status", async () => {
  const { report, reportStatus } = await boardWithPod();
  const podParses = vi.spyOn(podResource.schema, "safeParse");
  const eventParses = vi.spyOn(eventResource.schema, "safeParse");
  expect(await reportStatus(running)).toBeUndefined();
  expect(await report({ type: "event", event: started })).toBeUndefined();
  expect(podParses).not.toHaveBeenCalled();
  expect(eventParses).toHaveBeenCalledTimes(1);
});

it("stores the same pod and field managers as a second parse would", async () => {
  const stored = async (parsesAll: boolean) => {
    const { client, place, reportStatus } = await boardWithPod({ parsesAll });
    await reportStatus(running);
    const { metadata, status } = await client.get(podResource, place);
    return { status, managers: metadata.managedFields };
  };
  const once = await stored(false);
  expect(once).toEqual(await stored(true));
  expect(once.status).toMatchObject({ phase: "Running", startTime: "2026-01-02T03:04:05Z" });
});

it("stores a reported event as its schema returns it", async () => {
  const { client, report } = await boardWithPod();
  await report({ type: "event", event: started });
  const event = await client.get(eventResource, { namespace: "default", name: "e" });
  expect(event).toMatchObject({ lastTimestamp: "2026-01-02T03:04:05Z", source: { host: "b1" } });
  expect(event).not.toHaveProperty("whim");
});

it("still validates a reported status", async () => {
  const { reportStatus } = await boardWithPod();
  await expect(reportStatus({ podIPs: [{ ip: "nowhere" }] })).rejects.toMatchObject({ reason: "Invalid" });
  await expect(reportStatus({ qosClass: "Guaranteed" })).rejects.toMatchObject({ reason: "Invalid" });
});

it.each([
  ["b1", undefined],
  ["b2", "b2"],
])("judges a pod that is gone from b1 by its board, %s, when the cache is behind", async (now, left) => {
  const { client, place, context } = await boardWithPod();
  await client.delete(podResource, place);
  const cached = await client.get(podResource, place);
  if (now === "b1") await client.mergePatch(podResource, place, { metadata: { labels: { changed: "meanwhile" } } });
  else await client.rebind(podResource, cached, now);
  await applyItem(
    { ...context, cachedPod: () => cached },
    { type: "podGone", ...place, uid: cached.metadata.uid ?? "" },
  );
  expect((await client.find(podResource, place))?.spec.nodeName).toBe(left);
});
