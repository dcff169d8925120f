import { expect, it } from "vitest";
import { administrator, TestApi } from "../../apiserver/testing/test-api.ts";
import { ApiClient } from "../../client/api-client.ts";
import { makePod } from "../../client/testing/objects.ts";
import { applyItem } from "./apply-item.ts";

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
