import { createServer } from "node:http";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { outsideCarrier } from "#capabilities/monitoring/linux/outside-carrier.ts";
import { parseConfiguration } from "#cli/configuration.ts";
import { listen } from "#test/support/capabilities/images/board/test-registry.ts";
import { proxyPassword, TestProxy } from "#test/support/test-proxy.ts";
import { HttpsExtensionTransport } from "../host/clients/extension-transport.ts";
import { chooseProxy, exemptFromProxy, ownProxies, proxyEnvironment, setProxy } from "../host/proxy-environment.ts";
import { download, downloadFailure } from "./download.ts";

const { signal } = new AbortController();
const limits = { stallMs: 30_000, signal };
const alert = { method: "POST", headers: {}, body: "{}" } as const;
let proxy: TestProxy;

beforeEach(async () => {
  for (const name of ["http_proxy", "https_proxy", "no_proxy"]) {
    vi.stubEnv(name, undefined);
    vi.stubEnv(name.toUpperCase(), undefined);
  }
  proxy = await TestProxy.start();
  setProxy({ url: proxy.url, exceptions: ["example.net", "203.0.113.0/24"] });
});
afterEach(() => {
  proxy[Symbol.dispose]();
  setProxy(undefined);
  exemptFromProxy([]);
  vi.unstubAllEnvs();
});

async function startServer(): Promise<string> {
  const server = createServer((_, response) => response.writeHead(204).end());
  onTestFinished(() => server.close().closeAllConnections());
  return listen(server);
}

it.each([
  ["https://ghcr.io", true],
  ["http://198.51.100.7", true],
  ["https://notexample.net", true],
  ["https://git.example.net", false],
  ["https://203.0.113.9", false],
  ["http://localhost:8080", false],
  ["http://[::1]:8080", false],
  ["https://192.168.1.11:6443", false],
  ["http://10.42.1.7", false],
  ["http://198.18.3.4", false],
  ["http://ntfy.default.svc.cluster.local", false],
  ["http://homeassistant.local:8123", false],
])("%s goes through the proxy: %s", (url, isProxied) => {
  exemptFromProxy(["198.18.0.0/16"]);
  expect(chooseProxy(ownProxies(), new URL(url))).toBe(isProxied ? proxy.url : undefined);
});

it("alerts and downloads ask the proxy, except for loopback and Services", async () => {
  const server = await startServer();
  proxy.routes.set("far.invalid:80", server);
  expect(await outsideCarrier.request({ url: "http://far.invalid/hook" }, alert, signal)).toMatchObject({
    status: 204,
  });
  expect(await download(new URL("http://far.invalid/release"), limits)).toMatchObject({ status: 204 });
  await download(new URL(`http://${server}/near`), limits);
  const service = { url: `http://far.invalid:${server.split(":")[1]}/service`, address: "127.0.0.1" };
  await outsideCarrier.request(service, alert, signal);
  expect(proxy.asked).toEqual(["POST http://far.invalid/hook", "GET http://far.invalid/release"]);
});

it("the provider of sign-ins is asked through the proxy", async () => {
  const place = { host: "sso.invalid", port: 443, method: "GET", path: "/", headers: {}, isAnywhere: true };
  const sent = new HttpsExtensionTransport().request({ ...place, signal });
  await new Promise((resolve) => sent.on("error", resolve).end());
  expect(proxy.asked).toEqual(["CONNECT sso.invalid:443"]);
});

it("without the setting, alerts use https_proxy of the service, and programs get it unchanged", async () => {
  setProxy(undefined);
  vi.stubEnv("https_proxy", proxy.url);
  await expect(outsideCarrier.request({ url: "https://far.invalid" }, alert, signal)).rejects.toThrow(
    `far.invalid: the proxy ${proxy.host} answers with status 502: see its log, or add an exception`,
  );
  expect(proxyEnvironment()).toEqual({ https_proxy: proxy.url });
});

it("programs get the setting with its exceptions, and the process's environment stays without it", () => {
  expect(proxyEnvironment()).toEqual({
    http_proxy: proxy.url,
    https_proxy: proxy.url,
    no_proxy: expect.stringMatching(/^example\.net,203\.0\.113\.0\/24,localhost,.*10\.0\.0\.0\/8/),
  });
  expect(JSON.stringify(process.env)).not.toContain(proxy.url);
});

it.each(["http", "https"])("a failure for %s names the proxy, and not its password", async (scheme) => {
  const url = `${scheme}://far.invalid/`;
  const expectFailure = async (cause: string) => {
    const message = `the proxy ${proxy.host} ${cause}`;
    expect(await download(new URL(url), limits).catch(downloadFailure)).toBe(message);
    await expect(outsideCarrier.request({ url }, alert, signal)).rejects.toHaveProperty(
      "message",
      `far.invalid: ${message}`,
    );
  };
  setProxy({ url: `http://farm:wrong@${proxy.host}`, exceptions: [] });
  await expectFailure("refuses the login: check the user and the password in its address");
  proxy[Symbol.dispose]();
  await expectFailure("cannot be reached (ECONNREFUSED): check its address");
});

it.each([
  ["proxy.example:3128", "http://proxy.example:3128"],
  ["HTTP://Proxy.example/", "http://proxy.example:80"],
  [`http://farm:${proxyPassword}@proxy.example:3128`, "http://farm:p%40ss-0f-proxy@proxy.example:3128"],
])("httpProxy %s is read as %s", (text, httpProxy) => {
  expect(parseConfiguration(Buffer.from(`httpProxy: ${text}\n`))).toMatchObject({ value: { httpProxy } });
});

it("httpProxyExceptions takes a usual no_proxy, with IPv6 addresses", () => {
  const read = parseConfiguration(Buffer.from("httpProxyExceptions: localhost,127.0.0.1,::1,2001:DB8::7"));
  expect(read).toMatchObject({ value: { httpProxyExceptions: ["localhost", "127.0.0.1", "::1", "2001:db8::7"] } });
});

it.each([
  ["httpProxy: socks5://farm:hunter2@proxy:1080", "SOCKS"],
  ["httpProxy: http://farm:hunter2#@proxy:3128", "write # as %23"],
  ["httpProxy: http://farm:12/hunter2@proxy:3128", "/ as %2F"],
  ["httpProxy: http://farm:hunter2%@proxy:3128", "% as %25"],
  ["httpProxyExceptions: a.example, http://farm:hunter2@proxy", "correct entry 2"],
])("%s is refused without showing the value", (line, advice) => {
  const read = JSON.stringify(parseConfiguration(Buffer.from(line)));
  expect(read).toContain(advice);
  expect(read).not.toContain("hunter2");
});
