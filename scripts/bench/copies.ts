/** Copies of a volume: what a small change of a database costs beside rsync and restic, and memory by the volume's size. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { byteText } from "#lib/byte-text.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { CopierProcess } from "#test/support/capabilities/volumes/linux/copier/copier-process.ts";
import { ProcessGroup } from "#test/support/capabilities/volumes/linux/copier/process-group.ts";
import type { BenchRun } from "./bench-run.ts";
import { leaves } from "./leftovers.ts";
import { makeLoopDisk } from "./loop-disk.ts";
import { residentMb, residentPeakMb } from "./process-figures.ts";

export async function copies(bench: BenchRun): Promise<void> {
  const sizes = bench.quick ? usualSizes.filter((_, index) => index % 2 === 0) : usualSizes;
  const parts: Record<string, () => Promise<unknown>> = {
    database: () => database(bench),
    memory: () => memory(bench, sizes),
    million: () => memory(bench, [{ files: 1_000_000, fileBytes: 10 }]),
  };
  const data: Record<string, unknown> = {};
  for (const name of bench.only === undefined ? ["database", "memory"] : [bench.only]) {
    const part = parts[name];
    if (part === undefined) throw new Error(`--only takes one of ${Object.keys(parts).join(", ")}`);
    data[name] = await part();
  }
  bench.keep(data);
}

function shell(script: string, ...args: readonly string[]): Promise<string> {
  return runLongCommand(["sh", "-ec", script, "sh", ...args]);
}

function newGroup(stack: AsyncDisposableStack): ProcessGroup {
  const group = stack.use(new ProcessGroup());
  stack.defer(leaves(() => group[Symbol.asyncDispose]()));
  return group;
}

/** Readings of 300 sensors, with an index by sensor: new rows change pages all over the file. */
const schema = "CREATE TABLE readings(sensor, at, value, note); CREATE INDEX by_sensor ON readings(sensor, at);";
const rows = (count: number) =>
  `
  WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT ${count})
  INSERT INTO readings SELECT abs(random()) % 300, (SELECT ifnull(max(rowid), 0) FROM readings) + i, random(), randomblob(64) FROM n;`.replaceAll(
    "\n",
    "",
  );

async function database({ directory }: BenchRun) {
  await using stack = new AsyncDisposableStack();
  const newDisk = async (name: string) => stack.adopt(await makeLoopDisk(directory, name), (disk) => disk.remove());
  const from = await newDisk("source");
  const to = await newDisk("target");
  const boards = newGroup(stack);
  const writers = newGroup(stack);
  const volume = join(from.directory, "volume");
  const file = join(from.directory, "volume/home.db");
  await shell('mkdir "$1"; sqlite3 "$2" "$3"', volume, file, `PRAGMA cache_size=-50000; ${schema}${rows(950_000)}`);
  const source = new CopierProcess(boards, join(from.directory, "scratch"));
  const target = new CopierProcess(boards, join(to.directory, "scratch"));
  const ours = () => source.copy(volume, target, join(to.directory, "bramble"), writers);
  const rsync =
    (name: string, ...options: string[]) =>
    async () => {
      const command = ["--archive", "--no-whole-file", "--stats", ...options, `${volume}/`, join(to.directory, name)];
      const text = (await runLongCommand(["rsync", ...command])).replaceAll(",", "");
      const total = (way: string) => Number(new RegExp(`Total bytes ${way}: (\\d+)`).exec(text)?.[1]);
      return { linkBytes: total("sent") + total("received") };
    };
  const restic = (...args: string[]) =>
    shell('RESTIC_PASSWORD=bench restic --no-cache --repo "$@"', join(to.directory, "restic"), ...args);
  await restic("init");
  const repositoryBytes = async () => Number.parseInt(await shell('du -sb "$1"', join(to.directory, "restic")), 10);
  const tools: Record<string, () => Promise<{ linkBytes: number; pausedMs?: number }>> = {
    Bramble: async () => {
      const { sent, received } = await ours();
      return { linkBytes: sent.sentBytes + received.sentBytes, pausedMs: sent.pausedMs };
    },
    rsync: rsync("rsync"),
    "rsync --inplace": rsync("inplace", "--inplace"),
    restic: async () => {
      const before = await repositoryBytes();
      await restic("backup", volume);
      return { linkBytes: (await repositoryBytes()) - before };
    },
  };
  const measure = async (title: string) => {
    console.log(`\n${title}`);
    const figures = [];
    for (const [name, run] of Object.entries(tools)) {
      const before = [await from.bytesWritten(), await to.bytesWritten()] as const;
      const startMs = performance.now();
      const { linkBytes, pausedMs } = await run();
      const tookMs = performance.now() - startMs;
      const atSource = (await from.bytesWritten()) - before[0];
      const atTarget = (await to.bytesWritten()) - before[1];
      figures.push({ name, linkBytes, atSource, atTarget, tookMs, pausedMs });
      const written = `written ${byteText(atTarget)} on the target and ${byteText(atSource)} on the source`;
      const paused = pausedMs === undefined ? "" : `, paused for ${pausedMs.toFixed(0)} ms`;
      console.log(`  ${name}: sent ${byteText(linkBytes)}, ${written}, ${tookMs.toFixed(0)} ms${paused}`);
    }
    return figures;
  };

  const first = await measure(`the first copy of ${byteText(Number(await shell('stat -c %s "$1"', file)))}`);
  await shell('sqlite3 "$1" "$2"', file, rows(1_000));
  const changed = await measure("1,000 rows added");
  await shell('cmp "$1" "$2"', file, join(to.directory, "bramble/files/home.db"));
  const unchanged = await measure("unchanged");

  writers.start(["sh", "-c", 'yes "$2" | sqlite3 "$1"', "sh", file, rows(1)]);
  await pause(1_000);
  const pausesMs = [];
  for (let round = 0; round < 5; round += 1) pausesMs.push(Math.round((await ours()).sent.pausedMs));
  console.log(`\nwhile SQLite commits without a break: paused for ${pausesMs.join(", ")} ms`);
  return { first, changed, unchanged, pausesMs };
}

