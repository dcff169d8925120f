import { once } from "node:events";
import type { ClientRequest, IncomingMessage, ServerResponse } from "node:http";
import { type AddressInfo, createServer, isIP } from "node:net";
import { TLSSocket } from "node:tls";
import { afterAll, describe, expect, it } from "vitest";
import { allowedLookup, HttpsExtensionTransport } from "#platform/host/clients/extension-transport.ts";
import { AgentTo } from "#test/support/apiserver/extensions/agent-to.ts";
import { selfSigned, TestExtension } from "#test/support/apiserver/extensions/test-extension.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { createObjectStore } from "../storage/object-store.ts";
import type { Extension } from "./extension.ts";
import { awaitResponse, type ExtensionCall, Extensions } from "./extensions.ts";
import { failureText } from "./failure-text.ts";

const held: ServerResponse[] = [];
/** Whether a kept connection ends with its next request, as if it had been closed just before. */
let closesKept = false;
const served = new WeakSet<object>();
function handle(request: IncomingMessage, response: ServerResponse) {
  const { url = "", method, headers, socket } = request;
  if (closesKept && served.has(socket)) {
    socket.destroy();
    return;
  }
  served.add(socket);
  if (url.startsWith("/hold")) held.push(response);
  else if (url.startsWith("/long")) response.end("x".repeat(1000));
  else if (url.startsWith("/who") && socket instanceof TLSSocket) response.end(socket.getPeerCertificate().subject?.CN);
  else request.pipe(response.writeHead(200, { "x-seen": `${method} ${url} ${headers.host}` }));
}

const fleet = await TestApi.open();
const extension = await TestExtension.open(["web.default.svc", "hooks.example.com"], handle);
const extensions = new Extensions(createObjectStore(fleet.store, fleet.clock), extension.transport);
afterAll(() => extension.close());

const inDefault = "/api/v1/namespaces/default";
async function addService(name: string, ips: readonly string[]) {
  const ports = [{ name: "https", port: 443, targetPort: 8443 }];
  await fleet.send("POST", `${inDefault}/services`, { metadata: { name }, spec: { ports } });
  if (ips.length === 0) return;
  const subsets = [{ addresses: ips.map((ip) => ({ ip })), ports: [{ name: "https", port: 8443 }] }];
  expect(await fleet.send("POST", `${inDefault}/endpoints`, { metadata: { name }, subsets })).toMatchObject({
    status: 201,
  });
}
await addService("web", ["10.42.0.7", "10.42.3.9"]);
await addService("other", ["10.42.0.7"]);
await addService("empty", []);

const call = (path = "/", more: Partial<ExtensionCall> = {}): ExtensionCall => ({
  method: "POST",
  path,
  timeoutMs: 10_000,
  ...more,
});
const web = extension.at("web");

describe("a call to an extension", () => {
  it("reaches the Service's pods in turn, under the Service's name, and keeps connections", async () => {
    extension.dialled.length = 0;
    for (let turn = 0; turn < 4; turn += 1) {
      const answer = await extensions.call(web, call("/check?timeout=10s", { body: "hello" }));
      expect(answer).toMatchObject({ status: 200, headers: { "x-seen": "POST /check?timeout=10s web.default.svc" } });
      expect(answer.body.toString()).toBe("hello");
    }
    expect(extension.dialled.toSorted()).toEqual(["10.42.0.7:8443", "10.42.3.9:8443"]);
  });

  it("repeats a request whose kept connection has just been closed", async () => {
    closesKept = true;
    for (let turn = 0; turn < 6; turn += 1) await extensions.call(web, call("/", { body: "again" }));
    const read = (outgoing: ClientRequest) => {
      outgoing.end();
      return awaitResponse(outgoing);
    };
    for (let turn = 0; turn < 6; turn += 1) {
      const answer = await extensions.stream(web, { method: "GET", path: "/" }, new AbortController().signal, read);
      expect(answer.resume().statusCode).toBe(200);
      await once(answer, "end");
    }
    closesKept = false;
  });

  it("signs in with a certificate where it has one", async () => {
    const client = await selfSigned(["front-proxy-client"]);
    expect((await extensions.call({ ...web, client }, call("/who"))).body.toString()).toBe("front-proxy-client");
    expect((await extensions.call(web, call("/who"))).body.toString()).toBe("");
  });

  it("reads no answer that is too large, and waits for none that is late", async () => {
    const large = extensions.call(web, call("/long", { answerBytesMax: 999 }));
    await expect(large).rejects.toMatchObject({
      reason: "tooLarge",
      message: "the answer is larger than 999 bytes",
      request: 'Post "https://web.default.svc:443/long"',
    });
    expect((await extensions.call(web, call("/long", { answerBytesMax: 1000 }))).body.length).toBe(1000);
    const late = extensions.call(web, call("/hold", { timeoutMs: 50 }));
    await expect(late).rejects.toMatchObject({ reason: "timeout", message: "context deadline exceeded" });
    const left = AbortSignal.abort(new Error("the client is gone"));
    await expect(extensions.call(web, call(), left)).rejects.toThrow("the client is gone");
  });

  it("costs others nothing where one extension does not answer", async () => {
    held.length = 0;
    const few = new Extensions(createObjectStore(fleet.store, fleet.clock), extension.transport, 3);
    const waiting = Array.from({ length: 3 }, () => few.call(web, call("/hold")));
    await expect(few.call(web, call())).rejects.toMatchObject({ reason: "busy" });
    const other = { ...extension.at("other"), insecureSkipTLSVerify: true };
    expect(await few.call(other, call())).toMatchObject({ status: 200 });
    await eventually("all have arrived", () => held.length === 3);
    for (const response of held) response.end();
    await Promise.all(waiting);
    expect(await few.call(web, call())).toMatchObject({ status: 200 });
  });
});

