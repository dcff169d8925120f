import { expect, it } from "vitest";
import type { VoterId } from "#replication/ports.ts";
import { type Loose, TestApi } from "#test/support/apiserver/test-api.ts";

it("the parts of the control plane are the leader and the voters, each with its own health", async () => {
  const test = await TestApi.open();
  for (const node of ["b2", "b3"]) {
    await test.store.addMember({ id: `${node}.00000001` as VoterId, node, address: `${node}:8883` });
    await test.send("POST", "/api/v1/nodes", { metadata: { name: node } });
  }
  const ready = { conditions: [{ type: "Ready", status: "True" }] };
  await test.send("PATCH", "/api/v1/nodes/b2/status", { status: ready }, "application/merge-patch+json");
  const healths = async () => {
    const { body } = await test.get("/api/v1/componentstatuses");
    return body.items.map(({ metadata, conditions }: Loose) => {
      const [{ status, message = "", error = "" }] = conditions;
      return `${metadata.name} ${status} ${message}${error}`;
    });
  };
  expect(await healths()).toEqual([
    "scheduler True on b1",
    "controller-manager True on b1",
    "etcd-0 True on b1",
    "etcd-1 True on b2",
    "etcd-2 False the voter on b3 does not answer",
  ]);

  test.store.leader = "none";
  const reason = "False no voter leads: more than half of the voters must reach one another";
  expect(await healths()).toEqual(
    ["scheduler", "controller-manager", "etcd-0", "etcd-1", "etcd-2"].map((name) => `${name} ${reason}`),
  );
  expect((await test.get("/api/v1/componentstatuses/scheduler")).body.conditions).toHaveLength(1);
  expect((await test.get("/api/v1/componentstatuses/none")).status).toBe(404);
});
