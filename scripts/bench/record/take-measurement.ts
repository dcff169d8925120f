/** Runs one benchmark of a record in a process of its own, so that no crash or hang of it reaches the others. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { loadavg } from "node:os";
import { join } from "node:path";
import { z } from "zod";
import { type Figures, figuresSchema } from "../figures.ts";
import { leaves } from "../leftovers.ts";
import type { Measurement } from "./record-file.ts";

/** Twice what the longest one needs. */
const minutesMax = 70;

const resultsSchema = z.object({ figures: z.record(z.string(), z.unknown()), failure: z.string().optional() });

/** `lab` names its labs, and its file in `directory`. */
export async function takeMeasurement(words: readonly string[], lab: string, directory: string): Promise<Measurement> {
  const out = join(directory, `${lab}.json`);
  const begunAtMs = performance.now();
  const child = spawn(
    process.execPath,
    [join(import.meta.dirname, "../run.ts"), ...words, "--out", out, "--dir", directory],
    {
      env: { ...process.env, BRAMBLE_BENCH_LAB: lab },
      stdio: ["ignore", "inherit", "inherit"],
      timeout: minutesMax * 60_000,
    },
  );
  const exited = once(child, "exit");
  const ended = leaves(() => child.kill() && exited);
  const [status, signal] = await exited;
  ended();
  const results = resultsSchema.parse(existsSync(out) ? JSON.parse(readFileSync(out, "utf8")) : { figures: {} });
  return {
    method: words.map((word) => (word.includes(" ") ? `"${word}"` : word)).join(" "),
    minutes: (performance.now() - begunAtMs) / 60_000,
    load: loadavg()[0] ?? 0,
    figures: numbersOnly(results.figures),
    failure: status === 0 ? undefined : (results.failure ?? `it ended with ${status ?? signal}`),
  };
}

/** Leaves out the figures that came out as no number. */
function numbersOnly(figures: Readonly<Record<string, unknown>>): Figures {
  const each = Object.entries(figures).map(([name, figure]) => figuresSchema.safeParse({ [name]: figure }).data);
  return Object.assign({}, ...each);
}
