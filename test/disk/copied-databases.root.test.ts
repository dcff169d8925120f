/**
 * SQLite and PostgreSQL commit without a break in one volume, which is copied again and again, until both boards lose
 * their power. Then the copy is promoted, and the databases check it.
 */
import { once } from "node:events";
import { chmodSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, expect, it } from "vitest";
import { BlockCopier } from "#capabilities/volumes/linux/copier/block-copier.ts";
import { messageOf } from "#lib/errors.ts";
import { seededRandom } from "#lib/random.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { CopierProcess } from "#test/support/capabilities/volumes/linux/copier/copier-process.ts";
import { ProcessGroup } from "#test/support/capabilities/volumes/linux/copier/process-group.ts";
import { asPostgres, postgresDirectory } from "#test/support/postgres-programs.ts";
import { PowerCutDisk } from "#test/support/power-cut-disk.ts";
import { repetitions } from "#test/support/repetitions.ts";

const cuts = repetitions({ usual: 2, long: 100, variable: "BRAMBLE_COPY_CUTS" });
const directory = mkdtempSync(join(tmpdir(), "copied-databases-"));
chmodSync(directory, 0o1777);
afterAll(() => rmSync(directory, { recursive: true }));

const programs = join(postgresDirectory, "bin");
const client = [`--host=${directory}`, "--username=postgres"];
const psql = [join(programs, "psql"), ...client, "-XAtq", "--set=ON_ERROR_STOP=1"] as const;
const settings = [
  "listen_addresses=",
  `unix_socket_directories=${directory}`,
  "shared_buffers=1MB",
  "dynamic_shared_memory_type=mmap",
  // Frequent checkpoints write data files, and recycle the log's files.
  "min_wal_size=2MB",
  "max_wal_size=3MB",
];

/** The command that runs SQL on each database of a volume. */
const databases = {
  "SQLite with a rollback journal": (volume: string) => ["sqlite3", "-bail", join(volume, "journal.db")] as const,
  "SQLite with a write-ahead log": (volume: string) => ["sqlite3", "-bail", join(volume, "wal.db")] as const,
  PostgreSQL: () => psql,
};

const accounts = 5_000;
const schema = `
  CREATE TABLE transfers(id integer PRIMARY KEY, account integer);
  CREATE INDEX by_account ON transfers(account);
  CREATE TABLE accounts(id integer PRIMARY KEY, balance integer, filling text);
  WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < ${accounts})
  INSERT INTO accounts SELECT i, 0, '${"x".repeat(200)}' FROM n;`;
/** For awk. Each transfer prints its number once it is committed. */
const transfers = `BEGIN { for (;;) { id++; account = id * 7919 % ${accounts};
  printf "BEGIN; INSERT INTO transfers VALUES (%d, %d);", id, account;
  printf "UPDATE accounts SET balance = balance + 1 WHERE id = %d; COMMIT; SELECT %d;\\n", account, id } }`;
const totals = "SELECT coalesce(max(id), 0), count(*), (SELECT sum(balance) FROM accounts) FROM transfers;";

async function startPostgres(group: ProcessGroup, volume: string): Promise<void> {
  const options = ["-D", join(volume, "postgres"), ...settings.map((setting) => `--${setting}`)];
  // Its shared memory goes with its namespace, also when it is killed.
  const server = group.start(["unshare", "--ipc", ...asPostgres, join(programs, "postgres"), ...options]);
  const log: string[] = [];
  await new Promise<void>((resolve, reject) => {
    createInterface(server.stderr).on("line", (line) => {
      log.push(line);
      if (line.includes("ready to accept connections")) resolve();
    });
    server.on("close", () => reject(new Error(`PostgreSQL has ended:\n${log.join("\n")}`)));
  });
}

async function makeDatabases(group: ProcessGroup, volume: string): Promise<void> {
  await runLongCommand(["install", "-d", "--owner=postgres", volume]);
  const options = ["--no-locale", "--data-checksums", "--wal-segsize=1", "--no-sync"];
  await runLongCommand([...asPostgres, join(programs, "initdb"), ...options, join(volume, "postgres")]);
  await startPostgres(group, volume);
  await runLongCommand(psql, "CREATE EXTENSION amcheck");
  await runLongCommand(["sqlite3", join(volume, "wal.db"), "PRAGMA journal_mode=WAL"]);
  for (const command of Object.values(databases)) await runLongCommand(command(volume), schema);
  await runLongCommand(["sync", "--file-system", volume]);
}

/** For each database, the times at which its transfers were seen to be committed, by their numbers. */
const committed = new Map(Object.keys(databases).map((name) => [name, [] as number[]]));

