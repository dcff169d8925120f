/** Short runs of the benches that have a goal, and one table of what they measured. */
import { homedir } from "node:os";
import { join } from "node:path";
import { messageOf } from "../../src/lib/errors.ts";
import type { BenchRun } from "./bench-run.ts";
import { chosenRows, type GoalRow, goalRows } from "./goal-rows.ts";
import { type GoalFigure, goalTable, readLast, writeLast } from "./goals.ts";
import { type Resting, startRest } from "./rest.ts";

interface Part {
  readonly bench: string;
  readonly rows: readonly GoalRow[];
  /** The bench's own `--only`. */
  readonly only?: string;
  /** The bench's own `--boards`. */
  readonly boards?: number;
}

/** One API server of Kubernetes serves all rows about the API. */
const parts: readonly Part[] = [
  {
    bench: "api-server",
    rows: [
      "configmaps",
      "configmaps-p99",
      "pods",
      "pods-p99",
      "scheduled-pods",
      "kubectl",
      "lists",
      "lists-p99",
      "bindings",
      "watchers",
    ],
  },
  { bench: "commit", rows: ["commits", "device-bytes"] },
  { bench: "failover", rows: ["failover"], only: "paused" },
  { bench: "start", rows: ["start", "first-writes"] },
  { bench: "pod-start", rows: ["pod-start", "one-pod"] },
  { bench: "power-on", rows: ["power-on"] },
  { bench: "memory", rows: ["memory"] },
  { bench: "boards", rows: ["boards"], boards: 200 },
  { bench: "boards", rows: ["thousand-boards"], boards: 1_000 },
];

/** Where the figures are kept for the next run, unless `--out` names a file. */
export const lastFigures = join(
  process.env["XDG_STATE_HOME"] ?? join(homedir(), ".local/state"),
  "bramble/benchmarks.json",
);

export async function all(
  bench: BenchRun,
  benches: Readonly<Record<string, (run: BenchRun) => Promise<void>>>,
  path: string,
): Promise<void> {
  const last = readLast(path);
  const chosen = chosenRows(bench.only);
  const isPossible = (row: GoalRow) => bench.kubernetes !== undefined || goalRows[row].needsKubernetes !== true;
  const wanted = new Set([...chosen].filter(isPossible));
  const figures: GoalFigure[] = [];
  const failures: string[] = [];
  const run: BenchRun = {
    ...bench,
    quick: true,
    keep: () => {},
    wants: (row) => wanted.has(row),
    reached: (figure) => figures.push(figure),
  };
  const measure = async <T>(name: string, act: () => Promise<T>): Promise<T | undefined> => {
    console.log(`\n# ${name}`);
    const begunAtMs = performance.now();
    try {
      return await act();
    } catch (error) {
      failures.push(`${name}: ${messageOf(error)}`);
      return undefined;
    } finally {
      console.log(`# ${name} took ${((performance.now() - begunAtMs) / 1_000).toFixed(0)} s`);
    }
  };
  // Voters at rest need no processor time: everything else is measured during their five minutes.
  let resting: Resting | undefined;
  if (wanted.has("rest")) resting = await measure("writes before the rest", () => startRest({ ...run, quick: false }));
  for (const { bench: name, rows, only, boards = run.boards } of parts) {
    const part = benches[name];
    if (part === undefined) throw new Error(`there is no bench ${name}`);
    if (rows.some((row) => wanted.has(row))) await measure(name, () => part({ ...run, only, boards }));
  }
  if (resting !== undefined) await measure("rest", () => resting.finish());
  console.log(`\n${goalTable(chosen, figures, last).join("\n")}`);
  if (wanted.size < chosen.size)
    console.log("\nrows beside Kubernetes need --kubernetes DIRECTORY: scripts/kubernetes start DIRECTORY");
  writeLast(path, new Date().toISOString(), figures, last);
  console.log(`\nkept in ${path} for the next run`);
  if (failures.length > 0) throw new Error(`not everything was measured: ${failures.join("; ")}`);
}
