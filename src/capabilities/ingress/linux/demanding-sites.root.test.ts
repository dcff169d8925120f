/** Requests and paths that pass through ingress-nginx or Traefik, through a real proxy. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import {
  anIngress,
  nginx,
  ProxyUnderTest,
  seenByPod,
} from "#test/support/capabilities/ingress/linux/proxy-under-test.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";

const host = "a.example.org";
const pods = { web: ["10.42.1.2"], api: ["10.42.1.3"] };

let proxy: ProxyUnderTest;
beforeAll(async () => {
  proxy = await ProxyUnderTest.start(`${loopbackNetwork}.2.8`);
});
afterAll(() => proxy[Symbol.asyncDispose]());

const serve = (settings: Readonly<Record<string, string>>, rules = [aRule(host, "web")]) =>
  proxy.serve([anIngress("site", { rules }, nginx(settings))], pods);

it("an upload without a length passes below the limit, and is ended beyond", async () => {
  await serve({ "proxy-body-size": "1m" });
  const chunk = `10000\r\n${"x".repeat(0x10000)}\r\n`;
  const head = `PUT / HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n`;
  const upload = (chunks: number) => proxy.send(`${head}${chunk.repeat(chunks)}0\r\n\r\n`).catch(String);
  expect(await upload(16)).toContain(`"size":${1 << 20}`);
  expect(await upload(17)).toMatch(/^$|ECONNRESET|EPIPE/);
});

it.each([
  [{}, 15],
  [{ "proxy-buffer-size": "128k" }, 32],
])("with %j, %i large cookies pass in both directions", async (settings, count) => {
  await serve(settings);
  const cookies = Array.from({ length: count }, (_, index) => `c${index}=${"x".repeat(3900)}`);
  proxy.onRequest = (_service, _request, response) => response.setHeader("set-cookie", cookies);
  const answer = await proxy.ask(host, { headers: { cookie: cookies.join("; ") } });
  proxy.onRequest = undefined;
  expect(answer.headers["set-cookie"]).toEqual(cookies);
  expect(seenByPod(answer).headers.cookie).toBe(cookies.join("; "));
});

it.each(["/", "/admin"])("app-root sends visitors on from /, with a rule for %s", async (path) => {
  await serve({ "app-root": "/admin/#a%20b" }, [aRule(host, "web", path)]);
  expect(await proxy.ask(host)).toMatchObject({ status: 302, headers: { location: "/admin/#a%20b" } });
  expect((await proxy.ask(host, { path: "/admin/" })).status).toBe(200);
});

it("of regular expressions and prefixes, the longest that matches counts", async () => {
  const pattern = (service: string, path: string, name = host) => aRule(name, service, path, "ImplementationSpecific");
  await serve({ "use-regex": "true" }, [
    aRule(host, "web"),
    pattern("api", "/v[0-9]+/users/\\d{2}$"),
    pattern("api", "/(a b|it's|ä)/x"),
    pattern("api", "/.*\\.php"),
    aRule(host, "web", "/static/files.d"),
    pattern("api", "/w(ild)?$", "*.example.org"),
  ]);
  const paths = {
    "/V12/users/34": "api",
    "/v1/users/345": "web",
    "/a%20b/x": "api",
    "/it's/x": "api",
    "/%C3%A4/x": "api",
    "/a/b.php": "api",
    "/static/files.d/b.php": "web",
    "/static/filesxd/b.php": "api",
  };
  for (const [path, service] of Object.entries(paths))
    expect([path, seenByPod(await proxy.ask(host, { path })).service]).toEqual([path, service]);
  expect(seenByPod(await proxy.ask("b.example.org", { path: "/wild" })).service).toBe("api");
  expect((await proxy.ask("b.example.org", { path: "/a/b.php" })).status).toBe(404);
});

it("a rewrite uses the groups of a regular expression", async () => {
  await serve({ "rewrite-target": "/$2/of/$1" }, [aRule(host, "web", "/api/(v\\d)/(.+)", "ImplementationSpecific")]);
  expect(seenByPod(await proxy.ask(host, { path: "/api/v2/a%2Fb?c=d" })).url).toBe("/a%2Fb/of/v2?c=d");
});
