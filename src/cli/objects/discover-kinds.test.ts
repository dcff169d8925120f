import { afterAll, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { discoverKinds } from "./discover-kinds.ts";
import { kindWords } from "./targets.ts";

const server = await TestHttps.open();
afterAll(() => server.server.close());

/** `paths` gets the path of each request. A server that is not `aggregating` ignores what the client accepts. */
function transport(aggregating: boolean, paths: string[] = []): Pick<ApiTransport, "request"> {
  return {
    async request({ path, accept }) {
      paths.push(path);
      const { status, json } = await server.ask(path, aggregating && accept ? { headers: { accept } } : {});
      return { status, body: json };
    },
  };
}

it("finds in two requests the kinds that the lists of all groups have", async () => {
  const paths: string[] = [];
  const kinds = await discoverKinds(transport(true, paths));
  expect(paths).toEqual(["/api", "/apis"]);
  expect(kinds).toContainEqual(expect.objectContaining({ plural: "deployments", isScalable: true }));
  expect(kinds).toEqual(await discoverKinds(transport(false)));
});

it.each([
  ["pods", ["/api"]],
  ["po,svc web", ["/api"]],
  ["pod/web node/b1", ["/api"]],
  ["pod/web deploy/web", ["/api", "/apis"]],
  ["pods.metrics.k8s.io", ["/api", "/apis"]],
  ["all", ["/api", "/apis"]],
  // A custom kind may have this name.
  ["boards", ["/api", "/apis"]],
])("asks for `get %s` at %j", async (words, expected) => {
  const paths: string[] = [];
  await discoverKinds(transport(true, paths), kindWords(words.split(" ")));
  expect(paths).toEqual(expected);
});

it("does not pass over an aggregated API that does not answer", async () => {
  const items = [{ metadata: { name: "zoo" }, versions: [{ version: "v1", freshness: "Stale", resources: [] }] }];
  const request: ApiTransport["request"] = async ({ path }) =>
    path === "/apis/zoo/v1"
      ? { status: 503, body: {} }
      : { status: 200, body: { items: path === "/apis" ? items : [] } };
  await expect(discoverKinds({ request })).rejects.toMatchObject({ code: 503 });
});
