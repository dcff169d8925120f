/** Pulls from registries that throttle, fail for a moment, answer late or redirect. The waits are real, so the tests run side by side. */
import type { ServerResponse } from "node:http";
import { describe, expect, it } from "vitest";
import { file, makeImage } from "#test/support/capabilities/images/board/made-image.ts";
import { TestRegistry } from "#test/support/capabilities/images/board/test-registry.ts";
import { plainNetwork, pull, TestSite } from "#test/support/capabilities/images/board/test-site.ts";
import { registryRepository } from "./registry-repository.ts";

const image = await makeImage([[file("version", "1")]]);
const pulled = { digest: image.root.digest };
const patiently = { concurrent: true, timeout: 60_000 };
type Fault = (response: ServerResponse) => unknown;

async function startRegistry(): Promise<TestRegistry> {
  const registry = await TestRegistry.start();
  registry.put("1", image);
  return registry;
}

async function pullFrom({ host }: TestRegistry, logins: Record<string, string> = {}, mirror?: TestRegistry) {
  await using site = new TestSite();
  if (mirror !== undefined) site.settings = { mirrors: new Map([[host, [`http://${mirror.host}`]]]) };
  const credentials = (name: string) =>
    Object.entries(logins).flatMap(([owner, login]) => {
      const [username = "", password = ""] = login.split(":");
      return name.startsWith(`${owner}/`) ? [{ username, password }] : [];
    });
  return await pull(await site.add(), `${host}/shop:1`, { credentials });
}

/** Answers the first `count` requests whose path contains `part` with the fault. Returns how many are left. */
function failRequests(registry: TestRegistry, part: string, count: number, fault: Fault): () => number {
  let left = count;
  registry.intercept = ({ url = "" }, response) => {
    if (left === 0 || !url.includes(part)) return false;
    left -= 1;
    fault(response);
    return true;
  };
  return () => left;
}

/** The registry's clock differs from the board's by years. */
const retryDate = (seconds: number) => ({
  date: new Date(1e12).toUTCString(),
  "retry-after": new Date(1e12 + seconds * 1_000).toUTCString(),
});

const faults: Record<string, Fault> = {
  "429": (response) => response.writeHead(429).end(),
  "429 with seconds": (response) => response.writeHead(429, { "retry-after": "1" }).end(),
  "429 with a date": (response) => response.writeHead(429, retryDate(1)).end(),
  "429 with an unreadable time": (response) => response.writeHead(429, { "retry-after": "-1.5 soon" }).end(),
  "503": (response) => response.writeHead(503, { "content-type": "text/html" }).end("<html>"),
  reset: (response) => response.socket?.resetAndDestroy(),
};

describe.each(["/token", "/manifests/1", "/manifests/sha256", "/blobs/"])("a request for %s", patiently, (part) => {
  it.each(Object.entries(faults))("is repeated after %s", async (_, fault) => {
    using registry = await startRegistry();
    registry.tokens = {};
    const countLeft = failRequests(registry, part, 1, fault);
    expect([await pullFrom(registry), countLeft()]).toMatchObject([pulled, 0]);
  });
});

describe("a registry", patiently, () => {
  it.each(["/token", "/manifests/sha256"])("may close the connection after the headers for %s", async (part) => {
    using registry = await startRegistry();
    registry.tokens = {};
    failRequests(registry, part, 1, (response) => {
      response.writeHead(200, { "content-length": image.root.size }).flushHeaders();
      response.socket?.end();
    });
    expect(await pullFrom(registry)).toMatchObject(pulled);
  });

  it.each([
    ["/manifests/", { "retry-after": "3600" }, 1],
    ["/manifests/", retryDate(3_600), 1],
    ["/manifests/", { "ratelimit-remaining": "0;w=21600" }, 1],
    ["/manifests/", {}, 6],
    ["/token", { "retry-after": "3600" }, 1],
  ])("is left alone after a lasting 429 for %s with %j", async (part, headers, requests) => {
    using registry = await startRegistry();
    registry.tokens = {};
    failRequests(registry, part, 100, (response) => response.writeHead(429, headers).end());
    // A limit is kept by host and user, and a later test may get the same port.
    const logins = { [registry.host]: `${crypto.randomUUID()}:any` };
    for (const _ of [1, 2]) await expect(pullFrom(registry, logins)).rejects.toThrow("has reached its rate limit");
    expect(registry.asked.filter(({ url }) => url.includes(part))).toHaveLength(requests);
  });

  it("that keeps failing is given up after three attempts", async () => {
    using registry = await startRegistry();
    failRequests(registry, "/", 100, (response) => response.writeHead(502).end());
    await expect(pullFrom(registry)).rejects.toThrow("answers with status 502");
    expect(registry.asked).toHaveLength(3);
  });

  it("is not asked while its mirror copies the image on demand", async () => {
    using registry = await startRegistry();
    using mirror = await startRegistry();
    const headers = { "docker-content-digest": image.root.digest, "content-length": image.root.size };
    failRequests(mirror, "/manifests/1", 1, (response) =>
      setTimeout(() => response.writeHead(200, headers).end(), 11_000),
    );
    expect([await pullFrom(registry, {}, mirror), registry.asked]).toMatchObject([pulled, []]);
  });

  it("is asked if its mirror answers nothing at all", async () => {
    using registry = await startRegistry();
    using mirror = await startRegistry();
    mirror.intercept = () => true;
    expect(await pullFrom(registry, {}, mirror)).toMatchObject(pulled);
  });
});

