/** Each board of a lab has files of its own. The lab is that of `scripts/lab up --like pi-3`, so that the quick run starts one. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { testTimeZone } from "#test/support/service-settings.ts";
import { type Lab, upLab } from "./lab.ts";
import { boardPaths, labDirectory } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-own-files";
const scratch = mkdtempSync(join(tmpdir(), "bramble-own-files-"));
const shared = join(scratch, "shared");
const folders = ["/var/lib/bramble-compose", "/etc", "/home", "/mnt", "/opt", "/root", "/srv", "/tmp", "/usr/local"];
const lasting = [...folders, "/var/tmp", `/${name}`, scratch, labDirectory(name)].map((each) =>
  join(each, `${name}.txt`),
);
const passing = ["/dev", "/dev/shm", "/run", "/var/log"].map((each) => join(each, `${name}.txt`));
let lab: Lab;

const shell = (board: string, script: string, ...words: string[]) =>
  lab.on(board)(["sh", "-ec", script, "sh", ...words]);
const findOn = (board: string, paths: readonly string[]) => shell(board, 'ls -d "$@" 2>/dev/null || true', ...paths);

beforeAll(async () => {
  await removeLab(name);
  mkdirSync(shared);
  const boards = { boards: 2, voters: 1, like: "pi-3", systems: [], empty: true, bramble: false } as const;
  lab = await upLab({ name, ...boards, ownRegistry: true, shared: [shared], say: () => {} });
});
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true });
});

it("starts boards like a Pi 3, which know the lab's registry", async () => {
  expect(await shell("b1", "cat /proc/meminfo")).toMatch(/^MemTotal: +949328 kB$/m);
  expect(await shell("b1", "getent hosts registry.lab")).toContain("registry.lab");
});

it("keeps what a board writes from the machine and from other boards, and through a power cut", async () => {
  const all = [...lasting, ...passing];
  const inData = join(boardPaths(name, "b1").bramble, "note");
  await shell("b1", 'for path; do mkdir -p "$(dirname "$path")"; echo b1 >"$path"; done', ...all, inData);
  expect(all.filter((path) => existsSync(path))).toEqual([]);
  expect(await findOn("b2", [...all, inData])).toBe("");
  await expect(shell("b1", 'touch "$1"', import.meta.filename)).rejects.toThrow("Read-only file system");

  await shell("b1", "ln -sf /usr/share/zoneinfo/Asia/Tokyo /etc/localtime");
  await lab.kill("b1");
  const { root } = boardPaths(name, "b1");
  expect(lasting.map((path) => readFileSync(join(root, path), "utf8"))).toEqual(lasting.map(() => "b1\n"));
  await lab.start("b1");
  expect(await shell("b1", 'cat "$@"', ...lasting)).toBe("b1\n".repeat(lasting.length));
  expect(await findOn("b1", passing)).toBe("");
  expect(await shell("b1", "date +%z")).toBe("+0900\n");
});

it("shows a board the machine's files, which it changes only for itself", async () => {
  const path = join(scratch, "given");
  writeFileSync(path, "machine\n");
  expect(await shell("b1", 'echo b1 >>"$1"; cat "$1"', path)).toBe("machine\nb1\n");
  expect([readFileSync(path, "utf8"), await shell("b2", 'cat "$1"', path)]).toEqual(["machine\n", "machine\n"]);
});

it("shares a folder that a test asks for", async () => {
  const path = join(shared, "note");
  for (const board of ["b1", "b2"]) await shell(board, 'hostname >>"$1"', path);
  expect(readFileSync(path, "utf8")).toBe("b1\nb2\n");
});

it("gives a board its time zone by /etc/localtime, and no program the variable TZ", async () => {
  expect(await shell("b2", "readlink /etc/localtime; date +%z")).toBe(`/usr/share/zoneinfo/${testTimeZone}\n+0545\n`);
  expect(await shell("b2", "grep -lz ^TZ= /proc/[0-9]*/environ 2>/dev/null || true")).toBe("");
});
