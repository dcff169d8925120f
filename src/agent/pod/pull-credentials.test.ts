import { describe, expect, it } from "vitest";
import type { Secret } from "#api/kinds/secret.ts";
import { pullCredentials } from "./pull-credentials.ts";

const base64 = (text: string) => Buffer.from(text).toString("base64");

function secretOf(key: string, content: unknown): Secret {
  const text = typeof content === "string" ? content : JSON.stringify(content);
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "pull" },
    type: "Opaque",
    data: { [key]: base64(text) },
  };
}

/** The user names that are tried at the registry of `reference`; each server of `servers` has one of its own. */
function triedAt(reference: string, servers: readonly string[]): readonly string[] {
  const auths = Object.fromEntries(servers.map((server) => [server, { username: server, password: "s3cret" }]));
  return pullCredentials(reference, [secretOf(".dockerconfigjson", { auths })]).map(({ username }) => username);
}

describe("credentials for a registry", () => {
  it.each(["utf8", "utf16le"] as const)("are read from a file with a byte-order mark, in %s", (encoding) => {
    const file = Buffer.from('\uFEFF{"auths":{"localhost":{"username":"anna","password":"sträw"}}}\r\n', encoding);
    const secret = { ...secretOf("", ""), data: { ".dockerconfigjson": file.toBase64() } };
    expect(pullCredentials("localhost/tool", [secret])).toEqual([{ username: "anna", password: "sträw" }]);
  });

  it.each([
    ["127.0.0.1:5000/farm/tool:1", ["127.0.0.1:5000"]],
    ["registry.example.com/farm/tool@sha256:0123", ["https://registry.example.com/v2/"]],
    ["registry.example.com/farm/tool", ["registry.example.com/farm", "registry.example.com"]],
    ["eu.registry.example.com/tool", ["*.registry.example.com"]],
    ["eu1-docker.example.com/tool", ["eu*-d*r.example.com"]],
    ["localhost/tool", ["localhost"]],
    // Docker Hub has several names, and images there none.
    ["busybox", ["https://index.docker.io/v1/", "docker.io"]],
    ["farm/tool:1", ["docker.io/farm", "index.docker.io"]],
    ["docker.io/farm/tool:1", ["https://index.docker.io/v1/"]],
  ])("%s: %j, longer paths first", (reference, servers) => {
    expect(triedAt(reference, [...servers].reverse()).toSorted()).toEqual(servers.toSorted());
    const lengths = triedAt(reference, servers).map((server) => server.split("/").length);
    if (!servers.some((server) => server.startsWith("https"))) expect(lengths).toEqual(lengths.toSorted().reverse());
  });

  it.each([
    ["127.0.0.1:5000/farm/tool", ["127.0.0.1", "127.0.0.1:5001", "127.0.0.1:5000/other"]],
    ["registry.example.com/tool", ["example.com", "*.example.org", "*.com", "registryXexample.com"]],
    ["busybox", ["registry.example.com", "docker.io/farm"]],
    [`${"a".repeat(63)}.example.com/tool`, [`${"*a".repeat(60)}*b.example.com`]],
  ])("%s: none of %j", (reference, servers) => {
    expect(triedAt(reference, servers)).toEqual([]);
  });

  it("are read as `docker login` writes them, and as it once did", () => {
    const older = secretOf(".dockercfg", { "quay.io": { auth: base64("farm:s3c:ret"), email: "farm@example.com" } });
    expect(pullCredentials("quay.io/farm/tool", [older])).toEqual([{ username: "farm", password: "s3c:ret" }]);
    const unreadable = secretOf(".dockerconfigjson", '{"auths":');
    expect(() => pullCredentials("quay.io/farm/tool", [unreadable])).toThrow(/Secret pull is not what/);
    expect(pullCredentials("quay.io/farm/tool", [secretOf("password", "s3cret")])).toEqual([]);
  });
});
