/** `bramble volume files` and its client, through a real API server to a real directory. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it, vi } from "vitest";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { boardErrorToApi } from "#apiserver/streams/board-refusal.ts";
import { listTrashedOnDisk } from "#capabilities/volumes/board/trash/trash.ts";
import { ClaimFiles, FileConflictError } from "#capabilities/volumes/contract/files/claim-files.ts";
import { comparePositions } from "#capabilities/volumes/contract/position.ts";
import { boardDiskCalls } from "#capabilities/volumes/linux/board-disk-calls.ts";
import { filesSocketOpener, openUpload, saveDownload } from "#capabilities/volumes/linux/files/client-ends.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import type { KubeconfigUser } from "#platform/host/clients/read-kubeconfig.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { copyFixture, describeTree, laterClock } from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";
import { copy } from "#test/support/capabilities/volumes/linux/copier/loopback-copy.ts";
import {
  benchClaim,
  benchClaimPath,
  benchVolumePath,
  FilesBench,
} from "#test/support/capabilities/volumes/linux/files-bench.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { eventually } from "#test/support/lib/eventually.ts";

const bench = await FilesBench.open();
const recorded: string[] = [];
const addPlugins = (): ApiPlugin[] => [
  { onStreamedChange: ({ user, what }) => void recorded.push(`${user}: ${what}`) },
];
const https = await TestHttps.open(0, new MetricRegistry(), bench, undefined, {}, { addPlugins });
await bench.install(https);
afterAll(async () => {
  await https.server.close();
  await bench[Symbol.asyncDispose]();
});

const { signal } = new AbortController();
const { caPem } = https.authority;
const server = `127.0.0.1:${https.server.port}`;
const certified = { caPem, certificatePem: https.administrator.cert, keyPem: https.administrator.key };
const socketsOf = (user: Omit<KubeconfigUser, "server" | "otherServers" | "fleet">) =>
  filesSocketOpener({ server: `https://${server}`, fleet: "test", otherServers: [], ...user }, signal);
const files = new ClaimFiles(socketsOf(certified), benchClaim);
const installed = bench.volume;
const outside = join(bench.scratch, "outside");
const inClaim = (path: string) => join(bench.directory, path);
const read = (path: string) => fs.readFileSync(inClaim(path), "utf8");
const put = (path: string, text: string, version?: string) =>
  files.put({ path, bytes: text.length, version }, [Buffer.from(text)]);
const get = (path: string) => files.get(path, () => {});
const listLitter = () => fs.readdirSync(bench.disk).filter((name) => name.startsWith(".incoming"));

async function patch(path: string, body: object): Promise<void> {
  const headers = { "content-type": "application/merge-patch+json" };
  const { status, json } = await https.ask(path, { method: "PATCH", headers, body: JSON.stringify(body) });
  expect(status, json.message).toBe(200);
}

const hold = (why: string | null) =>
  patch(benchClaimPath, { metadata: { annotations: { "bramble.io/copying": why } } });

function bramble(...words: string[]) {
  const connect = async () => connectionTo(new HttpsTransport({ server, ...certified }), { namespace: "shop" });
  const actions = { connect, connectToFiles: async () => socketsOf(certified), openUpload, saveDownload };
  return brambleCommand(["volume", "files", ...words], { actions, nowMs: Date.now() });
}

/** Begins a put, and resolves when its first half has left. */
async function beginPut(path: string) {
  const rest = Promise.withResolvers<string>();
  const begun = Promise.withResolvers<void>();
  async function* content() {
    yield Buffer.from("half");
    begun.resolve();
    yield Buffer.from(await rest.promise);
  }
  const outcome = files.put({ path, bytes: 8 }, content()).catch((thrown: Error) => thrown);
  await begun.promise;
  expect(listLitter()).toHaveLength(1);
  return { outcome, rest };
}

beforeEach(async () => {
  await Promise.all(bench.serving);
  expect(listLitter()).toEqual([]);
  bench.volume = installed;
  bench.isOnline = true;
  Object.assign(bench.calls, boardDiskCalls);
  await files.emptyTrash();
  for (const folder of [bench.directory, outside]) {
    fs.mkdirSync(folder, { recursive: true });
    execFileSync("find", [folder, "-mindepth", "1", "-delete"]);
  }
  fs.writeFileSync(inClaim("config"), "old");
  fs.writeFileSync(join(outside, "secret"), "secret");
});

