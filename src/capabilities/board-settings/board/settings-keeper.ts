/** Answers the board's orders for settings, and begins a trial when one of them has its turn. */

import { HeldRestart } from "#capabilities/rollouts/contract/not-now.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { Outcome } from "#lib/parts/part-loop.ts";
import type { Passwords, SettingsAnswer, SettingsOrder } from "../contract/order.ts";
import { type BoardPorts, type NamedSetting, pairWithSetters } from "./ports.ts";
import { RecordBook, type Trial, type TrialOutcome } from "./record.ts";
import { failedOutcome, idOf, type PlannedChange, refusalOf, TrialRunner } from "./trial-runner.ts";

type Verdict = Omit<SettingsAnswer, "uid" | "version" | "attempt">;

/** Recheck interval during a trial. */
const trialMs = 1_000;
/** Recheck interval while a container says "not now", or no voter has heard that a trial is to begin. */
const soonMs = 5_000;
/** Recheck interval without a link, which a network in reserve may bring back. */
const searchMs = 20_000;
/** Recheck interval for changes by hand, for means that the system lacks, and for the LAN of a fleet's only voter. */
const laterMs = 600_000;

const outageAfterReboot =
  "its uplink was down during the trial, so it has the old interfaces, and does not reboot again unasked";

export class SettingsKeeper {
  readonly #ports: BoardPorts;
  readonly #book: RecordBook;
  readonly #runner: TrialRunner;
  /** By the order's uid. */
  readonly #held = new Map<string, HeldRestart>();
  #answers: readonly SettingsAnswer[] = [];

  private constructor(ports: BoardPorts, book: RecordBook) {
    this.#ports = ports;
    this.#book = book;
    this.#runner = new TrialRunner(ports, book);
  }

  /** Throws if the board's record cannot be read. */
  static async open(ports: BoardPorts): Promise<SettingsKeeper> {
    return new SettingsKeeper(ports, await recoverOnError(ports, RecordBook.open(ports)));
  }

