/** A ManifestSource with the real git, and real servers for HTTPS and SSH. */
import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type GitServer, openGitServer } from "#test/support/git-server.ts";
import { configMap, openSourceFleet, type SourceFleet } from "#test/support/source-fleet.ts";

let fleet: SourceFleet;
let server: GitServer;
const secrets = "/api/v1/namespaces/default/secrets";

beforeEach(async () => {
  [fleet, server] = await Promise.all([openSourceFleet(), openGitServer()]);
  await fleet.create(secrets, { metadata: { name: "git" }, stringData: server.secret });
  await fleet.addSource({ git: { url: server.url, path: "./site/", secretName: "git" } });
  server.push({ "site/a.yaml": configMap("a"), "site/b.yaml": configMap("b"), "other/c.yaml": configMap("c") });
});
afterEach(() => {
  fleet[Symbol.dispose]();
  server[Symbol.dispose]();
});

async function withSecret(stringData: object): Promise<string> {
  await fleet.api.send("PUT", `${secrets}/git`, { metadata: { name: "git" }, stringData });
  return fleet.round();
}

const synced = (commit: string) => new RegExp(`^Synced: commit ${commit.slice(0, 10)} is applied`);
const both = { a: "1", b: "1" };

it("follows a branch, and fetches only the manifests of its folder", async () => {
  server.allowFilter();
  server.push({ "site/film.bin": randomBytes(300_000), "site/shared": { link: "../other" } });
  await fleet.round();
  expect(await fleet.values()).toEqual({ ...both, c: "1" });
  server.push({ "site/a.yaml": configMap("a", "2") });
  const commit = server.push({ "site/b.yaml": null });
  expect(await fleet.round()).toMatch(synced(commit));
  expect(await fleet.values()).toEqual({ a: "2", c: "1" });
  expect(server.traffic.bytes).toBeLessThan(20_000);

  const { bytes, requests } = { ...server.traffic };
  const { transactions } = fleet.api.store;
  await fleet.round();
  expect(server.traffic.requests - requests).toBe(3);
  expect(server.traffic.bytes - bytes).toBeLessThan(1_000);
  await fleet.changeLeader();
  await fleet.round();
  expect(fleet.api.store.transactions).toBe(transactions);
});

it("fetches the files that a Compose file names, and no others", async () => {
  server.allowFilter();
  const compose = "services: {web: {image: web:$TAG, volumes: [../other/web.conf:/web.conf:ro]}}";
  const files = { "site/compose.yaml": compose, "site/.env": "TAG=7", "other/web.conf": "listen" };
  const commit = server.push({ ...files, "site/film.bin": randomBytes(300_000) });
  expect(await fleet.round()).toMatch(synced(commit));
  const { body } = await fleet.api.get("/apis/apps/v1/namespaces/default/deployments/web");
  expect(body.spec.template.spec.containers[0].image).toBe("web:7");
  const secret = await fleet.api.get("/api/v1/namespaces/default/secrets/web-other-web-conf");
  expect(secret.body.data).toEqual({ "web.conf": btoa("listen") });
  expect(server.traffic.bytes).toBeLessThan(20_000);
});

it("follows a tag, and names the branches that there are", async () => {
  server.git("tag", "--annotate", "--message=first", "v1");
  const tagged = server.git("rev-parse", "HEAD");
  server.push({ "site/b.yaml": null });
  await fleet.change({ spec: { git: { branch: "master" } } });
  expect(await fleet.round()).toMatch(/^NotFound: .* has no branch master: .* such as main$/);
  await fleet.change({ spec: { git: { branch: null, tag: "v1" } } });
  expect(await fleet.round()).toMatch(synced(tagged));
  expect(await fleet.values()).toEqual(both);
});

it("says what is wrong with HTTPS, and deletes nothing meanwhile", async () => {
  await fleet.round();
  server.push({ "site/b.yaml": null });
  const { token, "ca.crt": ca } = server.secret;
  expect(await withSecret({ token })).toMatch(/^AccessDenied: .* has a certificate that cannot be verified/);
  expect(await withSecret({ "ca.crt": ca })).toContain("asks for a password");
  expect(await withSecret({ "ca.crt": ca, token: "old" })).toContain("refuses the token or password");
  server.traffic.isDown = true;
  const saved = { username: "git\n", password: `\uFEFF${token}\r\n`, "ca.crt": ca.replaceAll("\n", "\r\n") };
  expect(await withSecret(saved)).toMatch(/^Unreachable: .* cannot be reached \(.*502\)/);
  const { transactions } = fleet.api.store;
  await fleet.round();
  expect(fleet.api.store.transactions).toBe(transactions);
  server.traffic.isDown = false;
  await fleet.change({ spec: { git: { url: server.url.replace("fleet", "feet") } } });
  expect(await fleet.round()).toMatch(/^NotFound: .* is no repository/);
  expect(await fleet.values()).toEqual(both);
  await fleet.change({ spec: { git: { url: server.url } } });
  expect(await fleet.round()).toMatch(/^Synced/);
  expect(await fleet.values()).toEqual({ a: "1" });
});

