import { once } from "node:events";
import { existsSync } from "node:fs";
import { request } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { createServer } from "node:net";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { aCertificate } from "#test/support/capabilities/ingress/linux/a-certificate.ts";
import {
  anIngress,
  nginx,
  ProxyUnderTest,
  seenByPod,
  toService,
} from "#test/support/capabilities/ingress/linux/proxy-under-test.ts";
import { fleetAddress } from "#test/support/capabilities/ingress/linux/test-names.ts";
import { anEndpoint, aService } from "#test/support/capabilities/names/board/services.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import type { ProxyPlan } from "../board/proxy-plan.ts";
import { isPortFree } from "./free-ports.ts";
import { removeIngressProxy } from "./ingress-proxy.ts";
import { changeServers } from "./proxy-socket.ts";

const rule = (host: string | undefined, name: string, path = "/") => ({
  ...(host !== undefined && { host }),
  http: { paths: [{ path, pathType: "Prefix", backend: toService(name) }] },
});

const pods = { web: ["10.42.1.2"], api: ["10.42.1.3"], many: ["10.42.1.4", "10.42.2.4", "10.42.3.4"] };
const secret = "default/site";

let proxy: ProxyUnderTest;
beforeAll(async () => {
  proxy = await ProxyUnderTest.start(`${loopbackNetwork}.2.2`);
});
afterAll(() => proxy[Symbol.asyncDispose]());

async function certifiedName(host: string): Promise<string> {
  const socket = connect({ host: proxy.address, port: 443, servername: host, rejectUnauthorized: false });
  await once(socket, "secureConnect");
  const { CN } = socket.getPeerCertificate().subject;
  socket.destroy();
  return String(CN);
}

describe("hosts", () => {
  it("an exact host comes before a wildcard, and that before rules for every host and the default", async () => {
    const ingress = anIngress("hosts", {
      rules: [rule("a.example.org", "web"), rule("*.example.org", "api"), rule(undefined, "many", "/every")],
      defaultBackend: toService("web"),
    });
    await proxy.serve([ingress], pods);
    const served = async (host: string, path = "/") => seenByPod(await proxy.ask(host, { path })).service;
    expect(await served("A.example.org:80")).toBe("web");
    expect(await served("b.example.org")).toBe("api");
    expect(await served("b.c.example.org", "/every")).toBe("many");
    expect(await served("b.c.example.org")).toBe("web");
  });

  it("a foreign host, a path that climbs, and a smuggled length get their answer", async () => {
    await proxy.serve([anIngress("one", { rules: [rule("a.example.org", "web")] })], pods);
    expect((await proxy.ask("other.example")).status).toBe(404);
    expect((await proxy.ask("a.example.org%2Fx")).status).toBe(400);
    expect((await proxy.ask("a.example.org", { path: "/x/%2e%2E/y" })).status).toBe(400);
    const both = "POST / HTTP/1.1\r\nHost: a.example.org\r\nContent-Length: 4\r\nContent-Length: 40\r\n\r\nabcd";
    // HAProxy 3.2 closes the connection without an answer.
    expect(await proxy.send(both)).toMatch(/^HTTP\/1.1 400|^$/);
    const coded = "POST / HTTP/1.1\r\nHost: a.example.org\r\nTransfer-Encoding: xchunked, identity\r\n\r\n0\r\n\r\n";
    expect(await proxy.send(coded)).toMatch(/^HTTP\/1.1 (400|422|501)/);
    expect((await proxy.ask("a.example.org")).status).toBe(200);
  });
});

it("a Service of the type ExternalName leads to no address that only this board may reach", async () => {
  const externalNames = { loopback: "a.example.org", missing: "site.none" };
  const ingress = anIngress("external", { rules: [rule("a", "loopback"), rule("b", "missing")] });
  await proxy.serve([ingress], pods, new Map(), { externalNames });
  const answers = await Promise.all(["a", "b"].map((host) => proxy.ask(host)));
  expect(answers.map(({ status, body }) => [status, body])).toEqual([
    [503, "The name of this Service resolves to an address that is not allowed.\n"],
    [503, "The name of this Service has no address.\n"],
  ]);
});