describe("the command", () => {
  it("puts, lists and gets a file of several megabytes", async () => {
    const content = randomBytes(3_000_000);
    fs.writeFileSync(join(outside, "large"), content);
    expect((await bramble("put", "data", join(outside, "large"), "a/b/")).out).toBe("a/b/large in data is saved.\n");
    expect((await bramble("ls", "data", "a/b")).out).toMatch(/NAME\n0666 .* 3 MB .* large\n$/);
    expect((await bramble("put", "data", join(outside, "secret"), "a")).out).toBe("a/secret in data is saved.\n");
    expect((await bramble("get", "data", "/a/b/large", join(outside, "back"))).code).toBe(0);
    expect(fs.readFileSync(join(outside, "back")).equals(content)).toBe(true);
    expect((await bramble("get", "data", "a/b/large", outside)).err).toContain("already exists");
    expect((await bramble("get", "data", "a", outside)).err).toContain("a is a folder");
    expect(fs.readdirSync(outside).sort()).toEqual(["back", "large", "secret"]);
  });

  it("shows a working way back for a replaced file, which leaves the other files alone", async () => {
    const { out } = await bramble("put", "data", join(outside, "secret"), "config");
    await put("later", "stays");
    const [, command = ""] = /`bramble volume files (.*)`/.exec(out) ?? [];
    expect((await bramble(...command.split(" "))).out).toContain("config in data is restored.");
    expect([read("config"), read("later")]).toEqual(["old", "stays"]);
    expect((await bramble("trash", "data")).out).toMatch(/PATH\n\w{8} +6 B .* 7d +replaced +config\n$/);
    expect((await bramble("trash", "data", "--empty")).err).toContain("add --yes");
    expect((await bramble("trash", "data", "--empty", "--yes")).out).toContain("1 removed");
  });

  it("tells the history of each change, and of an emptied trash unless it was empty", async () => {
    recorded.length = 0;
    await bramble("rm", "data", "config");
    await bramble("rm", "data", "missing");
    await bramble("trash", "data");
    await bramble("trash", "data", "--empty", "--yes");
    await files.emptyTrash();
    expect(recorded).toEqual(["admin: a file removed", "admin: the trash emptied"]);
  });

  it("tells the history of a change whose answer is lost", async () => {
    await files.remove("config", false);
    recorded.length = 0;
    const open = bench.open.bind(bench);
    vi.spyOn(bench, "open").mockImplementationOnce(async (...request) => {
      const stream = await open(...request);
      stream.close();
      return stream;
    });
    await expect(files.emptyTrash()).rejects.toThrow();
    expect(recorded).toEqual(["admin: perhaps the trash emptied (no answer)"]);
  });

  it("removes a full folder only when asked, and restores it over the one that the application has made", async () => {
    await put("db/table", "rows");
    expect((await bramble("rm", "data", "db")).err).toContain("add --recursive");
    expect((await bramble("rm", "data", "/", "-r")).err).toContain("the top of a claim cannot be removed");
    expect((await bramble("rm", "data", "db", "-r")).code).toBe(0);
    await put("db/fresh", "");
    expect((await bramble("restore", "data", "db/")).out).toContain("What was there is in the trash");
    expect(fs.readdirSync(inClaim("db"))).toEqual(["table"]);
  });

  it("prints odd names as text that can be typed back", async () => {
    const name = Buffer.concat([Buffer.from("a\n\x1b[2J<b>"), Buffer.of(0xff)]);
    fs.writeFileSync(Buffer.concat([Buffer.from(inClaim("/")), name]), "odd");
    const text = "a\\x0a\\x1b[2J<b>\\xff";
    expect((await bramble("list", "data")).out.split("\n")[1]?.endsWith(` ${text}`)).toBe(true);
    expect((await bramble("remove", "data", text)).out).toContain(`${text} in data is removed`);
    await bramble("restore", "data", text);
    expect(fs.readdirSync(bench.directory, "buffer")).toContainEqual(name);
  });

  it.each(["exec db-0 -- ls", "cp db-0:/data/config config"])("is the advice of `%s` after a crash", async (line) => {
    const refuse = () => Promise.reject(boardErrorToApi({ reason: "NotFound", message: 'container not found ("db")' }));
    const { code, err } = await brambleCommand(line, { actions: { exec: refuse, copyFiles: refuse } });
    expect([code, err]).toEqual([1, expect.stringContaining("`bramble volume files` reaches the files")]);
  });

  it("takes the name of an application with one claim for data", async () => {
    const labels = { app: "till" };
    const volumes = ["data", "same-board"].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
    await https.fleet.send("POST", "/api/v1/namespaces/shop/persistentvolumeclaims", {
      metadata: { name: "same-board" },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    });
    const template = { metadata: { labels }, spec: { containers: [{ name: "till", image: "till" }], volumes } };
    const till = { metadata: { name: "till" }, spec: { selector: { matchLabels: labels }, template } };
    await https.fleet.send("POST", "/apis/apps/v1/namespaces/shop/deployments", till);
    expect((await bramble("list", "till")).out).toContain("config");
    expect((await bramble("list", "other")).err).toContain("the namespace shop has no claim other");
  });
});