describe("a challenge after a redirect", patiently, () => {
  async function startGateway(target: TestRegistry): Promise<TestRegistry> {
    const gateway = await TestRegistry.start();
    gateway.intercept = ({ url = "", headers }, response) => {
      const location = `http://${target.host}${url.replace("/shop/", "/team/shop/")}`;
      if (headers.authorization === undefined) response.writeHead(401, { "www-authenticate": "Basic" }).end();
      else response.writeHead(307, { location }).end();
      return true;
    };
    return gateway;
  }
  const listPasswords = ({ asked }: TestRegistry) =>
    new Set(
      asked.flatMap(({ authorization = "" }) =>
        authorization.startsWith("Basic") ? atob(authorization.slice(6)) : [],
      ),
    );

  it("is answered for the target's repository, without the credentials of the first host", async () => {
    using target = await startRegistry();
    using gateway = await startGateway(target);
    target.tokens = {};
    expect(await pullFrom(gateway, { [gateway.host]: "farm:first" })).toMatchObject(pulled);
    expect(target.asked[1]?.url).toBe("/token?service=test&scope=repository%3Ateam%2Fshop%3Apull");
    expect(listPasswords(target)).toEqual(new Set());
    expect(gateway.asked.filter(({ authorization }) => authorization?.startsWith("Bearer"))).toEqual([]);
  });

  it("is answered with the credentials that the pod has for the target", async () => {
    using target = await startRegistry();
    using gateway = await startGateway(target);
    target.tokens = { password: "second" };
    expect(await pullFrom(gateway, { [gateway.host]: "farm:first", [target.host]: "farm:second" })).toMatchObject(
      pulled,
    );
    expect([gateway, target].map(listPasswords)).toEqual([new Set(["farm:first"]), new Set(["farm:second"])]);
  });
});

describe("a list of tags", patiently, () => {
  function listTags({ host }: TestRegistry, mirror: TestRegistry): Promise<readonly string[]> {
    const mirrors = new Map([[host, [`http://${mirror.host}/hub`]]]);
    const repository = registryRepository(`${host}/shop:1`, () => [], { mirrors }, plainNetwork);
    return repository.listTags(() => true, new AbortController().signal);
  }

  it("comes from the mirror, page by page, also if a page breaks off", async () => {
    using registry = await startRegistry();
    using mirror = await startRegistry();
    mirror.intercept = ({ url = "" }, response) => {
      if (!url.includes("last=")) response.writeHead(200, { link: '<?last=1>; rel="next"' }).end('{"tags":["1"]}');
      else if (mirror.asked.length > 2) response.end('{"tags":["2"]}');
      else response.writeHead(200, { "content-length": 14 }).write("{", () => response.socket?.end());
      return true;
    };
    expect([await listTags(registry, mirror), registry.asked]).toEqual([["1", "2"], []]);
    expect(mirror.asked[2]?.url).toBe(`/v2/hub/shop/tags/list?last=1&ns=${encodeURIComponent(registry.host)}`);
  });

  it("is not requested again after a lasting 429, which does not block pulls", async () => {
    using registry = await startRegistry();
    const refuse: Fault = (response) => response.writeHead(429, { "retry-after": "3600" }).end();
    const countLeft = failRequests(registry, "/tags/list", 2, refuse);
    const username = crypto.randomUUID();
    const credentials = () => [{ username, password: "any" }];
    const repository = registryRepository(`${registry.host}/shop:1`, credentials, { mirrors: new Map() }, plainNetwork);
    for (const _ of [1, 2])
      await expect(repository.listTags(() => true, new AbortController().signal)).rejects.toThrow(
        "has reached its rate limit",
      );
    expect([await pullFrom(registry, { [registry.host]: `${username}:any` }), countLeft()]).toMatchObject([pulled, 1]);
  });

  it("comes from the registry if the mirror has none", async () => {
    using registry = await startRegistry();
    using mirror = await startRegistry();
    registry.intercept = (_, response) => Boolean(response.end('{"tags":["1"]}'));
    expect([await listTags(registry, mirror), mirror.asked.length]).toEqual([["1"], 1]);
  });
});
