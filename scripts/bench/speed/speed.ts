/** This checkout beside an earlier commit, kubectl, Docker and Kubernetes: one table of ratios. */

import { messageOf, UsageError } from "#lib/errors.ts";
import { makeBuild } from "#test/lab/lab-builds.ts";
import type { BenchRun } from "../bench-run.ts";
import type { Figures } from "../figures.ts";
import { create } from "./create.ts";
import { firstApply } from "./first-apply.ts";
import { getPods } from "./get-pods.ts";
import { idleMemory } from "./idle-memory.ts";
import { powerOn } from "./power-on.ts";
import { revision } from "./revision.ts";
import { speedTable } from "./speed-table.ts";
import { start } from "./start.ts";
import { template } from "./template.ts";

interface Part {
  readonly rows: readonly string[];
  measure(bench: BenchRun, chosen: readonly string[]): Promise<void>;
}

const parts: readonly Part[] = [
  { rows: ["template", "small-board"], measure: template },
  { rows: ["revision"], measure: revision },
  { rows: ["start"], measure: start },
  { rows: ["get-pods"], measure: getPods },
  { rows: ["first-apply"], measure: firstApply },
  { rows: ["power-on"], measure: powerOn },
  { rows: ["create"], measure: create },
  { rows: ["idle-memory"], measure: idleMemory },
];

export const speedRows: readonly string[] = parts.flatMap(({ rows }) => rows);

export async function speed(bench: BenchRun): Promise<void> {
  const chosen = bench.only?.split(",") ?? speedRows;
  const unknown = chosen.find((row) => !speedRows.includes(row));
  if (unknown !== undefined) throw new UsageError(`no row is called '${unknown}': choose from ${speedRows.join(", ")}`);
  if (chosen.some((row) => row !== "revision")) await makeBuild(bench.beside, console.error);
  const figures: Figures = {};
  const report: BenchRun["report"] = (name, figure) => {
    figures[name] = figure;
    bench.report(name, figure);
  };
  const failures: string[] = [];
  for (const { rows, measure } of parts) {
    const name = rows.filter((row) => chosen.includes(row)).join(",");
    if (name === "") continue;
    const begunAtMs = performance.now();
    await measure({ ...bench, report }, chosen).catch((error: unknown) =>
      failures.push(`${name}: ${messageOf(error)}`),
    );
    console.error(`# ${name} took ${((performance.now() - begunAtMs) / 1_000).toFixed(0)} s`);
  }
  console.log(`\n${speedTable(figures, bench.beside, { hidesMissing: true })}`);
  if (failures.length > 0) throw new Error(`not everything was measured: ${failures.join("; ")}`);
}
