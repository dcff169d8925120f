import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { TestHttps } from "#test/support/apiserver/test-https.ts";

const server = await TestHttps.open();
const { fleet } = server;
afterAll(() => server.server.close());

const secrets = "/api/v1/namespaces/default/secrets";
const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
const merge = "application/merge-patch+json";

function variant(name: string, base: string, nodes: string | undefined, rest: object = {}) {
  const annotations = nodes === undefined ? {} : { "bramble.io/nodes": nodes };
  return {
    metadata: { name, labels: { "bramble.io/variant-of": base }, annotations },
    stringData: { key: name },
    ...rest,
  };
}

function asUser(method: "POST" | "PATCH" | "DELETE", path: string, body?: object) {
  const transport = fleet.api.asTransport({ user: "helper", groups: ["system:authenticated"] });
  return transport.request({ method, path, body, ...(method === "PATCH" && { contentType: merge }) });
}

beforeAll(async () => {
  for (const name of ["b1", "b2"])
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name, labels: { all: "yes" } } });
  for (const name of ["db", "own"]) await fleet.send("POST", secrets, { metadata: { name } });
  await fleet.send("POST", secrets, { metadata: { name: "fixed" }, immutable: true });
  const rule = (verbs: string[], resourceNames?: string[]) => ({
    apiGroups: [""],
    resources: ["secrets"],
    verbs,
    resourceNames,
  });
  const rules = [
    rule(["create"]),
    rule(["patch"], ["own", "fixed", "own-b1", "db-b2"]),
    rule(["delete"], ["own-b1", "db-b2"]),
  ];
  await fleet.send("POST", `${rbac}/roles`, { metadata: { name: "helper" }, rules });
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "helper" };
  await fleet.send("POST", `${rbac}/rolebindings`, {
    metadata: { name: "helper" },
    roleRef,
    subjects: [{ kind: "User", name: "helper" }],
  });
  expect(
    (await fleet.send("POST", secrets, variant("db-b2", "db", "kubernetes.io/hostname=b2"))).warnings ?? [],
  ).toEqual([]);
});

describe("a variant", () => {
  it.each([
    ["of another namespace's Secret", variant("v", "kube-system/db", "all"), "in the variant's own namespace"],
    ["of itself", variant("v", "v", "all"), "its own variant"],
    ["without a selector", variant("v", "db", undefined), "must select boards"],
    ["whose selector does not parse", variant("v", "db", "room: kitchen"), "such as room=kitchen"],
    ["of an immutable Secret that is not immutable", variant("v", "fixed", "all"), "`immutable: true`"],
  ])("%s is refused", async (_, body, words) => {
    expect(await fleet.send("POST", secrets, body)).toMatchObject({
      status: 422,
      body: { message: expect.stringContaining(words) },
    });
  });

  it.each([
    ["of nothing", variant("v", "nothing", "all"), "has no Secret nothing"],
    ["of a variant", variant("v", "db-b2", "all"), "set the label bramble.io/variant-of to db"],
    ["for no board", variant("v", "db", "room=attic"), "no board matches room=attic"],
    [
      "that ties",
      variant("v", "db", "kubernetes.io/hostname=b2"),
      "db-b2 and v give key different values on b2; db-b2 applies",
    ],
    ["without its label", { metadata: { name: "v", annotations: { "bramble.io/nodes": "all" } } }, "lacks the label"],
  ])("%s is accepted with a warning", async (_, body, words) => {
    const reply = await fleet.send("POST", `${secrets}?dryRun=All`, body);
    expect(reply).toMatchObject({ status: 201, warnings: [expect.stringContaining(words)] });
  });

  it("of an immutable Secret cannot move to other boards", async () => {
    expect((await fleet.send("POST", secrets, variant("fixed-all", "fixed", "all", { immutable: true }))).status).toBe(
      201,
    );
    const moved = { metadata: { annotations: { "bramble.io/nodes": "!all" } } };
    expect((await fleet.send("PATCH", `${secrets}/fixed-all`, moved, merge)).status).toBe(422);
  });

  it("is made, changed and removed only by those who may change its base", async () => {
    const baseOf = (base: string | null) => ({ metadata: { labels: { "bramble.io/variant-of": base } } });
    expect((await asUser("POST", secrets, variant("own-b1", "own", "all"))).status).toBe(201);
    const refused = [
      await asUser("POST", secrets, variant("v", "db", "all")),
      await asUser("POST", secrets, variant("v", "future", "all")),
      await asUser("POST", secrets, variant("v", "fixed", "all", { immutable: true })),
      await asUser("PATCH", `${secrets}/own-b1`, baseOf("db")),
      await asUser("PATCH", `${secrets}/db-b2`, baseOf(null)),
      await asUser("PATCH", `${secrets}/db-b2`, { stringData: { key: "other" } }),
      await asUser("DELETE", `${secrets}/db-b2`),
    ];
    for (const reply of refused)
      expect(reply).toMatchObject({ status: 403, body: { message: expect.stringContaining("needs the right") } });
    expect((await asUser("DELETE", `${secrets}/own-b1`)).status).toBe(200);
  });

  it("for other boards is out of reach of a board's credential", async () => {
    await fleet.send("POST", secrets, variant("db-hall", "db", "room=hall"));
    await fleet.send("POST", secrets, variant("db-b1", "db", "kubernetes.io/hostname=b1"));
    const names = ["db", "db-b1", "db-b2", "db-hall"];
    const volumes = names.map((name) => ({ name, secret: { secretName: name } }));
    const spec = { nodeName: "b1", containers: [{ name: "main", image: "hello" }], volumes };
    await fleet.send("POST", "/api/v1/namespaces/default/pods", { metadata: { name: "mine" }, spec });
    const relabel = async (labels: object) => {
      const body = JSON.stringify({ metadata: { labels } });
      return (
        await server.ask("/api/v1/nodes/b1", {
          method: "PATCH",
          headers: { "content-type": merge },
          as: server.board,
          body,
        })
      ).status;
    };
    expect([await relabel({ room: "hall" }), await relabel({ shelf: "3" })]).toEqual([403, 403]);
    await relabel({ "kubernetes.io/hostname": "b2" });
    const replies = await Promise.all(names.map((name) => server.ask(`${secrets}/${name}`, { as: server.board })));
    expect(replies.map(({ status }) => status)).toEqual([403, 200, 403, 403]);
  });
});

it("a user cannot create a stamped copy of a Secret", async () => {
  const reply = await asUser("POST", secrets, { metadata: { name: `db.kept-${"0".repeat(20)}` } });
  expect(reply).toMatchObject({ status: 403, body: { message: expect.stringContaining("this name is reserved") } });
});