describe("the claim's edge", () => {
  it("is not crossed by a link, which is itself listed, removed and restored", async () => {
    fs.symlinkSync(outside, inClaim("folder"));
    fs.symlinkSync("../../outside/secret", inClaim("file"));
    const attempts = [
      () => get("file"),
      () => get("folder/secret"),
      () => files.list("folder/secret"),
      () => put("file", "x"),
      () => put("folder/new/file", "x"),
      () => files.remove("folder/secret", true),
    ];
    for (const attempt of attempts) await expect(attempt()).rejects.toThrow("links are not followed");
    expect(await files.list("folder")).toMatchObject({ entry: { kind: "link", target: outside }, entries: [] });
    await files.restore((await files.remove("folder", true)).trashId ?? "");
    await files.remove("folder", true);
    await files.remove("file", false);
    await files.emptyTrash();
    expect(fs.readdirSync(join(bench.disk, ".trash"))).toEqual([]);
    expect(fs.readdirSync(outside)).toEqual(["secret"]);
  });

  it("is not crossed by a link that a pod swaps in during an upload, or before a restore", async () => {
    await put("sub/secret", "own");
    const { trashId = "" } = await files.remove("sub/secret", false);
    const { outcome, rest } = await beginPut("sub/secret");
    fs.rmdirSync(inClaim("sub"));
    fs.symlinkSync(outside, inClaim("sub"));
    rest.resolve("more");
    expect(`${await outcome}`).toContain("sub is a link");
    await expect(files.restore(trashId)).rejects.toThrow("sub is a link");
    expect(fs.readFileSync(join(outside, "secret"), "utf8")).toBe("secret");
  });

  it("never opens a FIFO", async () => {
    execFileSync("mkfifo", [inClaim("pipe")]);
    for (const attempt of [() => get("pipe"), () => put("pipe", "x"), () => files.list("pipe/x")])
      await expect(attempt()).rejects.toThrow("is a FIFO");
    expect((await files.remove("pipe", false)).trashId).toBeDefined();
  });
});