it("only the name of a Service may resolve to an address inside the fleet", async () => {
  const externalNames = {
    disguised: "inside.example.org",
    pod: "10-42-1-7.inside.pod.cluster.local",
    "inside-chain": "inside.example.org",
    chained: "inside-chain.default.svc.cluster.local",
    service: "inside.default.svc.cluster.local",
  };
  const hosts = ["disguised", "pod", "chained", "service"];
  const ingress = anIngress("external", { rules: hosts.map((host) => rule(host, host)) });
  const others = [aService({ name: "inside", clusterIP: fleetAddress })];
  await proxy.serve([ingress], pods, new Map(), { externalNames, others });
  const answers = await Promise.all(hosts.map((host) => proxy.ask(host)));
  const inside = expect.stringContaining("resolves to an address inside the fleet");
  // The Service's name passes this check, and is stopped by the next one, for loopback addresses.
  expect(answers.map(({ body }) => body)).toEqual([inside, inside, inside, expect.stringContaining("not allowed")]);
});

const endpointsAt = (address: string) => ({ clusterIP: undefined, endpoints: [anEndpoint({ address })] });

it("the name of a Service leads only to that Service's addresses, even if the name server gives another", async () => {
  const ingress = anIngress("external", { rules: [rule("site", "site")] });
  const externalNames = { site: "inside.default.svc.cluster.local" };
  const refusal = "resolves to an address inside the fleet";
  // An address of the Service passes this check, and is stopped by the next one, for loopback addresses.
  for (const [fields, answer] of [
    [{ clusterIP: "127.42.0.2" }, refusal],
    [endpointsAt(fleetAddress), "not allowed"],
    [endpointsAt("127.42.0.2"), refusal],
    [{ name: "aliased", annotations: { "bramble.io/aliases": "Inside" }, clusterIP: fleetAddress }, "not allowed"],
    [{ name: "other", clusterIP: fleetAddress }, refusal],
  ] as const) {
    await proxy.serve([ingress], pods, new Map(), { externalNames, others: [aService({ name: "inside", ...fields })] });
    await expect.poll(async () => (await proxy.ask("site")).body).toContain(answer);
  }
});

describe("a certificate", () => {
  const tls = [{ hosts: ["a.example.org", "*.sites.example.org"], secretName: "site" }];
  const ingress = anIngress("tls", { tls, rules: [rule("a.example.org", "web"), rule("plain.example.org", "web")] });

  it("is chosen by the host, and changes without a break", async () => {
    await proxy.serve([ingress], pods, new Map([[secret, aCertificate("first")]]));
    expect(await certifiedName("a.example.org")).toBe("first");
    expect(await certifiedName("b.sites.example.org")).toBe("first");
    expect(await certifiedName("plain.example.org")).toBe("bramble ingress");
    await proxy.serve([ingress], pods, new Map([[secret, aCertificate("second")]]));
    expect(await certifiedName("a.example.org")).toBe("second");
  });

  it("makes HTTP lead to HTTPS, for its hosts alone", async () => {
    const { status, headers } = await proxy.ask("a.example.org", { path: "/x?y=1" });
    expect([status, headers.location]).toEqual([308, "https://a.example.org/x?y=1"]);
    const seen = seenByPod(await proxy.ask("a.example.org", { tls: true, headers: { "x-forwarded-for": "1.2.3.4" } }));
    expect(seen.headers).toMatchObject({ "x-forwarded-proto": "https", "x-forwarded-for": "127.0.0.1" });
    expect((await proxy.ask("plain.example.org")).status).toBe(200);
  });

  it.each([
    ["does not fit its key", { ...aCertificate("a"), "tls.key": aCertificate("b")["tls.key"] ?? "" }],
    ["is none", { "tls.crt": "bm9uZQ==", "tls.key": "bm9uZQ==" }],
    ["is too weak for HAProxy", aCertificate("a", "rsa:512")],
  ])("that %s is replaced by the board's own, and other hosts go on", async (_, held) => {
    const other = anIngress("other", { tls: [{ hosts: ["o.example.org"], secretName: "other" }], rules: [] });
    const certificates = new Map([
      [secret, held],
      ["default/other", aCertificate("other")],
    ]);
    await proxy.serve([ingress, other], pods, certificates);
    expect(await certifiedName("a.example.org")).toBe("bramble ingress");
    expect(await certifiedName("o.example.org")).toBe("other");
  });

  it("serves HTTP/2", async () => {
    const client = connectHttp2(`https://${proxy.address}`, { servername: "a.example.org", rejectUnauthorized: false });
    const stream = client.request({ ":path": "/", ":authority": "a.example.org" });
    const [headers] = await once(stream, "response");
    expect(headers[":status"]).toBe(200);
    client.destroy();
  });

  it("may have the longest name, and thousands of hosts", async () => {
    const secretName = "s".repeat(253);
    const hosts = Array.from({ length: 2_100 }, (_, index) => `h${index}.example.org`);
    const many = anIngress("many", { tls: [{ hosts, secretName }], rules: [] });
    await proxy.serve([many], pods, new Map([[`default/${secretName}`, aCertificate("many")]]));
    expect(await certifiedName("h2099.example.org")).toBe("many");
  });
});

