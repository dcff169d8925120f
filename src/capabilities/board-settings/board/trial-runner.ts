/** Takes one change from its first write to its verdict. Each phase is on the disk before its work begins. */

import { describeNewFault, faultKey } from "#capabilities/upgrades/contract/new-fault.ts";
import { diskRemedy, withDiskRemedy } from "#lib/disk-faults.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { OrderId, Passwords, SettingsOrder } from "../contract/order.ts";
import { listSecretNames } from "../contract/settings.ts";
import { type BoardPorts, type NamedSetting, pairWithSetters, type Setter } from "./ports.ts";
import type { Failure, RecordBook, Trial, TrialOutcome } from "./record.ts";

export interface PlannedChange extends NamedSetting {
  readonly change: unknown;
}

export interface TrialPlan {
  readonly order: SettingsOrder;
  readonly passwords: Passwords;
  readonly changes: readonly PlannedChange[];
  readonly hasSequel: boolean;
  readonly outages: number;
}

export const partName = "board-settings";
/** After so many trials that fell into an outage, the change itself is the likely cause. */
const outagesMax = 3;
/** The share of a trial's limit for which the board must be well without a break. */
const steadyShare = 1 / 6;
const steadyMsMax = 30_000;
const secretsMax = 64;
const messageLengthMax = 400;

const unreachable: Failure = { reason: "Unreachable", message: "it reached no voter with the change" };
const forsaken: Failure = { reason: "Unreachable", message: "no other board reached this voter with the change" };
const interrupted: Failure = { reason: "Interrupted", message: "it lost power or restarted during the trial" };

export function refusalOf(error: unknown): Failure {
  const message = toOneLine(withDiskRemedy(error), messageLengthMax);
  return { reason: "Refused", message, ...(diskRemedy(error) !== undefined && { isOfDisk: true }) };
}

/** A board's broken disk says nothing about the change. */
export function failedOutcome(order: OrderId, failure: Failure): TrialOutcome {
  return { ...idOf(order), result: failure.isOfDisk ? "unjudged" : "goneBack", failure };
}

export function idOf({ uid, version, attempt }: OrderId): OrderId {
  return { uid, version, attempt };
}

export class TrialRunner {
  readonly #ports: BoardPorts;
  readonly #book: RecordBook;
  #wellSinceMs: number | undefined;
  #isRestarting = false;

  constructor(ports: BoardPorts, book: RecordBook) {
    this.#ports = ports;
    this.#book = book;
  }

  async begin({ order, passwords, changes, hasSequel, outages }: TrialPlan): Promise<void> {
    const { bootId, uptimeMs, faults, orders, log } = this.#ports;
    const trial: Trial = {
      order: idOf(order),
      settings: order.settings,
      changes: Object.fromEntries(changes.map(({ field, change }) => [field, change])),
      phase: "applying",
      bootId,
      sinceMs: uptimeMs(),
      limitMs: order.trialSeconds * 1_000,
      faults: faults().map(faultKey),
      wasAttended: order.isAttended,
      hasSequel,
      outages,
    };
    const secrets = [...new Set([...this.#book.record.secrets, ...listSecretNames(order.settings)])].slice(-secretsMax);
    // This change may replace settings that the board had earlier. If they are ordered again, that was no change by hand.
    const outcomes = this.#book.record.outcomes.filter(
      ({ uid, result }) => result !== "kept" || orders().some((each) => each.uid === uid),
    );
    await this.#book.save({ trial, secrets, outcomes });
    log.info("trying new settings", { fields: changes.map(({ field }) => field) });
    this.#wellSinceMs = undefined;
    try {
      for (const { setter, value, change } of changes) await setter.apply(value, change, passwords);
      await this.#enter(trial, hasEffect(changes, "reboot") ? "awaitingReboot" : "trying");
      if (hasEffect(changes, "restart")) await this.#restart(this.#ports.restartProgram);
    } catch (error) {
      await this.#giveUp(trial, refusalOf(error));
    }
  }

  /** Takes the next step, if it is due. */
  async advance(trial: Trial): Promise<void> {
    if (this.#isRestarting) return;
    const changes = pairWithSetters(trial.settings, this.#ports.setters)
      .filter(({ field }) => field in trial.changes)
      .map((each) => ({ ...each, change: each.setter.changeSchema.parse(trial.changes[each.field]) }));
    const hasRebooted = trial.bootId !== this.#ports.bootId;
    switch (trial.phase) {
      case "applying":
        return this.#giveUp(trial, interrupted);
      case "awaitingReboot":
        return hasRebooted ? this.#enter(trial, "trying") : this.#cancelIfWithdrawn(trial);
      case "trying":
        return hasRebooted ? this.#giveUp(trial, interrupted) : this.#judge(trial, changes);
      case "keeping":
        return this.#keep(trial, changes);
      case "undoing":
        return this.#undo(trial, changes);
      case "returning":
        return hasRebooted ? this.#enter(trial, "returning") : this.#awaitOldLink(trial);
    }
  }

  #enter(trial: Trial, phase: Trial["phase"]): Promise<void> {
    const { bootId, uptimeMs } = this.#ports;
    return this.#book.save({ trial: { ...trial, phase, bootId, sinceMs: uptimeMs() } });
  }

  #giveUp(trial: Trial, failure: Failure, mustReboot = false): Promise<void> {
    this.#ports.log.warn("the new settings are undone", { ...failure });
    return this.#book.saveIfPossible({ ...trial, phase: "undoing", failure, mustReboot });
  }

  async #cancelIfWithdrawn(trial: Trial): Promise<void> {
    const isOrdered = this.#ports
      .orders()
      .some(({ uid, version }) => uid === trial.order.uid && version === trial.order.version);
    if (!isOrdered) await this.#enter(trial, "undoing");
  }

  async #judge(trial: Trial, changes: readonly PlannedChange[]): Promise<void> {
    const { uptimeMs, reachVoter } = this.#ports;
    const isHarmless = changes.every(({ setter }) => setter.effect === "harmless");
    let failure = await this.#findFailure(trial, changes, isHarmless).catch(refusalOf);
    if (failure === undefined) {
      this.#wellSinceMs ??= uptimeMs();
      // A voter needs up to 20 s to notice that its boards are gone.
      const steadyMs = trial.wasAttended ? steadyMsMax : Math.min(steadyMsMax, trial.limitMs * steadyShare);
      if (!isHarmless && uptimeMs() - this.#wellSinceMs < steadyMs) return;
      if (isHarmless || (await reachVoter())) return this.#startKeeping(trial);
      failure = unreachable;
    }
    this.#wellSinceMs = undefined;
    if (failure.reason !== "Refused" && uptimeMs() - trial.sinceMs < trial.limitMs) return;
    // A value that only does not read back is not worth a second reboot: the next boot has the old one anyway.
    await this.#giveUp(trial, failure, hasEffect(changes, "reboot") && failure.reason === "Unreachable");
  }

  #startKeeping(trial: Trial): Promise<void> {
    return this.#enter(trial, "keeping").catch((error: unknown) => this.#giveUp(trial, refusalOf(error)));
  }