  reconcile(): Promise<Outcome> {
    const { trial } = this.#book.record;
    return recoverOnError(this.#ports, trial === undefined ? this.#followOrders() : this.#followTrial(trial));
  }

  async #followTrial(trial: Trial): Promise<Outcome> {
    await this.#reportTrial(trial.order, describeTrial(trial));
    await this.#runner.advance(trial);
    if (this.#book.record.trial !== trial) return { againMs: 0 };
    if (trial.phase !== "awaitingReboot") return { againMs: trialMs };
    return { againMs: (await recoverIfCutOff(this.#ports)) ? searchMs : laterMs };
  }

  async #followOrders(): Promise<Outcome> {
    const { orders, isLinked } = this.#ports;
    const failures: unknown[] = [];
    if (isLinked()) await this.#withdrawKeys().catch((thrown: unknown) => failures.push(thrown));
    const judged: { readonly order: SettingsOrder; readonly verdict: Verdict }[] = [];
    for (const order of orders()) judged.push({ order, verdict: await this.#assess(order) });
    for (const uid of this.#held.keys()) if (!judged.some(({ order }) => order.uid === uid)) this.#held.delete(uid);
    this.#report(judged.map(({ order, verdict }) => ({ ...idOf(order), ...verdict })));
    const due = judged.find(({ order, verdict }) => order.hasTurn && verdict.state === "Ready");
    if (due !== undefined && isLinked()) return { againMs: await this.#takeTurn(due.order) };
    if (await recoverIfCutOff(this.#ports)) return { againMs: searchMs };
    if (failures.length > 0) throw failures[0];
    return { againMs: judged.some(({ verdict }) => verdict.state === "Busy") ? soonMs : laterMs };
  }

  /** Waits for no turn: a stage or an obstacle must not leave a key in place that was taken away. */
  async #withdrawKeys(): Promise<void> {
    const orders = this.#ports.orders();
    if (!(await this.#ports.setters.sshKeys.withdraw?.(orders.map(({ settings }) => settings.sshKeys ?? [])))) return;
    // An order that returns must set its keys again.
    const stays = ({ uid, result }: TrialOutcome) => result !== "kept" || orders.some((order) => order.uid === uid);
    await this.#book.save({ outcomes: this.#book.record.outcomes.filter(stays) });
  }

  async #assess(order: SettingsOrder): Promise<Verdict> {
    const settings = pairWithSetters(order.settings, this.#ports.setters);
    const outcome = this.#outcomeOf(order);
    const isAsked = outcome?.attempt !== order.attempt;
    if (outcome?.result === "goneBack" && !isAsked) return { state: "GoneBack", ...outcome.failure };
    if (outcome?.result === "unjudged" && !isAsked)
      return { state: "Unable", message: outcome.failure?.message ?? outageAfterReboot };
    if (outcome?.result === "kept") {
      const verdict = await this.#readBack(settings);
      // An attempt that was meant for other boards must not undo a later change by hand.
      if (isAsked && verdict.state !== "Changed") await this.#book.conclude({ ...outcome, attempt: order.attempt });
      if (!isAsked || verdict.state !== "Changed") return verdict;
    }
    let obstacle = await this.#book.findObstacle();
    for (const { setter, value } of settings) obstacle ??= await setter.findObstacle(value).catch(messageOf);
    if (obstacle !== undefined) return { state: "Unable", message: toOneLine(obstacle, 400) };
    const busy = await this.#askContainers(order, order.hasTurn ? "given" : "none");
    if (busy !== undefined) return { state: "Busy", message: `a container says "not now": ${busy}` };
    if (outcome?.result !== "deferred") return { state: "Ready" };
    return { state: "Ready", message: "it tries again, because the old settings reached no voter either" };
  }

  async #readBack(settings: readonly NamedSetting[]): Promise<Verdict> {
    let reserve: string | undefined;
    for (const { setter, value } of settings) {
      const difference = await setter.findDifference(value).catch(messageOf);
      if (difference !== undefined)
        return { state: "Changed", message: `${toOneLine(difference, 400)}; a higher spec.attempt sets it again` };
      reserve ??= await setter.tend?.(this.#ports.isLinked());
    }
    return reserve === undefined ? { state: "Applied" } : { state: "Prepared", message: reserve };
  }

  /** Returns the time until the next pass. */
  async #takeTurn(order: SettingsOrder): Promise<number> {
    const { passwordsOf, reachVoter, orders } = this.#ports;
    const passwords = order.settings.wifi === undefined ? [] : passwordsOf(order.uid);
    if (passwords === undefined) return soonMs;
    const earlier = this.#outcomeOf(order);
    const outcome = earlier?.attempt === order.attempt ? earlier : undefined;
    const all = await this.#planChanges(order, passwords, outcome).catch(refusalOf);
    if ("reason" in all || all.length === 0) {
      await this.#book.conclude("reason" in all ? failedOutcome(order, all) : { ...idOf(order), result: "kept" });
      return 0;
    }
    // A reboot may be hours away, and would end the trial of the others. So they go first.
    const first = all.filter(({ setter }) => setter.effect !== "reboot");
    const changes = first.length > 0 ? first : all;
    const interrupts = changes.some(({ setter }) => setter.effect === "link" || setter.effect === "restart");
    if (interrupts && (await this.#askContainers(order, "due")) !== undefined) return 0;
    // The leader must know of the trial before the board can vanish in it, and later learn of its end.
    await this.#book.create();
    await this.#reportTrial(order, { state: "OnTrial" });
    if (!(await reachVoter())) return soonMs;
    if (orders().some(({ uid, version, hasTurn }) => uid === order.uid && version === order.version && hasTurn)) {
      const hasSequel = changes.length < all.length;
      await this.#runner.begin({ order, passwords, changes, hasSequel, outages: outcome?.outages ?? 0 });
    }
    return 0;
  }

  async #planChanges(order: SettingsOrder, passwords: Passwords, outcome: TrialOutcome | undefined) {
    const changes: PlannedChange[] = [];
    for (const setting of pairWithSetters(order.settings, this.#ports.setters)) {
      if (outcome?.result === "partlyKept" && setting.setter.effect !== "reboot") continue;
      const change = await setting.setter.plan(setting.value, passwords);
      if (change !== undefined) changes.push({ ...setting, change });
    }
    return changes;
  }

  #askContainers({ uid, version, attempt }: SettingsOrder, turn: "none" | "given" | "due") {
    const held = this.#held.get(uid) ?? new HeldRestart(this.#ports.openRestartQuestion, "settings");
    this.#held.set(uid, held);
    return held.check({ round: `${uid}/${version}/${attempt}`, turn });
  }

  #outcomeOf({ uid, version }: SettingsOrder): TrialOutcome | undefined {
    return this.#book.record.outcomes.find((outcome) => outcome.uid === uid && outcome.version === version);
  }

  /** The other orders keep their last answers, or wait for the end of the trial. */
  async #reportTrial(tried: Trial["order"], verdict: Verdict): Promise<void> {
    const others = this.#ports.orders().filter(({ uid, version }) => uid !== tried.uid || version !== tried.version);
    const answerFor = async (order: SettingsOrder): Promise<SettingsAnswer> => {
      // The trial of another version has outdated the outcome of this one.
      const outcome = order.uid === tried.uid ? undefined : this.#outcomeOf(order);
      const last = this.#answers.find(({ uid, version }) => uid === order.uid && version === order.version);
      if (last !== undefined && last.state !== "Ready") return last;
      if (outcome?.result === "kept")
        return { ...idOf(outcome), ...(await this.#readBack(pairWithSetters(order.settings, this.#ports.setters))) };
      if (outcome?.result === "goneBack") return { ...idOf(outcome), state: "GoneBack", ...outcome.failure };
      return { ...idOf(order), state: "Busy", message: "it is trying another change" };
    };
    const answers: SettingsAnswer[] = [{ ...idOf(tried), ...verdict }];
    for (const order of others) answers.push(await answerFor(order));
    this.#report(answers);
  }

  #report(answers: readonly SettingsAnswer[]): void {
    const { secrets } = this.#book.record;
    this.#answers = answers;
    this.#ports.report({ answers: [...answers], ...(secrets.length > 0 && { secrets }) });
  }
}

/** Returns whether the board is cut off. */
async function recoverIfCutOff({ isLinked, isOnLan, setters }: BoardPorts): Promise<boolean> {
  if (isLinked() && isOnLan()) return false;
  for (const setter of Object.values(setters)) await setter.recover?.();
  return true;
}

/** A full disk or a damaged record must not keep the board off its network. */
function recoverOnError<Result>(ports: BoardPorts, work: Promise<Result>): Promise<Result> {
  return work.catch(async (error: unknown) => {
    // The first error is the one to report.
    await recoverIfCutOff(ports).catch(() => {});
    throw error;
  });
}

function describeTrial({ phase, bootId, failure }: Trial): Verdict {
  if (phase === "awaitingReboot") return { state: "AwaitingReboot", bootID: bootId };
  return { state: "OnTrial", ...(failure && { message: `it is going back: ${failure.message}` }) };
}
