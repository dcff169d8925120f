/** Carries out this board's role for one copied volume: sends it, keeps a copy, promotes it, or clears old data. */

import pLimit from "p-limit";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import { type CopyPlan, staleAfterMs } from "../../contract/copy-plan.ts";
import type { CopyReport, ReportedCopy } from "../../contract/copy-report.ts";
import { toBranchEnd } from "../../contract/position.ts";
import type { TrashReason } from "../../contract/volume-report.ts";
import { copyingStateOf, isTakingOver, stateOf } from "../../contract/volume-state.ts";
import type { CopyLink } from "../transfer/ports.ts";
import type { CopySenders } from "./copy-senders.ts";
import { FormerDirectories } from "./former-directories.ts";
import { type Offer, writeLine } from "./greeting.ts";
import { LocalCopy } from "./local-copy.ts";
import type { Moments } from "./moments.ts";
import { explainPassRefusal, hasRoleInPlan, judgePass, type Presence, toDirectoryReport } from "./plan.ts";
import { type CopyContext, getCompletedPromotion, type PlannedVolume, type VolumeRecord } from "./ports.ts";
import { planRemovals } from "./removals/plan.ts";
import { StandbyDuty } from "./standby-duty.ts";
import { StoredRecord } from "./stored-record.ts";

/** How often to check for the volume's directory, which is created when its first pod starts. */
const directoryEveryMs = 2_000;
const orphanEveryMs = 60_000;
/** How often to check for a missing disk, which may be mounted long after the board has started. */
const diskEveryMs = 10_000;

export interface DutyOptions {
  readonly name: string;
  readonly record: VolumeRecord;
  /** The report of an earlier process. It is used until the disk has been read. */
  readonly report: CopyReport | undefined;
  readonly senders: CopySenders;
  readonly moments: Moments;
  readonly onChange: () => void;
}

export class VolumeDuty {
  readonly localCopy: LocalCopy;
  readonly standby: StandbyDuty;
  /** The report for the leader; undefined once the board has no role and no copy for this volume. */
  report: CopyReport | undefined;
  /** True if the board has a complete copy of a volume that no longer exists in the fleet. */
  isOrphan = false;
  readonly #context: CopyContext;
  readonly #options: DutyOptions;
  readonly #loop: PartLoop;
  /** Serializes all access to the copy and the record. */
  readonly #turns = pLimit(1);
  readonly #record: StoredRecord;
  readonly #former: FormerDirectories;
  #volume: PlannedVolume | undefined;
  #isInStep = false;
  #hasBegun = false;
  #isOpen = false;
  #incoming: { readonly from: string; readonly epoch: number; readonly ending: AbortController } | undefined;
  #frozen: ReportedCopy | undefined;
  #took: number | undefined;
  #presence: Presence = {};
  /** Why the files of the copy cannot be found. */
  #absence: string | undefined;

