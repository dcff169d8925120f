/** A recorded run: when, what and where it measured, and the figures. docs/benchmarks.md is made from these files. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { type Figures, figuresSchema } from "../figures.ts";

/** The others take too long to be parts of `main`. */
export type RecordName = "main" | "working" | "fleet" | "images" | "demo";
export type Records = Readonly<Record<RecordName, BenchRecord | undefined>>;

const measurementSchema = z.object({
  /** What follows `npm run bench --`. */
  method: z.string(),
  minutes: z.number(),
  /** The machine's load average at its end. */
  load: z.number(),
  figures: figuresSchema,
  failure: z.string().optional(),
});
export type Measurement = z.infer<typeof measurementSchema>;

const recordSchema = z.object({
  date: z.iso.date(),
  commit: z.string(),
  /** The earlier commit of `speed`. */
  beside: z.string(),
  machine: z.object({ processor: z.string(), architecture: z.string(), cores: z.number(), memoryMb: z.number() }),
  /** The load average before the run, which is that of other programs. */
  load: z.number(),
  measurements: z.record(z.string(), measurementSchema),
});
export type BenchRecord = z.infer<typeof recordSchema>;

const pathOf = (name: RecordName) => join(import.meta.dirname, `${name}.json`);

export function readRecord(name: RecordName): BenchRecord | undefined {
  return existsSync(pathOf(name)) ? recordSchema.parse(JSON.parse(readFileSync(pathOf(name), "utf8"))) : undefined;
}

export function writeRecord(name: RecordName, record: BenchRecord): void {
  const rounded = (_: string, value: unknown) => (typeof value === "number" ? Number(value.toPrecision(5)) : value);
  writeFileSync(pathOf(name), `${JSON.stringify(record, rounded, 2)}\n`);
}

export function figuresOf(record: BenchRecord | undefined): Figures {
  return Object.assign({}, ...Object.values(record?.measurements ?? {}).map(({ figures }) => figures));
}