interface VolumeSize {
  readonly files: number;
  readonly fileBytes: number;
}

const usualSizes: readonly VolumeSize[] = [
  { files: 1, fileBytes: 200e6 },
  { files: 1, fileBytes: 2e9 },
  { files: 20_000, fileBytes: 10 },
  { files: 200_000, fileBytes: 10 },
];

/** The first copy, one after a change, and one without. All files lie in one directory. */
async function memory({ directory }: BenchRun, sizes: readonly VolumeSize[]) {
  console.log("\nmore memory than at rest, at the peak of three copies");
  const figures = [];
  for (const { files, fileBytes } of sizes) {
    await using stack = new AsyncDisposableStack();
    const volume = join(directory, "volume");
    const place = join(directory, "place");
    stack.defer(async () => void (await shell('rm -rf "$@"', volume, place)));
    const make = 'mkdir "$1"; head -c "$2" /dev/urandom | split -a 7 -d -b "$3" - "$1/"';
    await shell(make, volume, String(files * fileBytes), String(fileBytes));
    const boards = newGroup(stack);
    const start = (name: string) => new CopierProcess(boards, join(directory, name));
    const source = start("source");
    const target = start("target");
    await Promise.all([source.port, target.port]);
    const pids = [source, target].map(({ child }) => child.pid ?? 0);
    // Resets the peak, which loading the program has set.
    for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, "5");
    const atRestMb = pids.map(residentMb);
    let programsMb = 0;
    const sampling = setInterval(() => {
      programsMb = Math.max(programsMb, othersMb(boards, pids));
    }, 100);
    stack.defer(() => clearInterval(sampling));
    const rounds = [];
    for (const change of ["true", 'echo more >>"$1/0000000"', "true"]) {
      await shell(change, volume);
      const startMs = performance.now();
      const { sent, received } = await source.copy(volume, target, place);
      rounds.push({ ...sent, tookMs: performance.now() - startMs, stallMs: Math.max(sent.stallMs, received.stallMs) });
    }
    const [sourceMb = 0, targetMb = 0] = pids.map((pid, index) => residentPeakMb(pid) - (atRestMb[index] ?? 0));
    figures.push({ files, fileBytes, sourceMb, targetMb, programsMb, rounds });
    const megabytes = `source ${sourceMb.toFixed(0)} MB, target ${targetMb.toFixed(0)} MB, programs ${programsMb.toFixed(0)} MB`;
    console.log(`  ${files} × ${byteText(fileBytes)}: ${megabytes}`);
    for (const { tookMs, sentBytes, pausedMs, stallMs } of rounds) {
      const times = `paused for ${pausedMs.toFixed(0)} ms, longest turn of the event loop ${stallMs.toFixed(0)} ms`;
      console.log(`    ${(tookMs / 1_000).toFixed(1)} s, sent ${byteText(sentBytes)}, ${times}`);
    }
  }
  return figures;
}

/** The memory of the programs that the copiers run, such as find, sort and perl. */
function othersMb(group: ProcessGroup, copiers: readonly number[]): number {
  const pids = readFileSync(join(group.path, "cgroup.procs"), "utf8").split("\n").filter(Boolean).map(Number);
  let total = 0;
  for (const pid of pids.filter((each) => !copiers.includes(each))) {
    try {
      // Between fork and exec, a child shares the copier's memory.
      if (/^(find|sort|perl|rm)$/m.test(readFileSync(`/proc/${pid}/comm`, "utf8"))) total += residentMb(pid) || 0;
    } catch {
      // It has ended.
    }
  }
  return total;
}