  async #findFailure(
    trial: Trial,
    changes: readonly PlannedChange[],
    isHarmless: boolean,
  ): Promise<Failure | undefined> {
    let difference: string | undefined;
    for (const { setter, value, change } of changes) difference ??= await setter.findDifference(value, change);
    const lostLink = isHarmless ? undefined : this.#findLostLink(trial);
    if (lostLink !== undefined) return lostLink;
    if (difference !== undefined) return { reason: "NotReadBack", message: difference };
    const fault = isHarmless ? undefined : describeNewFault(trial.faults, this.#ports.faults(), partName);
    return fault === undefined ? undefined : { reason: "Unhealthy", message: toOneLine(fault, messageLengthMax) };
  }

  /** A fleet's only voter always reaches itself, so the other boards judge for it. Without an order, it cannot know of them. */
  #findLostLink({ wasAttended }: Trial): Failure | undefined {
    const { isLinked, orders } = this.#ports;
    if (!isLinked()) return unreachable;
    return wasAttended && !orders().some(({ isAttended }) => isAttended) ? forsaken : undefined;
  }

  async #keep(trial: Trial, changes: readonly PlannedChange[]): Promise<void> {
    for (const { setter, value, change } of changes) await setter.keep?.(value, change);
    if (await needsRestart(changes)) return this.#restart(this.#ports.restartProgram);
    await this.#book.conclude({ ...trial.order, result: trial.hasSequel ? "partlyKept" : "kept" });
    this.#ports.log.info("the new settings are kept");
  }

  async #undo(trial: Trial, changes: readonly PlannedChange[]): Promise<void> {
    const { bootId, reboot, restartProgram } = this.#ports;
    const errors: unknown[] = [];
    // One setter's error must not keep another from restoring the link.
    for (const { setter, change } of changes.toReversed())
      await setter.undo(change).catch((error) => errors.push(error));
    if (trial.mustReboot && trial.bootId === bootId) return this.#restart(reboot);
    if (await needsRestart(changes)) return this.#restart(restartProgram);
    if (errors.length > 0) throw errors[0];
    const { order, failure } = trial;
    if (failure === undefined) return this.#book.save({ trial: undefined });
    const mayBeOutage = failure.reason === "Unreachable" || (failure.reason === "Refused" && !failure.isOfDisk);
    const mayRepeat = !hasEffect(changes, "reboot") && trial.outages + 1 < outagesMax;
    if (trial.mustReboot || (mayBeOutage && mayRepeat)) return this.#enter(trial, "returning");
    await this.#book.conclude(failedOutcome(order, failure));
  }

  /** If the old settings reach no voter either, the trial has shown nothing. */
  async #awaitOldLink(trial: Trial): Promise<void> {
    const { uptimeMs, reachVoter } = this.#ports;
    const { order, failure, outages, mustReboot } = trial;
    if (uptimeMs() - trial.sinceMs >= trial.limitMs)
      return this.#book.conclude({ ...order, result: mustReboot ? "unjudged" : "deferred", outages: outages + 1 });
    if (this.#findLostLink(trial) === undefined && (await reachVoter()))
      await this.#book.conclude({ ...order, result: "goneBack", failure });
  }

  async #restart(restart: () => Promise<void>): Promise<void> {
    await restart();
    this.#isRestarting = true;
  }
}

function hasEffect(changes: readonly PlannedChange[], effect: Setter["effect"]): boolean {
  return changes.some(({ setter }) => setter.effect === effect);
}

async function needsRestart(changes: readonly PlannedChange[]): Promise<boolean> {
  for (const { setter, change } of changes) if (await setter.needsRestart?.(change)) return true;
  return false;
}
