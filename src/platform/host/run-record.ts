/** JSON files below `/run`, which tell the next process what this one has started. They are gone after a reboot. */
import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import type { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";

/** Reads a JSON record; undefined if it is missing or invalid. */
export async function readRunRecord<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const text = await readFile(path, "utf8").catch(() => "null");
  return jsonAs(schema, text);
}

/** Replaces the record atomically. */
export async function writeRunRecord(path: string, record: unknown, mode = 0o644): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  await writeFile(`${path}.new`, JSON.stringify(record), { mode });
  await rename(`${path}.new`, path);
}
