import { execFileSync } from "node:child_process";
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { cloneRepository, removeInterruptedClones } from "./clone-repository.ts";

let home: string;
let server: Server;
let url: string;
/** Resolves when somebody asks for the repository that never comes. */
const arrived = Promise.withResolvers<void>();

/** A repository with two commits, served as plain files. */
beforeAll(async () => {
  home = mkdtempSync(join(tmpdir(), "bramble-clone-"));
  const work = join(home, "work");
  mkdirSync(work);
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@b", ...args], { cwd: work, stdio: "pipe" });
  git("init", "--initial-branch=main");
  for (const text of ["one", "two"]) {
    writeFileSync(join(work, "page"), text);
    git("add", ".");
    git("commit", "--message", text);
    git("tag", text);
  }
  git("clone", "--bare", ".", join(home, "site.git"));
  execFileSync("git", ["update-server-info"], { cwd: join(home, "site.git") });
  server = createServer(({ url: path = "" }, response) => {
    const file = join(home, path.split("?")[0] ?? "");
    if (path.startsWith("/silent")) arrived.resolve();
    else if (path.startsWith("/private")) response.writeHead(401, { "www-authenticate": "Basic" }).end();
    else if (existsSync(file) && statSync(file).isFile()) response.end(readFileSync(file));
    else response.writeHead(404).end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.close();
  server.closeAllConnections();
  rmSync(home, { recursive: true });
});

const leftovers = () => readdirSync("/var/tmp").filter((name) => name.startsWith("bramble-git-"));

it("clones a repository for root, without hooks, at the revision that is asked for", async () => {
  const directory = join(home, "clone");
  await cloneRepository({ repository: `${url}/site.git`, revision: undefined }, directory);
  expect(readFileSync(join(directory, "page"), "utf8")).toBe("two");
  expect(statSync(join(directory, "page")).uid).toBe(0);
  expect(existsSync(join(directory, ".git/hooks"))).toBe(false);
  mkdirSync(join(home, "older"));
  await cloneRepository({ repository: `${url}/site.git`, revision: "one" }, join(home, "older"));
  expect(readFileSync(join(home, "older/page"), "utf8")).toBe("one");
  expect(leftovers()).toEqual([]);
});

it("makes files that every user can read, under the umask of the service", async () => {
  const directory = join(home, "readable");
  const umask = process.umask(0o077);
  await cloneRepository({ repository: `${url}/site.git`, revision: "one" }, directory).finally(() =>
    process.umask(umask),
  );
  const modes = ["", "page", ".git", ".git/HEAD"].map((name) => statSync(join(directory, name)).mode & 0o777);
  expect(modes).toEqual([0o755, 0o644, 0o755, 0o644]);
});

it.each([
  ["/private.git", undefined, /asks for a password/],
  ["/none.git", undefined, /not found/],
  ["/site.git", "three", /three/],
])("says at once what is wrong with %s at %s", async (path, revision, message) => {
  await expect(cloneRepository({ repository: `${url}${path}`, revision }, join(home, "bad"))).rejects.toThrow(message);
  expect(existsSync(join(home, "bad"))).toBe(false);
});

it("stops waiting for a silent server when the pod or the board ends", async () => {
  const abort = new AbortController();
  const source = { repository: `${url}/silent.git`, revision: undefined };
  const cloning = cloneRepository(source, join(home, "silent"), abort.signal);
  cloning.catch(() => {});
  await arrived.promise;
  abort.abort();
  await expect(cloning).rejects.toThrow("it was interrupted");
  expect(leftovers()).toEqual([]);
});

it("does not read repositories of the board", async () => {
  for (const repository of [join(home, "site.git"), `file://${home}/site.git`, `ext::cat ${home}/site.git`]) {
    await expect(cloneRepository({ repository, revision: undefined }, join(home, "bad"))).rejects.toThrow(/need a URL/);
  }
});

it("removes what a power cut has left, and nothing else", async () => {
  const made = [61_300, 1_000].map((user) => {
    const place = mkdtempSync("/var/tmp/bramble-git-earlier-");
    writeFileSync(join(place, "object"), "");
    chownSync(place, user, user);
    return place;
  });
  await removeInterruptedClones();
  expect(made.map((place) => existsSync(place))).toEqual([false, true]);
  for (const place of made) rmSync(place, { recursive: true, force: true });
});
