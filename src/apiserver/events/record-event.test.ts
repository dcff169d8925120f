import { expect, it, vi } from "vitest";
import { type Event, eventResource } from "#api/kinds/event.ts";
import { ApiClient } from "#client/api-client.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";

const events = "/api/v1/namespaces/default/events";
const newerEvents = "/apis/events.k8s.io/v1/namespaces/default/events";

function started(name: string, namespace = "default"): Event {
  return {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name, namespace },
    involvedObject: { kind: "Pod", namespace, name: "p" },
    type: "Normal",
    reason: "Started",
    message: "Started container main",
    source: { component: "kubelet", host: "b1" },
    firstTimestamp: "2026-01-02T03:04:05Z",
    lastTimestamp: "2026-01-02T03:04:05Z",
    count: 1,
  };
}

async function openServer() {
  const server = await TestApi.open();
  return { server, client: new ApiClient(server.api.asTransport(administrator)) };
}

it("needs no request, and shows the event in both API groups like one that a client has created", async () => {
  const { server, client } = await openServer();
  const requests = vi.spyOn(server.api, "request");
  expect(await client.recordEvent(started("recorded"))).toBe("recorded");
  expect(requests).not.toHaveBeenCalled();
  await server.send("POST", events, started("sent"));
  for (const path of [events, newerEvents]) {
    const [recorded, sent] = (await server.get(`${path}?fieldSelector=reason%3DStarted`)).body.items;
    const own = { name: "recorded", uid: expect.any(String), resourceVersion: expect.any(String) };
    expect(recorded).toEqual({ ...sent, metadata: { ...sent.metadata, ...own } });
  }
});

it("shows watchers a repetition as a change of the same event, and the same report twice as none", async () => {
  const { client } = await openServer();
  const { resourceVersion } = await client.list(eventResource);
  const again = { ...started("a"), count: 2, lastTimestamp: "2026-01-02T03:05:00Z" };
  for (const event of [started("a"), started("a"), again]) await client.recordEvent(event);
  const seen: Event[] = [];
  for await (const change of client.watch(eventResource, resourceVersion, {}, new AbortController().signal)) {
    if (change.type === "put" && seen.push(change.object) === 2) break;
  }
  expect(seen).toMatchObject([started("a"), again]);
  expect(seen[1]?.metadata.uid).toBe(seen[0]?.metadata.uid);
});

it("drops an event whose namespace is missing or being deleted, and refuses an invalid one", async () => {
  const { server, client } = await openServer();
  await server.send("POST", "/api/v1/namespaces", { metadata: { name: "leaving" } });
  await server.send("DELETE", "/api/v1/namespaces/leaving");
  expect(await client.recordEvent(started("a", "leaving"))).toBe("no namespace");
  expect(await client.recordEvent(started("a", "nowhere"))).toBe("no namespace");
  await expect(client.recordEvent(started("a/b"))).rejects.toMatchObject({ reason: "Invalid" });
  expect((await client.list(eventResource)).items).toEqual([]);
});
