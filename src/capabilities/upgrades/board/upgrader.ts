/** Carries out a board's orders to upgrade, one step at a time, and ends its trials. */

import { compareVersions } from "#api/release-version.ts";
import { byteText } from "#lib/byte-text.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import type { Logger } from "#lib/logger.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { UpgradeAnswer } from "../contract/board-report.ts";
import { type UpgradeOrder, type UpgradeTarget, upgradeTargets } from "../contract/orders.ts";
import type { ReleaseFile } from "../contract/release-list.ts";
import { checkOrderedRelease } from "./accept-release.ts";
import type { DataPath } from "./data-paths.ts";
import type { FoundSlots, Installed, Slots } from "./ports.ts";
import { type BoardCondition, evaluateTrial, parseTrialNote, serializeTrialNote } from "./trial.ts";

export interface UpgraderOptions {
  readonly architecture: string;
  /** Differs for each start of the program. */
  readonly runId: string;
  readonly slots: Readonly<Record<UpgradeTarget, FoundSlots>>;
  readonly log: Logger;
  condition(): BoardCondition;
  dataPaths(): readonly DataPath[];
  /** Free bytes on the download disk, after emptying the board's trash to make space for `needed` bytes. */
  freeBytes(needed: number): Promise<number>;
  /** The path of a completely downloaded blob. */
  findBlob(digest: string): Promise<string | undefined>;
  /** Unpacks a blob into a temporary file of at most `size` bytes. */
  unpack(path: string, size: number, signal: AbortSignal): Promise<{ readonly path: string } & AsyncDisposable>;
}

/** The answer to an order, and the action that follows once the answer is reported. */
export interface PlannedStep {
  readonly answer: UpgradeAnswer;
  readonly act?: (signal: AbortSignal) => Promise<void>;
}

type Verdict = Omit<UpgradeAnswer, "order"> & Pick<PlannedStep, "act">;

/** Space kept free for the fleet's state and the pods' logs. */
const reserveBytes = 32 * 2 ** 20;

export class Upgrader {
  readonly #options: UpgraderOptions;
  /** The hash of the file that this process staged. The slots record only its version, which two builds may share. */
  #staged: string | undefined;
  #failure: { readonly round: string; readonly message: string } | undefined;
  #isRestarting = false;

  constructor(options: UpgraderOptions) {
    this.#options = options;
  }