describe("an extension that cannot be reached", () => {
  it.each<[string, Extension, string]>([
    ["no Service", extension.at("nobody"), 'service "nobody" not found'],
    ["no port", extension.at("web", 444), 'no service port "444" found for service "web": ask for one of https'],
    ["no endpoint", extension.at("empty"), 'no endpoints available for service "empty"'],
    [
      "a certificate for another name",
      extension.at("other"),
      "tls: failed to verify certificate: x509: certificate is valid for web.default.svc, hooks.example.com, not other.default.svc",
    ],
    [
      "a stranger's certificate",
      { ...web, caBundle: undefined },
      "tls: failed to verify certificate: x509: certificate signed by unknown authority",
    ],
    [
      "a bundle without a certificate",
      { ...web, caBundle: "bm9uZQ==" },
      "unable to load root certificates: unable to parse bytes as PEM block",
    ],
    [
      "a URL without TLS",
      { place: { type: "url", url: "http://hooks.example.com/" } },
      'the URL "http://hooks.example.com/" is not allowed: use one that begins with https://',
    ],
  ])("%s", async (_, unreachable, message) => {
    await expect(extensions.call(unreachable, call())).rejects.toMatchObject({ reason: "unavailable", message });
  });

  it.each([
    [
      { code: "ECONNREFUSED", address: "10.42.0.7", port: 8443 },
      "dial tcp 10.42.0.7:8443: connect: connection refused",
    ],
    [{ code: "EHOSTUNREACH", address: "10.42.0.7", port: 8443 }, "dial tcp 10.42.0.7:8443: connect: no route to host"],
    [{ code: "ENOTFOUND", hostname: "hooks.example.com" }, "dial tcp: lookup hooks.example.com: no such host"],
    [{ code: "ECONNRESET" }, "EOF"],
  ])("is described as Go does: %j", (facts, text) => {
    expect(failureText(Object.assign(new Error("as Node has it"), facts))).toBe(text);
  });
});

it("does not wait long for a connection", async () => {
  const silent = createServer();
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const { port } = silent.address() as AddressInfo;
  const transport = new HttpsExtensionTransport({ agent: new AgentTo(port), connectMsMax: 50 });
  const asked = new Extensions(createObjectStore(fleet.store, fleet.clock), transport).call(web, call());
  await expect(asked).rejects.toThrow(/^dial tcp 10\.42\.\d\.\d:8443: i\/o timeout$/u);
  silent.close();
});

describe("a URL", () => {
  const at = (url: string): Extension => ({ place: { type: "url", url }, caBundle: extension.caBundle });

  it("is asked under its own path and name", async () => {
    const answer = await extensions.call(at("https://hooks.example.com:8443/v1/"), call("/check"));
    expect(answer.headers["x-seen"]).toBe("POST /v1/check hooks.example.com:8443");
    expect(extension.dialled.at(-1)).toBe("hooks.example.com:8443");
  });

  // Every connection of these tests goes to the test's own server, also if the guard fails.
  it.each(["127.0.0.1", "2130706433", "[::1]", "[::ffff:127.0.0.1]", "169.254.169.254", "[fd00:ec2::254]", "0.0.0.0"])(
    "never leads to %s",
    async (host) => {
      extension.dialled.length = 0;
      const refused = extensions.call(at(`https://${host}:8443/`), call());
      await expect(refused).rejects.toThrow(/^address not allowed: \S+ is a loopback, link-local or metadata address/u);
      expect(extension.dialled).toEqual([]);
    },
  );

  it("never leads to such an address by a name either", () => {
    const lookUp = (addresses: readonly string[], all: boolean) => {
      const found = addresses.map((address) => ({ address, family: isIP(address) }));
      const seen: unknown[] = [];
      const lookup = allowedLookup((_name, _options, callback) => callback(null, found));
      lookup("hooks.example.com", { all }, (error, address) => seen.push(error?.message ?? address));
      return seen[0];
    };
    expect(lookUp(["127.0.0.1", "192.0.2.7"], false)).toBe("192.0.2.7");
    expect(lookUp(["192.0.2.7", "::1"], true)).toEqual([{ address: "192.0.2.7", family: 4 }]);
    expect(lookUp(["169.254.169.254"], true)).toMatch(
      /^address not allowed: hooks\.example\.com \(169\.254\.169\.254\)/u,
    );
  });
});