describe("a put", () => {
  it("keeps a file's owner and mode but no setuid, and gives new ones those of their folder", async () => {
    const { uid, gid } = process.getuid?.() === 0 ? { uid: 1234, gid: 99 } : fs.statSync(outside);
    fs.mkdirSync(inClaim("private"));
    for (const [path, mode] of Object.entries({ config: 0o4750, private: 0o750 })) {
      fs.chownSync(inClaim(path), uid, gid);
      fs.chmodSync(inClaim(path), mode);
    }
    await put("config", "new");
    await put("private/sub/file", "new");
    const modes = { config: 0o750, "private/sub": 0o750, "private/sub/file": 0o640 };
    for (const [path, mode] of Object.entries(modes))
      expect((await files.list(path)).entry).toMatchObject({ uid, gid, mode });
  });

  it("leaves the old file and no litter if it breaks off, or is shorter than announced", async () => {
    const { outcome, rest } = await beginPut("config");
    rest.reject(new Error("unplugged"));
    expect(`${await outcome}`).toContain("unplugged");
    await expect(files.put({ path: "new/config", bytes: 9 }, [Buffer.from("short")])).rejects.toThrow("size");
    await Promise.all(bench.serving);
    expect([read("config"), fs.readdirSync(bench.directory), listLitter()]).toEqual(["old", ["config"], []]);
    expect(await files.listTrash()).toEqual([]);
  });

  it("says that the disk is full", async () => {
    bench.calls.space = async () => ({ device: 1, sizeBytes: 1_000, freeBytes: 2 });
    await expect(put("config", "newer")).rejects.toThrow("config needs 5 B, and the board's disk has 2 B free");
  });

  it("tells the later of two edits", async () => {
    const { version } = (await get("config")).entry;
    await put("config", "one", version);
    await expect(put("config", "two", version)).rejects.toBeInstanceOf(FileConflictError);
    const { outcome, rest } = await beginPut("config");
    await put("config", "quick");
    rest.resolve("slow");
    expect(await outcome).toBeInstanceOf(FileConflictError);
    expect(read("config")).toBe("quick");
  });

  it("advances the position, and is refused on data that is behind", async () => {
    const readPosition = () => bench.directories.positionOf(bench.directory);
    await put("config", "one");
    const before = await readPosition();
    await put("config", "two");
    const position = await readPosition();
    expect(comparePositions(position, before)).toBe("newer");
    const ahead = position && { ...position, counter: position.counter + 5 };
    bench.volume = installed && { ...installed, status: { ...installed.status, position: ahead } };
    await expect(put("config", "three")).rejects.toThrow("may lack its newest data");
    expect((await get("config")).entry.bytes).toBe(3);
  });

  it("arrives in a copy with the next pass, as do a removal and a restore", async () => {
    const { copier, place, files: copied } = copyFixture({ clock: laterClock });
    const pass = async () => {
      await copy(copier, bench.directory, place);
      expect(await describeTree(copied)).toBe(await describeTree(bench.directory));
    };
    await put("db/table", "rows");
    await pass();
    const { trashId = "" } = await put("config", "new");
    await pass();
    expect(fs.readFileSync(join(copied, "config"), "utf8")).toBe("new");
    await files.remove("db", true);
    await files.restore(trashId);
    await pass();
    expect(fs.readdirSync(copied).map((name) => fs.readFileSync(join(copied, name), "utf8"))).toEqual(["old"]);
  });

  it("is refused during a restore, also one that begins during the upload", async () => {
    const { outcome, rest } = await beginPut("config");
    await hold("restoring from a file");
    rest.resolve("more");
    expect(`${await outcome}`).toContain("it is held (restoring from a file): try again");
    await expect(files.remove("config", false)).rejects.toThrow("it is held");
    expect((await files.list("")).entries).toHaveLength(1);
    await hold(null);
    expect(read("config")).toBe("old");
  });

  it("is refused during a move, and with a board that is offline", async () => {
    await patch(benchVolumePath, { spec: { move: { id: "1", to: "b2" } } });
    await expect(put("config", "new")).rejects.toThrow("it is moving to b2");
    await patch(benchVolumePath, { spec: { move: null } });
    bench.isOnline = false;
    await expect(put("config", "new")).rejects.toThrow(/on b1, which does not answer .* Start that board/);
  });
});

describe("the trash", () => {
  it("never takes a file for a volume, also after a restart that has lost its note", async () => {
    const { trashId } = await files.remove("config", false);
    expect(bench.directories.trash.entries).toEqual([]);
    fs.unlinkSync(join(bench.disk, ".trash", `${trashId}.json`));
    const { trash } = testDirectories(bench.disk);
    await trash.read(bench.disk);
    expect([trash.entries, trash.entriesAndFiles.length, await listTrashedOnDisk(bench.disk)]).toEqual([[], 1, []]);
  });

  it("gives a claim no other entry than its own files", async () => {
    fs.mkdirSync(join(bench.disk, "other"));
    await bench.directories.moveToTrash(join(bench.disk, "other"), "deleted");
    const [{ id = "" } = {}] = bench.directories.trash.entries;
    await expect(files.restore(id)).rejects.toThrow("the trash has no file");
    expect(await files.emptyTrash()).toEqual([]);
    await bench.directories.trash.remove(id, "emptied");
  });

  it("gives up the oldest replaced files first, past its limit", async () => {
    bench.calls.writeDurably = (path, text) => fs.promises.writeFile(path, text);
    bench.calls.syncDirectory = async () => {};
    const { trashId: removed } = await files.remove("config", false);
    const [first] = bench.directories.trash.entriesAndFiles;
    const note = first && { ...first.note, reason: "replaced" };
    for (let count = 1; note !== undefined && count < lifetimes.trashedFiles.countMax; count += 1)
      await bench.directories.trash.putWith(bench.disk, note, (path) => fs.promises.writeFile(path, ""));
    await put("config", "one");
    const { trashId: replaced } = await put("config", "two");
    const ids = (await files.listTrash()).map(({ id }) => id);
    expect([ids.length, ids[0], ids.at(-1)]).toEqual([lifetimes.trashedFiles.countMax, replaced, removed]);
    for (const { path } of bench.directories.trash.entriesAndFiles) fs.unlinkSync(path);
  });
});