  /** Confirms or ends the trials that are due, even without an order. Returns whether a trial or restart is pending. */
  async resolveTrials(orders: readonly UpgradeOrder[]): Promise<boolean> {
    const { log, condition } = this.#options;
    for (const target of upgradeTargets) {
      const found = this.#options.slots[target];
      if (this.#isRestarting || "unavailable" in found) continue;
      const { trial, running: version } = await found.slots.read();
      if (trial === undefined) continue;
      const isRecalled = orders.some((order) => order.isBack && order.target === target && order.version === version);
      const verdict = isRecalled
        ? ({ type: "giveUp", cause: "the upgrade was rolled back" } as const)
        : evaluateTrial(target, trial, condition());
      if (verdict.type === "wait") return true;
      if (verdict.type === "giveUp") {
        log.warn("returning to the previous version", { target, version, cause: verdict.cause });
        await this.#restart(() => found.slots.abortTrial(verdict.cause));
      } else {
        await found.slots.confirmTrial();
        log.info("the new version is confirmed", { target, version });
      }
    }
    return this.#isRestarting;
  }

  /** Lets the slots count restarts for as long as the stage of the running version waits. Call it outside trials. */
  async updateWatches(orders: readonly UpgradeOrder[]): Promise<void> {
    for (const target of upgradeTargets) {
      const found = this.#options.slots[target];
      if ("unavailable" in found) continue;
      const { running, previous = running } = await found.slots.read();
      const order = orders.find((each) => each.isWatched && each.target === target && each.version === running);
      if (order === undefined || compareVersions(previous, running) >= 0) await found.slots.endWatch();
      else await found.slots.beginWatch(serializeTrialNote(order.round, this.#options.condition()));
    }
  }

  /** Plans the next step for an order, and changes nothing. `isTrying` is the result of `resolveTrials`. */
  async planNextStep(order: UpgradeOrder, keys: readonly string[], isTrying: boolean): Promise<PlannedStep> {
    const { act, message, ...verdict } = await this.#evaluateOrder(order, keys, isTrying);
    const answer = {
      order: order.id,
      ...verdict,
      ...(message !== undefined && { message: toOneLine(message, 500) }),
      ...(order.isWatched && verdict.state === "done" && { run: this.#options.runId }),
    };
    return { answer, ...(act && { act: (signal) => this.#runAndRecordFailure(order, act, signal) }) };
  }

  async #evaluateOrder(order: UpgradeOrder, keys: readonly string[], isTrying: boolean): Promise<Verdict> {
    const { target, version, round, isBack } = order;
    const found = this.#options.slots[target];
    if (isTrying) return { state: "trying" };
    if ("unavailable" in found) return { state: "unfit", message: found.unavailable };
    const installed = await found.slots.read();
    const { running, returned } = installed;
    if ((running === version) !== isBack) return { state: "done", running };
    if (returned !== undefined && parseTrialNote(returned.note).round === round)
      return {
        state: "returned",
        running,
        message: `${returned.from} was undone, and ${running} runs again: ${returned.cause}`,
      };
    if (this.#failure?.round === round) return { state: "failed", running, message: this.#failure.message };
    if (isBack) return { running, ...this.#planRollback(order, found.slots, installed) };
    const accepted = checkOrderedRelease(order, { ...found, architecture: this.#options.architecture, running, keys });
    if ("state" in accepted) return { running, ...accepted };
    return {
      running,
      file: accepted.file.name,
      ...(await this.#planInstallation(order, found.slots, installed, accepted.file)),
    };
  }

  /** Rolls back only to the version in the other slot, so an order cannot choose just any version. */
  #planRollback(order: UpgradeOrder, slots: Slots, { running, previous }: Installed): Verdict {
    if (previous === undefined || compareVersions(previous, running) > 0)
      return { state: "unfit", message: `it has no version before ${running} to go back to` };
    return this.#planRestart(previous, order, slots);
  }

  async #planInstallation(
    order: UpgradeOrder,
    slots: Slots,
    { staged }: Installed,
    file: ReleaseFile,
  ): Promise<Verdict> {
    const { step, version, blobs } = order;
    // Checked at every step, because a pod may have been added to the board since the last check.
    const obstacle = await slots.findObstacle?.(this.#options.dataPaths());
    if (obstacle !== undefined) return { state: "refused", message: obstacle };
    const digest = blobs.find(({ name }) => name === file.name)?.digest;
    const isStaged = staged === version && this.#staged === file.sha256;
    if (isStaged && (step === "stage" || step === "start")) return this.#planRestart(version, order, slots);
    const path = digest && (await this.#options.findBlob(digest));
    const shortage = isStaged ? undefined : await this.#findSpaceShortage(order, slots, file, path !== undefined);
    if (shortage !== undefined) return { state: "refused", message: shortage };
    if (step === "check") return { state: "checked" };
    if (digest === undefined)
      return { state: "refused", message: `${file.name} was not sent to the fleet: run bramble upgrade --to again` };
    const hindrance = this.#options.condition().faults.find(({ reason }) => reason === "ImageNotKept");
    if (path === undefined) return { state: "fetching", message: hindrance?.message };
    if (step === "fetch") return { state: "fetched" };
    const act = async (signal: AbortSignal) => {
      this.#staged = undefined;
      await using plain =
        digest === `sha256:${file.sha256}` ? undefined : await this.#options.unpack(path, file.size, signal);
      await slots.stage(version, file, plain?.path ?? path, signal);
      this.#staged = file.sha256;
    };
    return { state: "staging", act };
  }

  /** Plans the restart, but only while connected: an order read from the board's disk may have been withdrawn. */
  #planRestart(version: string, { step, round, target }: UpgradeOrder, slots: Slots): Verdict {
    const condition = this.#options.condition();
    if (step !== "start" || !condition.reachesFleet) return { state: "staged" };
    const act = () => {
      this.#options.log.info("restarting with another version", { target, version });
      return this.#restart(() => slots.start(version, serializeTrialNote(round, condition)));
    };
    return { state: "trying", act };
  }

  /** Returns a message if the disk is too full. A program needs space for its download, unpacked file and slot. */
  async #findSpaceShortage({ target, step }: UpgradeOrder, slots: Slots, file: ReleaseFile, isFetched: boolean) {
    const before = await slots.measureSpace(file);
    const blobBytes = isFetched || step !== "check" ? 0 : file.size / (target === "program" ? 2 : 1);
    const needed = reserveBytes + blobBytes + (target === "program" ? file.size + before.needed : 0);
    const free = await this.#options.freeBytes(needed);
    const short = [await slots.measureSpace(file), { needed, free }].find((each) => each.free < each.needed);
    return short && `its disk has too little space, and needs ${byteText(short.needed)}: delete files or volumes on it`;
  }

  async #restart(begin: () => Promise<void>): Promise<void> {
    await begin();
    this.#isRestarting = true;
  }

  async #runAndRecordFailure(
    { round, version }: UpgradeOrder,
    act: NonNullable<PlannedStep["act"]>,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      await act(signal);
    } catch (thrown) {
      signal.throwIfAborted();
      this.#failure = { round, message: withDiskRemedy(thrown) };
      this.#options.log.warn("cannot install a release", { version, cause: this.#failure.message });
    }
  }
}