describe("annotations", () => {
  const serve = (settings: Readonly<Record<string, string>>, path = "/", pathType = "Prefix") =>
    proxy.serve(
      [
        anIngress(
          "annotated",
          { rules: [{ host: "a", http: { paths: [{ path, pathType, backend: toService("many") }] } }] },
          nginx(settings),
        ),
      ],
      pods,
    );

  it("affinity keeps a client with its pod, also after a restart of the proxy", async () => {
    await serve({ affinity: "cookie", "session-cookie-name": "place", "session-cookie-max-age": "60" });
    const first = await proxy.ask("a");
    const [cookie = ""] = first.headers["set-cookie"] ?? [];
    expect(cookie).toMatch(/^place=\w+; path=\/; HttpOnly; Max-Age=60$/);
    const again = async () => {
      const answers = Array.from({ length: 8 }, () =>
        proxy.ask("a", { headers: { cookie: cookie.split(";")[0] ?? "" } }),
      );
      return [...new Set((await Promise.all(answers)).map((answer) => seenByPod(answer).address))];
    };
    expect(await again()).toEqual([seenByPod(first).address]);
    await proxy.serve([], pods);
    await serve({ affinity: "cookie", "session-cookie-name": "place", "session-cookie-max-age": "60" });
    expect(await again()).toEqual([seenByPod(first).address]);
  });

  it.each([
    ["/new", "/old", "/old/x?q=1", "/new?q=1"],
    ["/$2", "/api(/|$)(.*)", "/api/x/y?q=1", "/x/y?q=1"],
    ["/$2", "/api(/|$)(.*)", "/api", "/"],
    ["/$1", "/api/(.*)", "/api/x%20y", "/x%20y"],
    ["/v1/a%20c'\"%d$1", "/(.*)", "/x", "/v1/a%20c%27%22%25dx"],
  ])("rewrite-target %s with %s makes %s to %s", async (target, path, asked, expected) => {
    await serve({ "rewrite-target": target }, path, "ImplementationSpecific");
    expect(seenByPod(await proxy.ask("a", { path: asked })).url).toBe(expected);
  });

  it("proxy-body-size refuses larger bodies", async () => {
    await serve({ "proxy-body-size": "20k" });
    const send = async (size: number, headers = {}) =>
      (await proxy.ask("a", { method: "POST", body: "x".repeat(size), headers })).status;
    const chunked = { "transfer-encoding": "chunked" };
    expect(await send(20_480)).toBe(200);
    expect(await send(20_481)).toBe(413);
    expect(await send(20_480, chunked)).toBe(200);
    expect(await send(20_481, chunked)).toBe(413);
  });

  it.each([
    { "backend-protocol": "HTTPS", "force-ssl-redirect": "true" },
    { "backend-protocol": "GRPC", "proxy-body-size": "1m" },
    { "backend-protocol": "GRPCS", "proxy-connect-timeout": "5", "proxy-read-timeout": "3600s" },
    { affinity: "cookie", "session-cookie-path": "/a", "session-cookie-samesite": "Lax" },
    { "denylist-source-range": "192.0.2.0/24,192.0.2.1", "upstream-vhost": "web.internal" },
    { "proxy-read-timeout": "31536000", "proxy-connect-timeout": "9".repeat(30), "proxy-body-size": "999999999g" },
    { affinity: "cookie", "session-cookie-max-age": "9".repeat(30), "rewrite-target": `/${"€".repeat(1023)}` },
  ])("HAProxy takes %j", async (settings) => {
    await serve(settings);
    expect(proxy.states.at(-1)).toMatchObject({ problem: undefined, refusedIngresses: new Map() });
  });

  it("a list of addresses keeps others away, and so does a protection that is not supported", async () => {
    await serve({ "whitelist-source-range": "10.0.0.0/8, 192.168.1.7" });
    expect((await proxy.ask("a")).status).toBe(403);
    await serve({ "whitelist-source-range": "127.0.0.0/8" });
    expect((await proxy.ask("a")).status).toBe(200);
    await serve({ "auth-type": "basic" });
    expect((await proxy.ask("a")).status).toBe(503);
  });
});

