import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { secretResource } from "#api/kinds/secret.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { aClass } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { anIngress, ProxyUnderTest, toService } from "#test/support/capabilities/ingress/linux/proxy-under-test.ts";
import { TestAuthority } from "#test/support/capabilities/ingress/linux/test-authority.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import { OrderError } from "../leader/certificates/certificate-authority.ts";
import { acmeAuthority } from "./acme-authority.ts";

const directory = await mkdtemp(join(tmpdir(), "orders-"));
const authority = acmeAuthority({ directory, clock: systemClock, log: silentLogger });
const accountKey = authority.makeAccountKey();
const externalAccount = {
  keyId: "customer-1",
  hmacKey: "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W",
};

let proxy: ProxyUnderTest;
let server: TestAuthority;
beforeAll(async () => {
  proxy = await ProxyUnderTest.start(`${loopbackNetwork}.4.1`);
  const accounts = { [externalAccount.keyId]: externalAccount.hmacKey };
  server = await TestAuthority.start({ address: `${loopbackNetwork}.4.2`, names: proxy.names, accounts });
  const annotations = { "bramble.io/acme-thumbprint": authority.thumbprintOf(accountKey) };
  const tls = [{ hosts: ["a.example.org", "site.none"], secretName: "site" }];
  const rules = [
    { host: "a.example.org", http: { paths: [{ path: "/", pathType: "Prefix", backend: toService("web") }] } },
  ];
  const ingress = anIngress(
    "site",
    { ingressClassName: "bramble", tls, rules },
    { "ingress.bramble.io/certificate-issuer": "test" },
  );
  const classes = [aClass("bramble", "bramble.io/ingress", annotations)];
  await proxy.serve([ingress], { web: ["10.42.1.2"] }, new Map(), { classes });
}, 60_000);
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await proxy[Symbol.asyncDispose]();
  await rm(directory, { recursive: true });
});

function order(hosts: readonly string[], changes: object = {}) {
  const issuer = {
    directory: server.directory,
    email: "me@example.org",
    caBundle: server.caBundle,
    externalAccount,
    ...changes,
  };
  return authority.order({ issuer, accountKey, hosts, boards: [proxy.address] }, new AbortController().signal);
}

it("a certificate is issued for a host that the proxy serves", async () => {
  const { certificate, key } = await order(["a.example.org"]);
  expect(new X509Certificate(certificate).subjectAltName).toBe("DNS:a.example.org");
  const data = { "tls.crt": btoa(certificate), "tls.key": btoa(key) };
  const secret = parseOrRefuse(secretResource, { metadata: { name: "site", namespace: "default" }, data });
  expect(authority.factsOf(secret)?.hosts).toEqual(["a.example.org"]);
  expect(await readdir(directory)).toEqual([]);
});

it("a registered customer's key stays out of lego's command line", async () => {
  const spy = await mkdtemp(join(tmpdir(), "lego-"));
  const script = `#!/bin/sh\necho "$@" >>${spy}/lines\nPATH=\${PATH#*:} exec lego "$@"\n`;
  await writeFile(join(spy, "lego"), script, { mode: 0o700 });
  vi.stubEnv("PATH", `${spy}:${process.env["PATH"]}`);
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await rm(spy, { recursive: true });
  });
  await order(["a.example.org"]);
  const lines = await readFile(join(spy, "lines"), "utf8");
  expect(lines).toContain("--domains a.example.org");
  expect(lines).not.toContain(externalAccount.hmacKey);
});

it.each([
  ["a name without an address", ["site.none"], {}, /it finds no address of site\.none \(.*\): create the name/],
  ["a server that nobody trusts", ["a.example.org"], { caBundle: undefined }, /cannot be verified .* into ca-bundle/],
  ["no authority", ["a.example.org"], { directory: "https://127.77.4.3:14000/dir" }, /does not answer/],
])("the reason is named: %s", async (_, hosts, changes, reason) => {
  const error = await order(hosts, changes).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(OrderError);
  expect(String(error)).toMatch(reason);
});

it("the reason is named: an unknown customer", async () => {
  const { directory, caBundle } = server;
  const issuer = { directory, caBundle, email: "me@example.org", externalAccount: undefined };
  const unknown = { issuer, accountKey: authority.makeAccountKey(), hosts: ["a.example.org"], boards: [] };
  await expect(authority.order(unknown, new AbortController().signal)).rejects.toThrow("set eab-key-id");
});

it("the authority is reached through the board's proxy", async () => {
  const targets: unknown[] = [];
  const gateway = createServer().on("connect", ({ url }, socket) => {
    targets.push(url);
    socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
  });
  await once(gateway.listen(0, "127.0.0.1"), "listening");
  vi.stubEnv("https_proxy", `http://127.0.0.1:${(gateway.address() as AddressInfo).port}`);
  vi.stubEnv("HTTPS_PROXY", undefined);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    gateway.close();
  });
  await expect(order(["a.example.org"], { directory: "https://authority.invalid/dir" })).rejects.toThrow("Forbidden");
  expect(targets).toContain("authority.invalid:443");
});
