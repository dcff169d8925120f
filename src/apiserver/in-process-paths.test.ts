import { expect, it } from "vitest";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";

const roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles";

it.each([
  ["an encoded name", `${roles}/a%3Ab`, 200],
  ["a plain name", `${roles}/a:b`, 200],
  ["a name that is encoded twice", `${roles}/a%253Ab`, 404],
  ["a bad escape", `${roles}/a%`, 404],
  ["a name with a slash", "/api/v1/namespaces/default%2Fsecrets", 404],
])("an in-process client asks for %s", async (_, path, status) => {
  const server = await TestApi.open();
  await server.send("POST", roles, { metadata: { name: "a:b" } });
  expect((await server.api.asTransport(administrator).request({ method: "GET", path })).status).toBe(status);
});