describe("what HAProxy refuses", () => {
  const site = (name: string, service: string, path = "/") => anIngress(name, { rules: [rule("a", service, path)] });
  const sites = [
    site("first", "web"),
    site("odd", "api", "/odd"),
    site("later", "web", "/later"),
    site("odder", "api", "/odder"),
  ];
  /** Gives the pools whose name begins so a timeout that is too long. */
  const spoiling = (start: string) => ({
    alter: (plan: ProxyPlan) => ({
      ...plan,
      pools: plan.pools.map((pool) =>
        pool.name.startsWith(start) ? { ...pool, settings: { ...pool.settings, readSeconds: 31_536_000 } } : pool,
      ),
    }),
  });
  const statuses = () =>
    Promise.all(["/", "/odd", "/later"].map(async (path) => (await proxy.ask("a", { path })).status));

  it("is left out at a cold start and while pods change, and served once it is corrected", async () => {
    await proxy.serve([], pods);
    await proxy.serve(sites, pods, new Map(), spoiling("default.api"));
    const reason = expect.stringMatching(/^haproxy \d+\.\d+.*31536000s/);
    expect(proxy.states.at(-1)?.problem).toBeUndefined();
    expect(Object.fromEntries(proxy.states.at(-1)?.refusedIngresses ?? [])).toEqual({
      "default/odd": reason,
      "default/odder": reason,
    });
    expect(await statuses()).toEqual([200, 503, 200]);
    const files = proxy.proxy.record?.files;
    await proxy.serve(sites, { ...pods, web: ["10.42.9.9"] }, new Map(), spoiling("default.api"));
    expect([seenByPod(await proxy.ask("a")).address, proxy.proxy.record?.files]).toEqual(["10.42.9.9", files]);
    await proxy.serve(sites, pods);
    expect([await statuses(), proxy.states.at(-1)?.refusedIngresses.size]).toEqual([[200, 200, 200], 0]);
  });

  it("without any Ingress is blamed on none, and the configuration before stays", async () => {
    await proxy.serve(sites, pods, new Map(), spoiling(""));
    expect(proxy.states.at(-1)?.problem?.message).toMatch(/^haproxy \d+\.\d+\S* refuses .* apt-get install/);
    expect([await statuses(), proxy.states.at(-1)?.refusedIngresses.size]).toEqual([[200, 200, 200], 0]);
  });
});

