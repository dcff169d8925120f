/** Records a run of the benchmarks whose figures the manual shows, and writes their page. */
import { arch, cpus, loadavg, totalmem } from "node:os";
import { join } from "node:path";
import { UsageError } from "#lib/errors.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { ownBuild } from "#test/lab/lab-builds.ts";
import type { BenchRun } from "../bench-run.ts";
import { earlierRelease } from "../fleet/fleet.ts";
import { benchLab } from "../on-lab.ts";
import { writePages } from "./pages.ts";
import { type BenchRecord, type RecordName, readRecord, writeRecord } from "./record-file.ts";
import { takeMeasurement } from "./take-measurement.ts";

/** The measurements of a stage run side by side: they mostly wait, and measure no time. */
type Stage = Readonly<Record<string, readonly string[]>>;

function stagesOf(name: RecordName, beside: string): readonly Stage[] {
  if (name === "working") {
    const working = (engine: string) => ["working", "--only", `${engine} of Debian 13`];
    return [{ podman: working("Podman"), docker: working("Docker") }];
  }
  if (name === "fleet") {
    // A metered board reports every 15 minutes, which hardly counts beside 0.8.0's other bytes.
    return ["sites", "lan", "simulated"].flatMap((layout) => [
      { [layout]: ["fleet", "--only", layout, "--builds", ownBuild, "--seconds", "900"] },
      { [`${layout}-earlier`]: ["fleet", "--only", layout, "--builds", earlierRelease, "--seconds", "180"] },
    ]);
  }
  if (name === "images")
    return [
      Object.fromEntries(["differences", "upgrade", "small-board"].map((part) => [part, ["images", "--only", part]])),
    ];
  if (name === "demo") return [{ demo: ["first-demo", "--quick"] }];
  const speed = (rows: string) => ["speed", "--only", rows, "--beside", beside];
  return [
    { memory: ["memory", "--quick"], idle: ["idle", "--seconds", "120"], "idle-memory": speed("idle-memory") },
    { template: speed("template,small-board") },
    ...["revision", "start", "get-pods", "first-apply", "power-on", "create"].map((row) => ({ [row]: speed(row) })),
    ...["failover", "board-loss", "rollout"].map((bench) => ({ [bench]: [bench, "--quick"] })),
  ];
}

/** With `--only`, it repeats some measurements of a record of this commit, such as one that failed. */
export async function record(name: RecordName, { only, beside, directory }: BenchRun): Promise<void> {
  const commit = await cleanCommit();
  const recorded = only === undefined ? newRecord(commit, beside) : readRecord(name);
  if (recorded?.commit !== commit)
    throw new UsageError(`the record is not of ${commit}: record it anew, without --only`);
  const stages = stagesOf(name, recorded.beside);
  const names = stages.flatMap((stage) => Object.keys(stage));
  const chosen = only?.split(",") ?? names;
  const unknown = chosen.find((each) => !names.includes(each));
  if (unknown !== undefined)
    throw new UsageError(`no measurement is called '${unknown}': choose from ${names.join(", ")}`);
  const take = async ([each, words]: readonly [string, readonly string[]]) => {
    console.log(`\n# ${each}`);
    recorded.measurements[each] = await takeMeasurement(words, `${benchLab}${names.indexOf(each)}`, directory);
    writeRecord(name, recorded);
    writePages();
  };
  for (const stage of stages)
    await Promise.all(
      Object.entries(stage)
        .filter(([each]) => chosen.includes(each))
        .map(take),
    );
  const failed = names.filter((each) => recorded.measurements[each]?.failure !== undefined);
  if (failed.length > 0) throw new Error(`the rest is recorded: repeat what failed with --only ${failed.join(",")}`);
}

/** Throws `UsageError` if the code differs from the commit that the record would name. */
async function cleanCommit(): Promise<string> {
  const git = (...words: string[]) => runCommand(["git", "-C", join(import.meta.dirname, "../../.."), ...words]);
  const changed = await git("status", "--porcelain", "--", "*.ts", "*.tsx");
  if (changed !== "") throw new UsageError(`a record names its commit, so commit these first:\n${changed}`);
  return (await git("rev-parse", "--short=9", "HEAD")).trim();
}

function newRecord(commit: string, beside: string): BenchRecord {
  const processor = cpus()[0]?.model.trim() ?? "unknown";
  const machine = { processor, architecture: arch(), cores: cpus().length, memoryMb: Math.round(totalmem() / 1e6) };
  return {
    date: new Date().toISOString().slice(0, 10),
    commit,
    beside,
    machine,
    load: loadavg()[0] ?? 0,
    measurements: {},
  };
}
