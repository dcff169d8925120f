/** Links container logs for log collectors, and keeps the logs of removed containers within a budget. */
import { createWriteStream } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, relative } from "node:path";
import { pipeline } from "node:stream/promises";
import pLimit from "p-limit";
import type { UpkeepSettings } from "#api/rules/node-pressure/upkeep-settings.ts";
import { kernelLeadMs, kernelNow } from "#lib/clock.ts";
import { type KernelDate, kernelMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { SteadyAges } from "#lib/steady-ages.ts";
import { isEngineAway, slowDiskMs } from "../engine/engine-away.ts";
import { label } from "../pod/observed-pod.ts";
import type { Runtime } from "../ports/runtime.ts";
import { makeDirectories } from "../volumes/make-path.ts";
import { addFileSizes, keepFile, keptPath, listKeptFiles, occupiedBytes } from "./kept-files.ts";
import { linkLog, removeDeadLinks, removeIfEmpty, unlinkLog } from "./log-links.ts";
import { type LoggedContainer, readLogMetadata } from "./logged-container.ts";
import { filesOverBudget } from "./plan.ts";
import { truncatePartialEntry } from "./torn-log.ts";

export interface PodLogsOptions extends PartContext {
  readonly runtime: Runtime;
  readonly budget: UpkeepSettings["keptLogs"];
  /** `/var/log` on a board. */
  readonly linkDirectory: string;
  /** Returns a directory on the engine's file system. Throws `RuntimeUnavailableError`. */
  readonly findKeptDirectory: () => Promise<string>;
}

/** Scanning all kept files is slow on an SD card, so old files are removed in batches. */
const sweepMsMin = 60 * 60_000;
const sweepMsMax = 24 * 60 * 60_000;
/** The share of the log size limit that each clean-up frees in advance, so that not every new log needs one. */
const spareShare = 0.1;
/** A clean-up follows after this many new logs, which so bounds how far a workload exceeds its number. */
const newLogsMax = 50;
const copyMsMax = 30_000;

export class PodLogs {
  /** The runtime for the agent: it also links or keeps the log when a container starts or is removed. */
  readonly runtime: Runtime;
  readonly #options: PodLogsOptions;
  readonly #loop: PartLoop;
  readonly #ages: SteadyAges;
  /** Serializes file changes, because empty directories are removed. */
  readonly #turns = pLimit(1);
  #keptDirectory: string | undefined;
  #areLinked = false;
  #keptBytes = 0;
  /** Since the last clean-up. */
  #newLogs = 0;

  constructor(options: PodLogsOptions) {
    const { runtime } = options;
    this.#options = options;
    this.#ages = new SteadyAges(options.clock);
    this.runtime = {
      ...runtime,
      create: (spec) => this.#unlinkContinuedLog(spec.continues).then(() => runtime.create(spec)),
      start: (id) => runtime.start(id).then(() => void this.#linkStartedLog(id)),
      remove: (id) => this.#keepLogBeforeRemoval(id).then(() => runtime.remove(id)),
    };
    this.#loop = new PartLoop(
      {
        name: "logs",
        failure: {
          reason: "LogsNotKept",
          message: "pods' logs cannot be linked in /var/log or kept within their size limit",
          remedy: "check that /var/log and the engine's disk are writable and not full",
          condition: "Degraded",
        },
        isReportedElsewhere: isEngineAway,
        reconcileMsMax: slowDiskMs,
        reconcile: () => this.#reconcile(),
      },
      options,
    );
    this.#loop.wake();
  }

  async keptDirectory(): Promise<string> {
    this.#keptDirectory ??= await this.#options.findKeptDirectory();
    return this.#keptDirectory;
  }

  /** Removes all kept logs. Called when the disk is so full that pods would be evicted. */
  async dropKept(): Promise<void> {
    if (this.#keptBytes === 0) return;
    const directory = await this.keptDirectory();
    await this.#turns(() => rm(directory, { recursive: true, force: true }));
    this.#keptBytes = 0;
    this.#options.log.info("removed the logs of deleted pods because the disk is full");
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  async #reconcile(): Promise<Outcome> {
    const { runtime, linkDirectory } = this.#options;
    const outcome = await this.#removeLogsOverBudget();
    if (this.#areLinked) return outcome;
    await this.#turns(async () => {
      const all = (await runtime.list(label.uid)).flatMap((container) => readLogMetadata(container) ?? []);
      await removeDeadLinks(linkDirectory);
      for (const container of all) await linkLog(linkDirectory, container);
      for (const { logFile, endMs } of all)
        if (logFile !== undefined && endMs !== undefined) await truncatePartialEntry(logFile);
      this.#areLinked = true;
    });
    return outcome;
  }

  async #removeLogsOverBudget(): Promise<Outcome> {
    const { budget } = this.#options;
    const root = await this.keptDirectory();
    const before = this.#keptBytes;
    this.#newLogs = 0;
    const files = await addFileSizes(await listKeptFiles(root));
    const measureAgeMs = (date: KernelDate) => this.#measureAgeMs(date);
    const surplus = new Set(
      filesOverBudget(files, { ...budget, bytesMax: budget.bytesMax * (1 - spareShare) }, measureAgeMs),
    );
    for (const { path } of surplus) {
      const levels = relative(root, dirname(path)).split("/").length;
      await this.#turns(() => rm(path, { force: true }).then(() => removeIfEmpty(dirname(path), levels)));
    }
    const left = files.filter((file) => !surplus.has(file));
    // Logs saved during this clean-up may be counted twice until the next one.
    this.#keptBytes = left.reduce((sum, { bytes }) => sum + bytes, Math.max(0, this.#keptBytes - before));
    const dueMs = left.reduce(
      (first, { keptMs }) => Math.min(first, budget.ageMsMax - measureAgeMs(keptMs)),
      sweepMsMax,
    );
    return this.#keptBytes === 0 ? {} : { againMs: Math.max(dueMs, Math.min(sweepMsMin, budget.ageMsMax)) };
  }

  /** A kernel that is ahead of the fleet may have started so. Its lead does not count, or all logs would seem old. */
  #measureAgeMs(date: KernelDate): number {
    const { clock } = this.#options;
    return this.#ages.measureMs(kernelMs(date), kernelMs(kernelNow(clock))) - Math.max(0, kernelLeadMs(clock));
  }

  /** The next run of a container writes to the same path, and collectors would read its lines under two names. */
  async #unlinkContinuedLog(id: string | undefined): Promise<void> {
    const container = id === undefined ? undefined : await this.#findContainer(id);
    if (container === undefined) return;
    await this.#turns(() => unlinkLog(this.#options.linkDirectory, container).catch(() => {}));
  }

  /** Links the log of a started container. Never rejects, and no pod waits for it. */
  async #linkStartedLog(id: string): Promise<void> {
    try {
      await this.#turns(async () => {
        const container = await this.#findContainer(id);
        if (container !== undefined) await linkLog(this.#options.linkDirectory, container);
      });
    } catch {
      // Ignore the error here: the loop tries again, and reports the cause.
      this.#areLinked = false;
      this.#loop.wake();
    }
  }

  /** Keeps a container's log before its removal. Rejects only if the engine is down, so as not to block removal. */
  async #keepLogBeforeRemoval(id: string): Promise<void> {
    const { budget, linkDirectory, log } = this.#options;
    const container = await this.#findContainer(id);
    if (container === undefined) return;
    const root = await this.keptDirectory();
    const before = this.#keptBytes;
    await this.#turns(async () => {
      await unlinkLog(linkDirectory, container).catch(() => {});
      if (budget.bytesMax === 0) return;
      await this.#keepLog(root, container).catch((thrown: unknown) =>
        log.warn("cannot save the log of a removed container", { pod: container.pod, error: messageOf(thrown) }),
      );
    });
    if (this.#keptBytes > before) this.#newLogs += 1;
    const isOverBudget = this.#keptBytes > budget.bytesMax || this.#newLogs >= newLogsMax;
    // The first kept log also starts the expiry timer.
    if (isOverBudget || (before === 0 && this.#keptBytes > 0)) this.#loop.wake();
  }

  async #keepLog(root: string, container: LoggedContainer): Promise<void> {
    const { logFile, id } = container;
    const pathOf = (part: 0 | 1) => keptPath(root, container, part, kernelNow(this.#options.clock));
    if (logFile !== undefined) {
      this.#keptBytes += (await keepFile(`${logFile}.1`, pathOf(0))) + (await keepFile(logFile, pathOf(1)));
      return;
    }
    // The container has a log format that only the engine can read.
    const { asJsonLog } = await import("./log-file.ts");
    const path = pathOf(1);
    const all = { follow: false, timestamps: true, tailLines: undefined, sinceMs: undefined };
    await makeDirectories(dirname(path), 0o700);
    const file = createWriteStream(path, { mode: 0o600 });
    await pipeline(asJsonLog(this.#options.runtime.logs(id, all, AbortSignal.timeout(copyMsMax))), file);
    this.#keptBytes += occupiedBytes(file.bytesWritten);
  }

  async #findContainer(id: string): Promise<LoggedContainer | undefined> {
    const container = await this.#options.runtime.inspect(id);
    return container && readLogMetadata(container);
  }
}