describe("while things change", () => {
  const ingress = anIngress("web", { rules: [rule("a", "web"), rule("b", "none")] });

  it("a WebSocket and requests on open connections survive reloads", async () => {
    await proxy.serve([ingress], pods);
    const upgraded = request({ host: proxy.address, headers: { host: "a", connection: "Upgrade", upgrade: "echo" } });
    upgraded.end();
    const [, socket] = await once(upgraded, "upgrade");
    let isOver = false;
    const statuses = new Set<number>();
    const asking = (async () => {
      while (!isOver) statuses.add((await proxy.ask("a", { headers: { connection: "keep-alive" } })).status);
    })();
    for (const name of ["x", "y", "z"])
      await proxy.serve([ingress, anIngress(name, { rules: [rule(name, "api")] })], pods);
    isOver = true;
    await asking;
    expect([...statuses]).toEqual([200]);
    socket.write("still here");
    expect(String((await once(socket, "data"))[0])).toBe("still here");
    socket.destroy();
  });

  it("pods come and go without a reload, also after a restart of bramble", async () => {
    await proxy.serve([ingress], { web: ["10.42.1.2"] });
    const record = () => proxy.proxy.record;
    const before = record()?.files;
    await proxy.restart();
    await proxy.serve([ingress], { web: ["10.42.9.9"] });
    expect(seenByPod(await proxy.ask("a")).address).toBe("10.42.9.9");
    await proxy.serve([ingress], { web: [] });
    expect((await proxy.ask("a")).status).toBe(503);
    expect(record()?.files).toBe(before);
    // The pod returns to its place with its address.
    await proxy.serve([ingress], { web: ["10.42.9.9"] });
    expect([(await proxy.ask("a")).status, record()?.files, proxy.states.at(-1)?.problem]).toEqual([
      200,
      before,
      undefined,
    ]);
    expect((await proxy.ask("b")).status).toBe(503);
  });

  it("servers that are not as they should be after a change of pods are put right by a reload", async () => {
    await proxy.serve([ingress], { web: ["10.42.1.2"] });
    const { files, slots = {} } = proxy.proxy.record ?? {};
    const pool = Object.keys(slots).find((name) => name.startsWith("default.web"));
    await changeServers(join(proxy.directory, "proxy.sock"), [`set server ${pool}/s1 state maint`], new Map());
    await proxy.serve([ingress], { web: ["10.42.1.2", "10.42.9.9"] });
    expect(proxy.states.at(-1)?.problem).toBeUndefined();
    expect(proxy.proxy.record?.files).not.toBe(files);
  });

  it("ends when the last Ingress went while bramble was away", async () => {
    await proxy.serve([ingress], pods);
    await proxy.restart();
    proxy.proxy.setWanted(undefined);
    await expect.poll(() => proxy.proxy.record, { timeout: 15_000 }).toBeUndefined();
    expect(await isPortFree(80, proxy.address)).toBe(true);
    await proxy.serve([ingress], pods);
  });

  it("a port that another program has is named, and the other one served", async () => {
    await proxy.serve([], pods);
    expect(proxy.states.at(-1)).toMatchObject({ ports: [], problem: undefined });
    const other = createServer().listen(80, proxy.address);
    await once(other, "listening");
    await proxy.serve([ingress], pods);
    expect(proxy.states.at(-1)).toMatchObject({ ports: [443], problem: { reason: "PortTaken" } });
    other.close();
    await proxy.serve([ingress], pods);
    await expect.poll(() => proxy.states.at(-1)).toMatchObject({ ports: [80, 443], problem: undefined });
  });

  it("leaves neither a process nor a file when the board leaves its fleet", async () => {
    const gone = await ProxyUnderTest.start(`${loopbackNetwork}.2.3`);
    await gone.serve([ingress], pods);
    // It fails where it finds none.
    const processes = () => runCommand(["pgrep", "--full", `haproxy.*${gone.directory}`]).catch(() => "");
    expect(await processes()).not.toBe("");
    await gone.proxy.stop();
    await removeIngressProxy(gone.directory);
    await expect.poll(processes).toBe("");
    expect(existsSync(gone.directory)).toBe(false);
    await gone[Symbol.asyncDispose]();
  });
});