async function startWriters(group: ProcessGroup, volume: string): Promise<void> {
  for (const [name, command] of Object.entries(databases)) {
    const last = Number.parseInt(await runLongCommand(command(volume), totals), 10);
    const times = committed.get(name) ?? [];
    // SQLite with a rollback journal may lose its last commit in a power cut. That number is used again.
    times.length = last + 1;
    const script = 'program=$1; shift; awk -v id="$0" "$program" | "$@"';
    const writer = group.start(["sh", "-c", script, String(last), transfers, ...command(volume)]);
    const lines = createInterface(writer.stdout).on("line", (id) => {
      times[Number(id)] = Date.now();
    });
    await once(lines, "line", { signal: AbortSignal.timeout(60_000) });
  }
}

/** Promotes a twin of the place, so that the next round finds the place as the power cut left it. Returns the copy's time. */
async function checkCopy(place: string, group: ProcessGroup): Promise<number> {
  const twin = join(directory, "twin");
  const volume = join(directory, "promoted");
  await runLongCommand(["cp", "--archive", place, twin]);
  const time = (await new BlockCopier(systemClock, join(directory, "scratch")).promote(twin, volume))?.time ?? 0;
  await startPostgres(group, volume);
  await runLongCommand([join(programs, "pg_amcheck"), ...client, "--heapallindexed", "--parent-check", "postgres"]);
  for (const [name, command] of Object.entries(databases)) {
    if (name !== "PostgreSQL")
      expect(await runLongCommand(command(volume), "PRAGMA integrity_check;"), name).toBe("ok\n");
    const [last = 0, count, balance] = (await runLongCommand(command(volume), totals)).split("|").map(Number);
    expect({ count, balance }, name).toEqual({ count: last, balance: last });
    const due = committed.get(name)?.findLastIndex((seenAt) => seenAt <= time) ?? 0;
    expect(due, name).toBeGreaterThan(0);
    expect(last, name).toBeGreaterThanOrEqual(due);
  }
  await group.kill();
  rmSync(volume, { recursive: true });
  return time;
}

it("every promoted copy is sound, and has everything up to its time", {
  timeout: 120_000 + cuts * 120_000,
}, async () => {
  const random = seededRandom(cuts);
  await using from = await PowerCutDisk.make(join(directory, "source"), "2G");
  await using to = await PowerCutDisk.make(join(directory, "target"), "2G");
  await using pod = new ProcessGroup();
  await using sourceBoard = new ProcessGroup();
  await using targetBoard = new ProcessGroup();
  const volume = join(from.directory, "volume");
  const place = join(to.directory, "place");
  const seen = { copies: 0, cutsWhileReceiving: 0, cutsWhileApplying: 0 };
  const isApplying = () => existsSync(join(place, "journal/copy.json"));
  let confirmedTime = 0;
  await makeDatabases(pod, volume);

  for (let cut = 0; cut < cuts; cut += 1) {
    const source = new CopierProcess(sourceBoard, join(from.directory, "scratch"));
    const target = new CopierProcess(targetBoard, join(to.directory, "scratch"));
    if (cut > 0) await startPostgres(pod, volume);
    await startWriters(pod, volume);
    const copy = async () => {
      confirmedTime = (await source.copy(volume, target, place, pod)).sent.time;
      seen.copies += 1;
    };
    // Two rounds in three recover from the last cut undisturbed.
    if (cut % 3 !== 1) await copy();
    else await Promise.all([source.port, target.port]);
    let failure: unknown;
    const copying = (async () => {
      for (;;) await copy();
    })().catch((thrown: unknown) => {
      failure = thrown;
    });

    // Half of the cuts wait for the moment when the copy's own files change.
    if (cut % 2 === 0) while (!isApplying() && failure === undefined) await pause(1);
    await pause(random.below(cut % 2 === 0 ? 150 : 1_500));
    expect(failure && messageOf(failure)).toBeUndefined();
    const cutTarget = () => to.cutPower().then(() => targetBoard.kill());
    const cutSource = () =>
      from.cutPower().then(async () => void (await Promise.all([sourceBoard.kill(), pod.kill()])));
    await Promise.all([cutTarget, cutSource].map((each) => pause(random.below(2) * random.below(100)).then(each)));
    await copying;
    await Promise.all([from.restart(), to.restart()]);

    if (isApplying()) seen.cutsWhileApplying += 1;
    else if (existsSync(join(place, "journal"))) seen.cutsWhileReceiving += 1;
    expect(await checkCopy(place, pod), `cut ${cut}`).toBeGreaterThanOrEqual(confirmedTime);
  }
  if (cuts < 20) return;
  console.log(
    seen,
    [...committed].map(([name, times]) => `${name}: ${times.length} commits`),
  );
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(0);
});