it("lists a large folder in parts", async () => {
  const names = Array.from({ length: 1_200 }, (_, index) => `${index}`.padStart(4, "0"));
  for (const name of names) fs.writeFileSync(inClaim(name), "");
  expect((await bramble("list", "data")).err).toBe("701 more follow: add --after=0499\n");
  const { entries, more } = await files.list("", "0499");
  expect([entries.map(({ name }) => name), more]).toEqual([names.slice(500, 1_000), 201]);
});

describe("the rights", () => {
  /** A user whose role in one namespace has these rules. */
  async function addUser(name: string, namespace: string, rule: object) {
    const { fleet } = https;
    const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
    const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
    const ready = { apiGroups: [""], resources: ["pods"], verbs: ["list"] };
    await fleet.send("POST", accounts, { metadata: { name } });
    await fleet.send("POST", `${rbac}/roles`, { metadata: { name }, rules: [{ apiGroups: [""], ...rule }, ready] });
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name };
    const subjects = [{ kind: "ServiceAccount", name, namespace }];
    await fleet.send("POST", `${rbac}/rolebindings`, { metadata: { name }, roleRef, subjects });
    const { token } = (await fleet.send("POST", `${accounts}/${name}/token`, { spec: {} })).body.status;
    const asUser = { as: undefined, headers: { authorization: `Bearer ${token}` } };
    const pods = `/api/v1/namespaces/${namespace}/pods`;
    await eventually("the role applies", async () => (await https.ask(pods, asUser)).status === 200 || undefined);
    return socketsOf({ caPem, token });
  }
  const exec = { resources: ["pods/exec"], verbs: ["get", "create"] };

  it("are those of exec in the claim's namespace", async () => {
    const own = new ClaimFiles(await addUser("own", "shop", exec), benchClaim);
    expect((await own.remove("config", false)).path).toBe("config");
    const refused = [
      await addUser("reader", "shop", { resources: ["*"], verbs: ["get", "list", "watch"] }),
      await addUser("one-pod", "shop", { ...exec, resourceNames: ["data"] }),
      await addUser("neighbour", "default", exec),
    ];
    for (const sockets of refused)
      await expect(new ClaimFiles(sockets, benchClaim).list("")).rejects.toThrow('cannot create resource "pods/exec"');
  });

  it("reach neither another claim's volume nor a host path", async () => {
    const size = { storage: "1Gi" };
    const accessModes = ["ReadWriteOnce"];
    const claimFiles = async (name: string, volumeName: string | undefined) => {
      const spec = { accessModes, resources: { requests: size }, volumeName };
      await https.fleet.send("POST", "/api/v1/namespaces/default/persistentvolumeclaims", { metadata: { name }, spec });
      return new ClaimFiles(socketsOf(certified), { namespace: "default", name }).list("");
    };
    await expect(claimFiles("data", installed?.metadata.name)).rejects.toThrow("belongs to another claim");
    await https.fleet.send("POST", "/api/v1/persistentvolumes", {
      metadata: { name: "host", labels: { "bramble.io/board": "b1" } },
      spec: {
        accessModes,
        capacity: size,
        hostPath: { path: outside },
        claimRef: { namespace: "default", name: "host" },
      },
    });
    await expect(claimFiles("host", "host")).rejects.toThrow("was made by hand");
  });
});