it("fetches over SSH from the known host only, and leaves no key behind", async () => {
  const { url, secret, stranger } = await server.startSsh();
  await fleet.change({ spec: { git: { url } } });
  expect(await fleet.round()).toContain("lacks the key ssh-privatekey");
  expect(await withSecret({ ...secret, known_hosts: stranger.known_hosts })).toContain("has a host key that");
  expect(await withSecret({ ...stranger, known_hosts: secret.known_hosts })).toContain("refuses the key");
  const pasted = secret["ssh-privatekey"].trim().replaceAll("\n", "\r\n");
  expect(await withSecret({ ...secret, "ssh-privatekey": pasted })).toMatch(/^Synced/);
  const commit = server.push({ "site/b.yaml": null });
  expect(await fleet.round()).toMatch(synced(commit));
  expect(await fleet.values()).toEqual({ a: "1" });
  const kept = readdirSync(fleet.directory, { recursive: true, encoding: "utf8" });
  expect(kept.filter((path) => !/^[^/]+(\/repository|$)/.test(path))).toEqual([]);
});

it("fetches whole commits from a server that allows the filter, but refuses single files", async () => {
  server.allowFilter();
  const { url, secret } = await server.startSsh([]);
  await fleet.change({ spec: { git: { url } } });
  expect(await withSecret(secret)).toMatch(/^Synced/);
  const commit = server.push({ "site/b.yaml": configMap("b", "2") });
  expect(await fleet.round()).toMatch(synced(commit));
  expect(await fleet.values()).toEqual({ a: "1", b: "2" });
});

it("fetches the bases of a kustomization from outside its folder, and no other files", async () => {
  server.allowFilter();
  const commit = server.push({
    "site/kustomization.yaml": "resources: [a.yaml, b.yaml, ../other]",
    "other/kustomization.yaml": "resources: [c.yaml]\nnamePrefix: base-",
    "other/film.bin": randomBytes(300_000),
  });
  expect(await fleet.round()).toMatch(synced(commit));
  expect(await fleet.values()).toEqual({ ...both, "base-c": "1" });
  expect(server.traffic.bytes).toBeLessThan(20_000);
});

it("waits for a person's consent to a rewritten history, also under another leader", async () => {
  await fleet.round();
  for (let count = 0; count < 11; count += 1) server.git("commit", "--allow-empty", "--message=more");
  await fleet.changeLeader();
  const twelfth = server.push({});
  expect(await fleet.round()).toMatch(synced(twelfth));
  const commit = server.push({ "site/b.yaml": null }, "--amend");
  expect(await fleet.round()).toMatch(/^Rewritten/);
  await fleet.changeLeader();
  expect(await fleet.round()).toContain(`bramble.io/accept=${commit.slice(0, 10)}`);
  expect(await fleet.values()).toEqual(both);
  await fleet.change({ metadata: { annotations: { "bramble.io/accept": commit.slice(0, 10) } } });
  expect(await fleet.round()).toMatch(synced(commit));
  const amended = server.push({ "site/a.yaml": configMap("a", "2") }, "--amend");
  expect(await fleet.round()).toMatch(/^Rewritten/);
  await fleet.change({ spec: { git: { allowRewrites: true } } });
  expect(await fleet.round()).toMatch(synced(amended));
});

it("deletes nothing for a commit that is empty, has a link to outside, or is too large", async () => {
  await fleet.round();
  server.push({ site: null });
  expect(await fleet.round()).toMatch(/^Empty: commit \w+ is not applied: the repository has no folder/);
  server.push({ "site/README": "soon" });
  expect(await fleet.round()).toMatch(/^Empty: commit \w+ has no objects/);
  server.push({ "site/x.yaml": { link: "../../x.yaml" } });
  expect(await fleet.round()).toContain("the link site/x.yaml leads outside the repository");
  server.git("config", "core.compression", "0");
  server.push({ "site/x.yaml": configMap("x"), "film.bin": randomBytes(16_100_000) });
  expect(await fleet.round()).toMatch(/^TooLarge: .* more than 16 MB/);
  const { bytes } = server.traffic;
  await fleet.round();
  expect(server.traffic.bytes - bytes).toBeLessThan(1_000);
  expect(await fleet.values()).toEqual(both);
  const commit = server.push({ "film.bin": null }, "--amend");
  expect(await fleet.round()).toMatch(synced(commit));
});