  constructor(context: CopyContext, options: DutyOptions) {
    this.#context = context;
    this.#options = options;
    this.#record = new StoredRecord(context.files, options.name, options.record);
    this.report = options.report ?? {};
    this.localCopy = new LocalCopy(context, {
      name: options.name,
      directory: options.record.directory,
      earlier: options.report?.copy,
      moments: options.moments,
      onChange: () => this.wake(),
    });
    this.standby = new StandbyDuty(context, this.#record, this.localCopy);
    this.#former = new FormerDirectories(context, this.#record);
    // Discards health reports: a volume's problem is shown on its claim, and does not degrade the board.
    const health = { set() {}, recordRepair() {} };
    const failure = { reason: "CopyFailed", message: "", remedy: "", condition: "Degraded" } as const;
    const part = { name: `copy of ${options.name}`, failure, reconcileMsMax: Number.POSITIVE_INFINITY };
    this.#loop = new PartLoop({ ...part, reconcile: () => this.#reconcile() }, { ...context, health });
  }

  /** Sets the desired state. Nothing is removed or put aside unless a voter has confirmed the slice (`isInStep`). */
  update(volume: PlannedVolume | undefined, isInStep: boolean): void {
    if (this.#hasBegun && isInStep === this.#isInStep && sameJson(volume, this.#volume)) return;
    this.#hasBegun = true;
    this.#volume = volume;
    this.#isInStep = isInStep;
    const refusal = this.#incoming && this.#findRefusalReason(this.#incoming.from, this.#incoming.epoch);
    if (refusal !== undefined) this.#incoming?.ending.abort(new Error(refusal));
    this.#loop.wake();
  }

  wake(): void {
    this.#loop.wake();
  }

  /** Answers the offer, and receives the pass. Every failure is sent to the source, which reports it. */
  async receive(from: string, offer: Offer, link: CopyLink): Promise<void> {
    const offeredMs = this.#context.clock.monotonicMs();
    const refusal = this.#findRefusalReason(from, offer.epoch);
    if (refusal !== undefined) return writeLine(link, { refusal });
    // Aborts any earlier pass: the source runs one at a time, so that connection must be dead.
    this.#incoming?.ending.abort(new Error("the volume's board has started another update of the copy"));
    const incoming = { from, epoch: offer.epoch, ending: new AbortController() };
    this.#incoming = incoming;
    try {
      await this.#turns(() => this.#receivePass(offer, offeredMs, link, incoming.ending.signal));
    } finally {
      if (this.#incoming === incoming) this.#incoming = undefined;
      this.#loop.wake();
    }
  }

  async stop(): Promise<void> {
    this.#volume = undefined;
    this.#isInStep = false;
    this.#incoming?.ending.abort(new Error("the board is stopping"));
    await this.#loop.stop();
    await this.localCopy.checks.stop();
    await this.#turns(async () => {});
  }

  #findRefusalReason(name: string, epoch: number): string | undefined {
    const { node } = this.#context;
    if (this.#record.value.promoted !== undefined)
      return `${node} has promoted its copy, as the standby of the claim's pod`;
    return explainPassRefusal(this.#volume?.plan, node, { name, epoch });
  }

  async #receivePass(offer: Offer, offeredMs: number, link: CopyLink, signal: AbortSignal): Promise<void> {
    try {
      signal.throwIfAborted();
      await this.#context.files.requireDisk(this.#record.value.directory);
      if (!this.#isOpen) await this.localCopy.open();
      const copy = { epoch: this.#record.value.copy?.epoch ?? 0, position: this.localCopy.position };
      const verdict = judgePass(offer, copy);
      if (verdict === "refuse") return await this.#refuseOlderData(link);
      if (verdict === "replace") await this.#giveUpCopy("replaced");
      await this.#record.update({ copy: this.#record.value.copy ?? { epoch: 0 } });
    } catch (thrown) {
      return writeLine(link, { refusal: toOneLine(messageOf(thrown), 400) });
    }
    await writeLine(link, { kept: this.localCopy.position && toBranchEnd(this.localCopy.position) });
    this.#isOpen = false;
    await this.localCopy.receive(offer, offeredMs, link, signal);
    this.#isOpen = true;
    this.#absence = undefined;
    this.standby.notePass();
    await this.#record.update({ copy: { epoch: offer.epoch } });
  }

  #refuseOlderData(link: CopyLink): Promise<void> {
    const { node } = this.#context;
    const ahead = this.localCopy.position;
    this.localCopy.revealPosition();
    const refusal =
      ahead === undefined
        ? `${node} has a copy from a board that had the volume more recently, which can happen after a restore of the fleet or the loss of a standby: see bramble volume strays; then promote that copy, or remove the claim's copies`
        : `${node} keeps its copy, which may have changes that the volume lacks: promote that copy, or see the claim's conditions`;
    return writeLine(link, { refusal, ahead });
  }

  async #reconcile(): Promise<Outcome> {
    const volume = this.#volume;
    try {
      this.standby.checkAge(volume);
      const sendMs = await this.#updateSourceState(volume);
      // Skips the directories during a transfer, which may take hours. Still reports, as the copy may become stale.
      const isReceiving = this.#incoming?.ending.signal.aborted === false;
      if (!isReceiving) await this.#turns(() => this.#reconcileDirectories(volume, this.#isInStep));
      if (this.#isOpen || this.localCopy.isComplete) this.#publishReport(volume, this.#absence);
      if (this.#absence !== undefined) return { againMs: diskEveryMs };
      const staleMs = volume && this.localCopy.isComplete ? this.localCopy.msUntilStale(staleAfterMs(volume.plan)) : 0;
      return { againMs: sendMs ?? (this.isOrphan ? orphanEveryMs : staleMs > 0 ? staleMs : undefined) };
    } catch (thrown) {
      this.#publishReport(volume, toOneLine(messageOf(thrown), 400));
      throw thrown;
    }
  }

  /** Checks whether the volume's directory exists, and updates the senders. Returns when to check again. */
  async #updateSourceState(volume: PlannedVolume | undefined): Promise<number | undefined> {
    const { node, files } = this.#context;
    const state = volume && stateOf(volume.plan);
    const isSource = volume?.plan.source === node && state?.name !== "takingOver" && !volume.isDeleted;
    const isThere = isSource && (await files.isThere(volume.directory));
    // Keeps the last report while the volume is held, because a restore briefly removes the directory.
    if (!isSource || state?.name !== "held") this.#presence = isSource ? toDirectoryReport(volume.plan, isThere) : {};
    await this.#options.senders.notePresence(this.#options.name, isThere);
    // The leader must not take a failed takeover back to a directory that is gone.
    if (volume !== undefined && state?.name === "takingOver" && state.takeover.from === node) {
      if (!(await files.isThere(volume.directory))) this.#presence = { isMissing: true };
      return directoryEveryMs;
    }
    if (!isSource || !hasRoleInPlan(volume.plan, node)) return undefined;
    if (!isThere && volume.plan.moveTo !== undefined) throw new Error("the board has no data of the volume");
    return isThere ? volume.plan.intervalMs : directoryEveryMs;
  }

  async #reconcileDirectories(volume: PlannedVolume | undefined, isInStep: boolean): Promise<void> {
    const { node } = this.#context;
    const removals = planRemovals({ board: node, volume, isInStep, cleared: this.#record.value.cleared ?? 0 });
    const isKeeper = volume?.plan.keepers.includes(node) === true;
    const mustRead =
      !this.#isOpen || this.isOrphan || this.#absence !== undefined || (isKeeper && !this.localCopy.isComplete);
    if (this.#record.value.copy !== undefined && mustRead) await this.#requireDisk();
    if (volume !== undefined) await this.#former.findAsideData(volume);
    if (removals.copy === "drop") await this.#removeCopy();
    if (mustRead) await this.#loadCopyState(isKeeper);
    await this.localCopy.checks.follow(volume, this.localCopy.isComplete);
    if (volume !== undefined && isInStep) {
      await this.#former.clear(volume, removals.directory);
      if (volume.plan.source === node && isTakingOver(volume.plan)) await this.#takeOver(volume.plan);
    }
    if (await this.standby.updateRecord(volume, isInStep)) await this.#promoteCopyToVolume();
    this.#freezeCopyReport(volume?.plan);
    this.isOrphan = isInStep && volume === undefined && this.localCopy.isComplete;
    if (removals.copy === "unnamed") await this.#giveUpRole();
  }

  /** Removes an incomplete copy, and the record unless the board still has data of the volume. */
  async #giveUpRole(): Promise<void> {
    if (!this.localCopy.isComplete) await this.#removeCopy();
    const { copy, promoted } = this.#record.value;
    if ((copy ?? promoted) === undefined) await this.#record.delete();
  }

  async #requireDisk(): Promise<void> {
    await this.#context.files.requireDisk(this.#record.value.directory).catch((thrown: unknown) => {
      this.#absence = messageOf(thrown);
      throw thrown;
    });
  }

  /** Reads the copy's state from the disk. On a keeper, this also finds a copy whose record is lost. */
  async #loadCopyState(isKeeper: boolean): Promise<void> {
    const { place } = this.localCopy;
    const isGone = isKeeper && !(await this.#context.files.isThere(place));
    if (isKeeper && !isGone) await this.#record.update({ copy: this.#record.value.copy ?? { epoch: 0 } });
    // Report a complete copy that has vanished: its disk may be unmounted, so that the mount point looks empty.
    const wasComplete = (this.#record.value.copy?.epoch ?? 0) > 0;
    this.#absence = isGone && wasComplete ? `${place} is missing: if its disk is not mounted, mount it` : undefined;
    if (this.#record.value.copy !== undefined) await this.localCopy.open();
    this.#isOpen = true;
  }

  async #takeOver({ epoch }: CopyPlan): Promise<void> {
    if (this.#took === epoch) return;
    if (this.#record.value.taking !== epoch && !this.localCopy.isComplete)
      throw new Error("the board has no complete copy of the volume");
    await this.#record.update({ taking: epoch });
    await this.#promoteCopyToVolume();
    this.#took = epoch;
  }

  async #promoteCopyToVolume(): Promise<void> {
    await this.localCopy.checks.stop();
    const { copier, positions } = this.#context;
    const { directory } = this.#record.value;
    // The copy is gone if a power cut has followed its rename.
    if (this.localCopy.isComplete) await positions.expectData(directory, this.localCopy.position, { isPromoted: true });
    await copier.promote(this.localCopy.place, directory);
    this.localCopy.forget();
    await this.#options.moments.forget(this.#options.name);
    await this.#record.update({ copy: undefined });
  }

  /** Freezes the copy's report while the leader chooses a copy to promote. No update runs then, so its time is final. */
  #freezeCopyReport(plan: CopyPlan | undefined): void {
    const isChoosing = plan !== undefined && copyingStateOf(plan).name === "choosing";
    const copy = isChoosing && this.localCopy.checks.isReadyForPromotion ? this.#buildCopyReport(plan) : undefined;
    if (copy === undefined || this.#frozen?.round !== plan?.round)
      this.#frozen = copy && { ...copy, ...this.localCopy.age, position: this.localCopy.position, round: plan?.round };
  }

  async #removeCopy(): Promise<void> {
    if (this.#record.value.copy === undefined) return;
    await this.#requireDisk();
    await this.#giveUpCopy(this.#volume?.isDeleted ? "deleted" : "dropped");
  }

  async #giveUpCopy(reason: TrashReason): Promise<void> {
    await this.localCopy.checks.stop();
    // If the copy stays after all, it must be read again before the next pass.
    this.#isOpen = false;
    this.localCopy.forget();
    await this.#context.files.giveUp(this.localCopy.place, reason);
    this.#isOpen = true;
    await this.#options.moments.forget(this.#options.name);
    await this.#record.update({ copy: undefined });
  }

  #buildCopyReport(plan: CopyPlan | undefined): ReportedCopy | undefined {
    if (plan !== undefined && copyingStateOf(plan).name === "held") this.localCopy.revealPosition();
    return this.localCopy.report(
      this.#record.value.copy?.epoch ?? 0,
      plan ? staleAfterMs(plan) : Number.POSITIVE_INFINITY,
    );
  }

  #publishReport(volume: PlannedVolume | undefined, problem: string | undefined): void {
    const { copy } = this.#record.value;
    const promoted = getCompletedPromotion(this.#record.value);
    const failures = this.#options.senders.failuresOf(this.#options.name);
    const isOver =
      this.#isInStep && (copy ?? promoted) === undefined && !(volume && hasRoleInPlan(volume.plan, this.#context.node));
    const report = {
      ...this.#former.report,
      problem,
      took: this.#took,
      copy: this.#frozen ?? this.#buildCopyReport(volume?.plan),
      ...(copy !== undefined && { isKept: true }),
      ...(promoted !== undefined && { promoted }),
      ...this.#presence,
      ...(copy !== undefined && this.#absence !== undefined && { isOutOfReach: true }),
      ...(failures.length > 0 && { failures }),
    };
    this.report = isOver && problem === undefined ? undefined : report;
    this.#options.onChange();
  }
}
