/** Passwords, sign-in services and lists of addresses, through a real proxy. */

import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { aClass, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import {
  type AskOptions,
  anIngress,
  nginx,
  ProxyUnderTest,
  seenByPod,
} from "#test/support/capabilities/ingress/linux/proxy-under-test.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import { isPortFree } from "./free-ports.ts";

const host = "a.example.org";
const pods = { web: ["10.42.1.2"], gate: ["10.42.1.3"], down: [] };
const base64 = (text: string | Buffer) => Buffer.from(text).toString("base64");
const as = (user: string, password: string) => ({
  headers: { authorization: `Basic ${base64(`${user}:${password}`)}` },
});

const users = [
  ["änna", "a long pässword: of more than 16", "$apr1$abcdefgh$xXtVadTVqE7jWbb74Ia1T."],
  ["o'bcrypt", "secret", "$2y$05$abcdefghijklmnopqrstuuOQiyCxlgf/oeuTqixKmWdcYUh4Hjl0a"],
  [
    "sha512",
    "secret",
    "$6$salt$egUxKNxDs8kPfh8iPMNcosMhb2eWah6d3R44JDm5Rj/j/XWR5E33QPd0YmHXoDHOIDR6kL5D3JcQcz0O8FHE00",
  ],
  ["sha1", "secret", "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="],
  ["salted", "secret", "{SSHA}gVK8WC9YyFT1gMsQHTGCgT3sSv5zYWx0"],
] as const;
const file = users.map(([user, , hash]) => `${user}:${hash}\n`).join("");
const basic = { "auth-type": "basic", "auth-secret": "users" };
const gate = { "auth-url": "http://gate.default.svc.cluster.local/verify" };

let proxy: ProxyUnderTest;
beforeAll(async () => {
  proxy = await ProxyUnderTest.start(`${loopbackNetwork}.2.7`);
});
afterAll(() => proxy[Symbol.asyncDispose]());

interface SiteOptions {
  readonly secret?: Readonly<Record<string, string>>;
  readonly ofClass?: Readonly<Record<string, string>>;
  readonly others?: readonly ReturnType<typeof anIngress>[];
}

async function serve(
  settings: Readonly<Record<string, string>>,
  { secret = { auth: base64(file) }, ofClass = {}, others = [] }: SiteOptions = {},
) {
  const site = anIngress("site", { ingressClassName: "own", rules: [aRule(host, "web")] }, nginx(settings));
  const open = anIngress("open", { rules: [aRule("open.example.org", "web")] });
  const classes = [aClass("own", "bramble.io/ingress", ofClass)];
  await proxy.serve([site, open, ...others], pods, new Map([["default/users", secret]]), { classes });
  expect(proxy.states.at(-1)).toMatchObject({ problem: undefined, refusedIngresses: new Map() });
  expect((await proxy.ask("open.example.org")).status).toBe(200);
}

const status = async (options?: AskOptions) => (await proxy.ask(host, options)).status;

describe("a password", () => {
  it("is asked for, checked in every format of htpasswd, and kept from the application", async () => {
    await serve({ ...basic, "auth-realm": "100% mine #1" });
    expect(await proxy.ask(host)).toMatchObject({
      status: 401,
      headers: { "www-authenticate": 'Basic realm="100% mine #1"' },
    });
    for (const [user, password] of users) {
      const attempts = [`${password}x`, password, password, "", `${password}x`];
      const answers = [];
      for (const attempt of attempts) answers.push(await status(as(user, attempt)));
      expect({ user, answers }).toEqual({ user, answers: [401, 200, 200, 401, 401] });
    }
    expect(await status(as("nobody", "secret"))).toBe(401);
    expect(seenByPod(await proxy.ask(host, as("sha1", "secret"))).headers.authorization).toBeUndefined();
  });

  it.each([
    [
      "a file in UTF-16 with CRLF",
      {},
      { auth: base64(Buffer.from(`\uFEFF# users\n${file}`.replaceAll("\n", "\r\n"), "utf16le")) },
    ],
    ["a key for each user", { "auth-secret-type": "auth-map" }, { sha1: base64(`${users[3][2]}\n`) }],
  ])("may stand in %s", async (_, more, secret) => {
    await serve({ ...basic, ...more }, { secret });
    expect([await status(), await status(as("sha1", "secret"))]).toEqual([401, 200]);
  });

  it.each([
    ["an unknown format", basic, { auth: base64("sha1:secret\n") }],
    ["a missing Secret", { ...basic, "auth-secret": "other" }, undefined],
    ["a missing auth-type", { "auth-secret": "users" }, undefined],
  ])("closes the site with %s", async (_, settings, secret) => {
    await serve(settings, secret && { secret });
    expect(await status(as("sha1", "secret"))).toBe(503);
  });

  it("is needed in addition to an allowed address, or with satisfy: any in its place", async () => {
    const answers = async () => [await status(), await status(as("sha1", "secret"))];
    await serve({ ...basic, "allowlist-source-range": "10.0.0.0/8" });
    expect(await answers()).toEqual([403, 403]);
    await serve({ ...basic, "allowlist-source-range": "10.0.0.0/8", satisfy: "any" });
    expect(await answers()).toEqual([401, 200]);
    await serve({ ...basic, "allowlist-source-range": "127.0.0.0/8", satisfy: "any" });
    expect(await answers()).toEqual([200, 200]);
  });
});

describe("a sign-in service", () => {
  let asked: { readonly url: string | undefined; readonly headers: object } | undefined;
  beforeEach(() => {
    proxy.onRequest = (service, { url, headers }, response) => {
      if (service !== "gate") return;
      asked = { url, headers };
      response.statusCode = Number(headers.cookie?.slice("answer=".length) ?? 401);
      response.setHeader("remote-user", "anna").setHeader("set-cookie", ["a=1", "b=2"]);
    };
  });
  const answering = (code: number) => ({ headers: { cookie: `answer=${code}` } });

  it("decides on each request, and tells the application who the visitor is", async () => {
    await serve({
      ...gate,
      "auth-response-headers": "Remote-User, Remote-Groups",
      "auth-snippet": "proxy_set_header X-Forwarded-Host $http_host;\n",
    });
    const headers = { cookie: "answer=200", "remote-user": "root", "remote-groups": "admins", remote_groups: "admins" };
    const answer = await proxy.ask(host, { path: "/a?b=c", method: "POST", body: "text", headers });
    expect(answer.headers["set-cookie"]).toEqual(["a=1", "b=2"]);
    const seen = seenByPod(answer);
    expect(seen).toMatchObject({ service: "web", size: 4, headers: { "remote-user": "anna" } });
    expect(Object.keys(seen.headers).filter((name) => name.endsWith("groups"))).toEqual([]);
    expect(asked).toMatchObject({
      url: "/verify",
      headers: { "x-original-url": `http://${host}/a?b=c`, "x-original-method": "POST", "x-forwarded-host": host },
    });
    expect([await status(), await status(answering(403)), await status(answering(500))]).toEqual([401, 403, 503]);
  });

  it("has a page for unknown visitors, and may stand behind another path of the site", async () => {
    const others = [anIngress("gate", { rules: [aRule(host, "gate", "/oauth2")] })];
    await serve({ "auth-url": "https://$host/oauth2/auth", "auth-signin": "https://$host/oauth2/start" }, { others });
    expect(await proxy.ask(host, { path: "/a?b=c&d" })).toMatchObject({
      status: 302,
      headers: { location: `https://${host}/oauth2/start?rd=http://${host}%2Fa%3Fb%3Dc%26d` },
    });
    expect(asked).toMatchObject({ url: "/oauth2/auth", headers: { host } });
    expect(await status(answering(202))).toBe(200);
  });

  it("and a password are both needed", async () => {
    await serve({ ...basic, ...gate });
    const both = { headers: { ...as("sha1", "secret").headers, ...answering(200).headers } };
    expect([await status(answering(200)), await status(as("sha1", "secret")), await status(both)]).toEqual([
      401, 401, 200,
    ]);
  });

  it.each([
    ["is down", "http://down.default.svc/verify", "sign-in service does not answer"],
    ["has no address", "http://a.none/verify", "sign-in service does not answer"],
    ["does not exist", "http://other.default.svc/verify", "closed"],
    ["would be the application itself", "http://$host/oauth2/auth", "closed"],
  ])("that %s closes the site", async (_, url, words) => {
    await serve({ "auth-url": url });
    expect(await proxy.ask(host, answering(200))).toMatchObject({ status: 503, body: expect.stringContaining(words) });
  });
});

describe("addresses", () => {
  it.each([
    ["192.168.1.0/24, fd00::/8,\n127.0.0.1/8,", 200],
    ["::/0", 403],
    ["127.0.0.0/8, localhost", 503],
  ])("the allowlist %j gives the status %i", async (list, expected) => {
    await serve({ "whitelist-source-range": list });
    expect(await status()).toBe(expected);
  });

  it("of visitors and their scheme are taken from trusted proxies alone", async () => {
    const sent = (chain: string) => ({ headers: { "x-forwarded-for": chain, "x-forwarded-proto": "https" } });
    const settings = { "force-ssl-redirect": "true", "denylist-source-range": "203.0.113.9" };
    await serve(settings, { ofClass: { "bramble.io/trusted-proxies": "10.0.0.0/8" } });
    expect(await status(sent("203.0.113.9"))).toBe(308);
    await serve(settings, { ofClass: { "bramble.io/trusted-proxies": "127.0.0.0/8, 10.0.0.0/8" } });
    expect(seenByPod(await proxy.ask(host, sent("1.2.3.4, 203.0.113.7, 10.0.0.1"))).headers).toMatchObject({
      "x-forwarded-for": "203.0.113.7",
      "x-forwarded-proto": "https",
      "x-forwarded-port": "443",
    });
    expect([await status(sent("1.2.3.4, 203.0.113.9")), await status()]).toEqual([403, 308]);
  });

  it("of IPv6 reach the sites of a class that has switched it on, and no others", async ({ skip }) => {
    if (!(await isPortFree(80, "::1"))) skip("this machine has no IPv6, or uses the port");
    const address = "::1";
    await serve({});
    await expect(status({ address })).rejects.toThrow("ECONNREFUSED");
    await serve({ "allowlist-source-range": "::1" }, { ofClass: { "bramble.io/ipv6": "true" } });
    expect(seenByPod(await proxy.ask(host, { address, tls: true })).headers["x-forwarded-for"]).toBe("::1");
    expect([await status(), (await proxy.ask("open.example.org", { address })).status]).toEqual([403, 404]);
  });
});
