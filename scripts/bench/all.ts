/** Short runs of the benches that have a goal, and one table of what they measured. */
import { homedir } from "node:os";
import { join } from "node:path";
import { messageOf } from "../../src/lib/errors.ts";
import { type BenchRun, takeBoardOptions } from "./bench-run.ts";
import { chosenRows, type GoalRow } from "./goal-rows.ts";
import { type GoalFigure, goalTable, readLast, writeLast } from "./goals.ts";

/** A bench with its own options. */
interface Part extends Pick<BenchRun, "only" | "boards" | "like"> {
  readonly bench: string;
  readonly rows: readonly GoalRow[];
}

const parts: readonly Part[] = [
  { bench: "slow-voters", rows: ["slow-apply", "slow-block"], like: "pi-3" },
  { bench: "get-pods", rows: ["slow-get-pods"], like: "pi-3" },
  { bench: "start", rows: ["slow-start"], like: "pi-3", only: "times" },
  { bench: "power-on", rows: ["slow-power-on"], like: "pi-3" },
  { bench: "get-pods", rows: ["get-pods"] },
  { bench: "memory", rows: ["memory"], only: "Podman of Debian 13" },
  { bench: "pod-start", rows: ["pod-start"], only: "podman" },
  { bench: "boards", rows: ["template"], boards: 200, only: "template" },
  { bench: "api-server", rows: ["create-configmap", "create-pod"], only: "create" },
  { bench: "failover", rows: ["failover"], only: "paused" },
];

/** Where the figures are kept for the next run, unless `--out` names a file. */
export const lastFigures = join(
  process.env["XDG_STATE_HOME"] || join(homedir(), ".local/state"),
  "bramble/benchmarks.json",
);

export async function all(
  bench: BenchRun,
  benches: Readonly<Record<string, (run: BenchRun) => Promise<void>>>,
  path: string,
): Promise<void> {
  const last = readLast(path);
  const chosen = chosenRows(bench.only);
  const figures: GoalFigure[] = [];
  const failures: string[] = [];
  const run: BenchRun = {
    ...bench,
    quick: true,
    only: undefined,
    keep: () => {},
    wants: (row) => chosen.has(row),
    reached: (figure) => figures.push({ ...figure, build: bench.build }),
  };
  for (const { bench: name, rows, ...options } of parts) {
    if (!rows.some(run.wants)) continue;
    const part = benches[name];
    if (part === undefined) throw new Error(`there is no bench ${name}`);
    const obstacle = obstacleTo(name, bench);
    console.log(`\n# ${name}${obstacle === undefined ? "" : ` is left out: ${obstacle}`}`);
    if (obstacle !== undefined) continue;
    const begunAtMs = performance.now();
    await part({ ...run, ...options }).catch((error: unknown) => failures.push(`${name}: ${messageOf(error)}`));
    console.log(`# ${name} took ${((performance.now() - begunAtMs) / 1_000).toFixed(0)} s`);
  }
  console.log(`\n${goalTable(chosen, figures, last).join("\n")}`);
  writeLast(path, new Date().toISOString(), figures, last);
  console.log(`\nkept in ${path} for the next run`);
  if (failures.length > 0) throw new Error(`not everything was measured: ${failures.join("; ")}`);
}

function obstacleTo(name: string, { kubernetes, build }: BenchRun): string | undefined {
  if (build !== undefined && !takeBoardOptions.includes(name)) return "it cannot measure another build";
  if (name === "api-server" && kubernetes === undefined)
    return "it needs --kubernetes DIRECTORY, after scripts/kubernetes start DIRECTORY";
  return undefined;
}
