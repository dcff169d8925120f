/** The real restic on a volume and a disk in memory. Each run of restic takes half a second for its key. */
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { chownSync, linkSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { WhilePaused } from "#capabilities/volumes/contract/volume-access.ts";
import { fillDisk } from "#test/support/fill-disk.ts";
import { startSshServer } from "#test/support/ssh-server.ts";
import { shortId } from "../../contract/backup-catalogue.ts";
import type { Repository } from "../../contract/backup-jobs.ts";
import { fetchVolume } from "./fetch-volume.ts";
import { requireRepositoryDisk } from "./repository-disk.ts";
import { checkRepository, forgetSnapshots, listSnapshots, openRepository } from "./repository-work.ts";
import { Restic } from "./restic.ts";
import { saveVolume, saveVolumes } from "./save-volume.ts";
import { serveRepository } from "./serve-repository.ts";

const home = mkdtempSync(join(tmpdir(), "bramble-restic-test-"));
const disk = join(home, "disk");
const opened = new AsyncDisposableStack();
const path = join(disk, "backups");
const labels = { host: "home", timeMs: Date.UTC(2026, 0, 1), tags: ["test"] };
const free: WhilePaused = (lastPass) => lastPass();
const request = { labels, mayBeEmpty: false, pauseMsMax: 30_000, whilePaused: free };
const sh = (script: string, cwd = home) => execFileSync("sh", ["-ec", script], { cwd, encoding: "latin1" });
let servedAt = "";

const repositoryAt = (address: string, credentials: Repository["credentials"] = {}): Repository => ({
  address,
  place: "shed:/backups",
  allowSystemDisk: false,
  credentials: { password: "s3cret $(x) 'y'", ...credentials },
});
const open = async (repository: Repository) =>
  opened.use(await Restic.open(repository, "test", new AbortController().signal));
const served = () => open(repositoryAt(servedAt));

function volume(name: string, files: Readonly<Record<string, string | Buffer>>): string {
  mkdirSync(join(home, name));
  for (const [file, content] of Object.entries(files)) writeFileSync(join(home, name, file), content);
  return join(home, name);
}

beforeAll(async () => {
  sh("mkdir disk; mount -t tmpfs -o size=48m disk disk");
  expect(await openRepository(await open(repositoryAt(path)), true)).toMatchObject({ snapshots: [] });
  servedAt = opened.use(await serveRepository(path, "127.0.0.1")).address;
}, 60_000);

afterAll(async () => {
  await opened.disposeAsync();
  sh("umount --lazy disk");
  rmSync(home, { recursive: true });
});

it("restores a volume as it was while its writers were held, with owners, links and any names", async () => {
  const source = volume("pvc-a", { db: "first pass", plain: "x" });
  writeFileSync(Buffer.from(`${source}/caf\xe9`, "latin1"), "not UTF-8");
  writeFileSync(join(home, "outside"), "not the volume's");
  symlinkSync(join(home, "outside"), join(source, "link"));
  linkSync(join(source, "plain"), join(source, "twin"));
  for (const each of [source, join(source, "db")]) chownSync(each, 999, 70);
  sh("chmod 2750 .; mkfifo pipe", source);
  const listing = (directory: string) => sh("find . -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort", directory);
  let held = "";
  const whilePaused: WhilePaused = async (lastPass) => {
    writeFileSync(join(source, "db"), "last pass!");
    held = listing(source);
    return lastPass().finally(() => writeFileSync(join(source, "db"), "afterwards"));
  };
  const saved = await saveVolume(await served(), source, { ...request, whilePaused });
  expect(saved).toMatchObject({ files: 4, pausedMs: expect.toSatisfy((ms: number) => ms > 0) });
  const restored = await fetchVolume(await served(), saved.snapshot, volume("incoming", {}));
  expect(readFileSync(join(restored, "db"), "utf8")).toBe("last pass!");
  expect(listing(restored)).toBe(held);
});

it("saves a volume and a file in one pause, and leaves only an empty volume out", async () => {
  const files = volume("pvc-files", { 1: "" });
  const index = join(volume("app", { index: "1" }), "index");
  const sources = [files, volume("pvc-none", {}), index].map((directory) => ({ ...request, directory }));
  let holds = 0;
  const whilePaused: WhilePaused = (lastPass) => {
    holds += 1;
    sh(`touch ${files}/2; printf 2 >${index}`);
    return lastPass().finally(() => sh(`touch ${files}/3; printf 3 >${index}`));
  };
  const restic = await served();
  const { outcomes } = await saveVolumes(restic, sources, { ...request, whilePaused, needsAll: false });
  const [first, , last] = sources
    .map((source) => outcomes.get(source))
    .map((each) => (each && "snapshot" in each ? each.snapshot : ""));
  expect([holds, sources[1] && outcomes.get(sources[1])]).toMatchObject([1, { reason: "VolumeEmpty" }]);
  expect(sh("ls", await fetchVolume(restic, first ?? "", volume("files-back", {})))).toBe("1\n2\n");
  const file = await fetchVolume(restic, last ?? "", volume("index-back", {}), { mayBeFile: true });
  expect(readFileSync(file, "utf8")).toBe("2");
});

it("names a wrong password", async () => {
  const failed = listSnapshots(await open(repositoryAt(path, { password: "wrong" })));
  await expect(failed).rejects.toMatchObject({ reason: "WrongPassword" });
});

it("refuses a directory below an empty mount point", async () => {
  const unmounted = volume("unmounted", {});
  for (const address of [unmounted, join(unmounted, "backups"), join(unmounted, "a/b")])
    await expect(requireRepositoryDisk(repositoryAt(address), home)).rejects.toMatchObject({ reason: "DiskMissing" });
  await requireRepositoryDisk({ ...repositoryAt(unmounted), allowSystemDisk: true }, home);
  await requireRepositoryDisk(repositoryAt(path), home);
});

it("lets other boards neither remove nor replace a file, and nobody in without the password", async () => {
  const { origin, username, password } = new URL(servedAt.replace("rest:", ""));
  const headers = { authorization: `Basic ${btoa(`${username}:${password}`)}` };
  const key = sh("ls keys", path).trim();
  const status = async (method: string, at: string) =>
    (await fetch(`${origin}${at}`, { method, headers, ...(method === "POST" && { body: "other" }) })).status;
  expect((await fetch(`${origin}/config`)).status).toBe(401);
  expect(await status("GET", `/keys/${key}`)).toBe(200);
  expect(await status("DELETE", `/keys/${key}`)).toBe(403);
  expect(await status("POST", "/config")).toBe(403);
  expect(await status("POST", `/snapshots/${key}`)).toBe(400);
  expect(await status("GET", "/keys/..%2F..%2Ffiller")).toBe(404);
});

describe("with bad input", { tags: ["long"] }, () => {
  it("holds nobody still for a volume that does not change", async () => {
    const source = volume("pvc-quiet", { db: "x" });
    // Its times are rounded generously.
    await expect.poll(() => sh("find . -newerct '3 seconds ago'", source), { timeout: 10_000 }).toBe("");
    const whilePaused = () => Promise.reject(new Error("held"));
    expect(await saveVolume(await served(), source, { ...request, whilePaused })).toMatchObject({ pausedMs: 0 });
  });

  it("refuses a volume that has come up empty", async () => {
    const failed = saveVolume(await served(), volume("pvc-empty", {}), request);
    await expect(failed).rejects.toMatchObject({ reason: "VolumeEmpty" });
  });

  it("ends a pause at its limit", async () => {
    const failed = saveVolume(await served(), volume("pvc-slow", { db: "x" }), { ...request, pauseMsMax: 1 });
    await expect(failed).rejects.toMatchObject({ reason: "PauseTooLong" });
  });

  it("names a full disk at once, and can still remove backups", async () => {
    const filler = fillDisk(disk, 33 * 1024 * 1024);
    const failed = saveVolume(await served(), volume("pvc-large", { db: randomBytes(4_000_000) }), request);
    await expect(failed).rejects.toMatchObject({ reason: "DiskFull" });
    const restic = await open(repositoryAt(path));
    const [first, ...others] = (await openRepository(restic, false)).snapshots;
    await forgetSnapshots(restic, [shortId(first?.id ?? "")]);
    expect((await listSnapshots(restic)).snapshots).toHaveLength(others.length);
    rmSync(filler);
  });

  it("names the holder of a lock, and removes the lock when that has lost its power", async () => {
    const restic = await open(repositoryAt(path));
    sh("mkfifo gate");
    const behind = ["sh", "-c", `echo $$ >${home}/pid; exec "$@"`, "sh"];
    const holder = restic.run(["backup", `--exclude-file=${home}/gate`, `${home}/outside`], { behind }).catch(() => {});
    await expect.poll(() => sh("ls locks", path), { timeout: 30_000 }).toMatch(/^\w{64}\n$/);
    await expect(checkRepository(restic, false)).rejects.toMatchObject({
      reason: "Locked",
      message: expect.stringMatching(/by PID \d+/),
    });
    await openRepository(restic, false);
    expect(sh("ls locks", path)).toMatch(/^\w{64}\n$/);
    process.kill(Number(sh("cat pid")), "SIGKILL");
    await holder;
    // The power cut may also leave a lock's file empty.
    sh(`touch locks/${"0".repeat(64)}`, path);
    await openRepository(restic, false);
    await checkRepository(restic, true);
    sh(`rm -f locks/${"0".repeat(64)}`, path);
  });

  it("removes a lock without a signal to the unrelated process that has its PID now", async () => {
    const restic = await open(repositoryAt(path));
    const bystander = spawn("sleep", ["600"]);
    using _ending = { [Symbol.dispose]: () => bystander.kill() };
    // Before the power cut, restic had that PID. The shell's next child gets the one after `ns_last_pid`.
    const script = `echo ${(bystander.pid ?? 0) - 1} >/proc/sys/kernel/ns_last_pid; "$@" & wait`;
    const behind = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", script, "sh"];
    const powerCut = new AbortController();
    const gate = join(volume("before-the-cut", {}), "gate");
    sh(`mkfifo ${gate}`);
    const holder = restic.run(["backup", `--exclude-file=${gate}`, gate], { behind, signal: powerCut.signal });
    await expect.poll(() => sh("ls locks", path), { timeout: 30_000 }).toMatch(/^\w{64}\n$/);
    sh("cp -a locks ../left", path);
    powerCut.abort();
    await holder.catch(() => {});
    sh("mv ../left/* locks; rmdir ../left", path);
    await openRepository(restic, false);
    expect([bystander.signalCode, sh("ls locks", path)]).toEqual([null, ""]);
  });

  it("names a path that is too long, and holds nobody still for it", async () => {
    const source = volume("pvc-deep", { db: "x" });
    const nest = `perl -e 'for (1..25) { mkdir "n" x 200; chdir "n" x 200 }'`;
    sh(nest, source);
    using _removal = { [Symbol.dispose]: () => void sh(`rm -r ${source}`) };
    const whilePaused = () => Promise.reject(new Error("held"));
    await expect(saveVolume(await served(), source, { ...request, whilePaused })).rejects.toMatchObject({
      reason: "PathTooLong",
      message: expect.stringMatching(/more than 4096 bytes .*nnn.*: shorten/),
    });
  });

  it("creates no repository where there was one, or among other files", async () => {
    await expect(openRepository(await open(repositoryAt(join(disk, "gone"))), false)).rejects.toThrow(
      "there is no repository",
    );
    await expect(openRepository(await open(repositoryAt(disk)), true)).rejects.toThrow("has other files");
  });

  it("works over SFTP, and trusts neither a stranger's key nor a stranger's server", async () => {
    using server = await startSshServer(volume("sshd", {}), "127.0.0.1", ["Subsystem=sftp internal-sftp"]);
    const address = `sftp://root@127.0.0.1:${server.port}/${volume("nas", {})}/my backups`;
    const restic = await open(repositoryAt(address, server.secret));
    await openRepository(restic, true);
    const { snapshot } = await saveVolume(restic, volume("pvc-sftp", { db: "far away" }), request);
    expect(sh("cat db", await fetchVolume(restic, snapshot, volume("from-nas", {})))).toBe("far away");
    for (const key of ["ssh-privatekey", "known_hosts"] as const) {
      const stranger = await open(repositoryAt(address, { ...server.secret, [key]: server.stranger[key] }));
      await expect(openRepository(stranger, true)).rejects.toMatchObject({ reason: "AccessDenied" });
    }
  });

  it("finds damaged data", async () => {
    sh("for pack in data/*/*; do printf damage | dd of=$pack bs=1 seek=20 conv=notrunc status=none; done", path);
    await expect(checkRepository(await open(repositoryAt(path)), true)).rejects.toMatchObject({
      reason: "CheckFailed",
    });
  });
});
