/** The containers that have been started again, in the file `restarts.json` of each pod's directory. */
import { open, readFile, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import { kernelDate } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { label } from "../pod/observed-pod.ts";
import { podsWithFiles } from "../pod/pods-with-files.ts";
import type { RuntimeContainer } from "../ports/runtime.ts";

const labelsSchema = z.record(z.string(), z.string());
const runSchema = z.object({
  id: z.string(),
  labels: labelsSchema,
  exitCode: z.number(),
  outOfMemory: z.boolean(),
  error: z.string(),
  startedAtMs: z.number().transform(kernelDate).optional(),
  finishedAtMs: z.number().transform(kernelDate).optional(),
});
const restartSchema = z.object({
  /** The id and the labels of the latest run. */
  id: z.string(),
  labels: labelsSchema,
  earlier: runSchema,
  /** False once the earlier run has been removed. */
  showsEarlier: z.boolean(),
});
/** By the engine's id. */
const fileSchema = z.record(z.string(), restartSchema);

export type Restart = z.infer<typeof restartSchema>;

export function toRecordedRun(run: RuntimeContainer): Restart["earlier"] {
  return runSchema.parse(run);
}

export class RestartRecords {
  readonly #podsDirectory: string;
  readonly #log: Logger | undefined;
  #byId = new Map<string, Restart>();

  private constructor(dataDir: string, log: Logger | undefined) {
    this.#podsDirectory = join(dataDir, "pods");
    this.#log = log;
  }

  /** For the agent, which is the only writer. */
  static async open(dataDir: string, log: Logger): Promise<RestartRecords> {
    const records = new RestartRecords(dataDir, log);
    await records.#readFiles();
    return records;
  }

  /** For a command, which reads the files again at each `refresh`. */
  static follow(dataDir: string): RestartRecords {
    return new RestartRecords(dataDir, undefined);
  }

  async refresh(): Promise<void> {
    if (this.#log === undefined) await this.#readFiles();
  }

  get(engineId: string): Restart | undefined {
    return this.#byId.get(engineId);
  }

  async set(engineId: string, restart: Restart): Promise<void> {
    this.#byId.set(engineId, restart);
    const uid = restart.labels[label.uid] ?? "";
    // A full disk must not hold up the pod. The record in memory serves until the agent restarts.
    await this.#writeFile(uid).catch((thrown: unknown) =>
      this.#log?.warn("cannot record the restart of a container", { pod: uid, error: messageOf(thrown) }),
    );
  }

  /** Writes nothing, because the record of a removed container is never asked for. */
  delete(engineId: string): void {
    this.#byId.delete(engineId);
  }

  /** Without its record, a container shows the labels of its first run. It still keeps its files. */
  async #readFiles(): Promise<void> {
    const read = async (uid: string) =>
      Object.entries(jsonAs(fileSchema, await readFile(this.#path(uid), "utf8").catch(() => "")) ?? {});
    const uids = [...(await podsWithFiles(this.#podsDirectory))];
    this.#byId = new Map((await Promise.all(uids.map(read))).flat());
  }

  async #writeFile(uid: string): Promise<void> {
    const path = this.#path(uid);
    const own = this.#byId.entries().filter(([, { labels }]) => labels[label.uid] === uid);
    await writeFile(`${path}.new`, JSON.stringify(Object.fromEntries(own)), { flush: true });
    await rename(`${path}.new`, path);
    await using directory = await open(dirname(path));
    await directory.sync();
  }

  #path(uid: string): string {
    return join(this.#podsDirectory, uid, "restarts.json");
  }
}
