/** Stands in for tar, and takes its time. An archive is JSON, which also tells whether its directory changed while it was read. */
import { readFileSync } from "node:fs";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { z } from "zod";
import type { Archiver } from "#agent/ports/files.ts";
import { type Clock, delay } from "#lib/clock.ts";
import type { Archive } from "../stage.ts";

/** Longer than a pod needs to start. */
const packMs = 10_000;
/** As in a tar file. */
const endMark = Buffer.alloc(1_024);

const archiveSchema = z.object({ files: z.record(z.string(), z.string()), hasChanged: z.boolean() });

export function slowArchiver(clock: Clock): Archiver {
  return {
    sizeOf: async () => 4_096,
    async *pack(directory, signal) {
      const files: Record<string, string> = {};
      const names = await readdir(directory);
      for (const name of names) files[name] = await readFile(join(directory, name), "utf8");
      yield Buffer.from(`{"files":${JSON.stringify(files)},`);
      await delay(clock, packMs, signal);
      signal.throwIfAborted();
      yield Buffer.from(`"hasChanged":${(await readdir(directory)).join() !== names.join()}}`);
      yield endMark;
    },
    async unpack(archive, directory, signal) {
      const { files } = parseArchive(await buffer(archive));
      for (const [name, content] of Object.entries(files)) {
        await writeFile(join(directory, name), content);
        await delay(clock, 1_000, signal);
        signal.throwIfAborted();
      }
    },
  };
}

export function readArchive(path: string): Archive {
  return parseArchive(readFileSync(path));
}

function parseArchive(bytes: Buffer): Archive {
  return archiveSchema.parse(JSON.parse(bytes.subarray(0, -endMark.length).toString()));
}
