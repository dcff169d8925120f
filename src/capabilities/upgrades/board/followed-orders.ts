/** Carries out the fleet's orders for this board (keys, upgrades, reboot) in one pass, which ends with a report. */

import type { z } from "zod";
import { HeldRestart } from "#capabilities/rollouts/contract/not-now.ts";
import type { OpenRestartQuestion } from "#capabilities/rollouts/contract/not-now-names.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { Outcome } from "#lib/parts/part-loop.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import type { UpgradeReport } from "../contract/board-report.ts";
import { areSameKeys, type KeyList, readKeyList } from "../contract/key-list.ts";
import { rebootOrderSchema, trustOrderSchema, type UpgradeOrder, upgradeOrderSchema } from "../contract/orders.ts";
import { applyKeyChanges } from "./follow-keys.ts";
import { type PlannedStep, Upgrader, type UpgraderOptions } from "./upgrader.ts";

export interface FollowedOrdersOptions extends UpgraderOptions {
  readonly bootId: string;
  slice(): readonly SliceObject[];
  report(report: UpgradeReport): void;
  readKeys(): Promise<KeyList | undefined>;
  writeKeys(list: KeyList): Promise<void>;
  isRebootRequired(): boolean;
  readonly openRestartQuestion: OpenRestartQuestion;
  /** Resolves when the reboot has begun. */
  reboot(): Promise<void>;
}

/** Recheck interval during a trial or a download, or while the board is connecting to its fleet. */
const soonMs = 500;
/** Recheck interval while a container says "not now". */
const busyMs = 5_000;
/** Recheck interval for changes by a user or by apt: keys, free space, the need for a reboot. */
const laterMs = 60_000;

const keysDiffer: Fault = {
  reason: "ReleaseKeysDiffer",
  message:
    "the board trusts other keys than the fleet lists, because the change is not signed with a key that the board trusts",
  remedy: "if the fleet's keys are right, run on the board: bramble upgrade trust --local KEY.pub",
  condition: "Degraded",
};

export class FollowedOrders {
  readonly #options: FollowedOrdersOptions;
  readonly #upgrader: Upgrader;
  readonly #heldUpgrade: HeldRestart;
  readonly #heldReboot: HeldRestart;
  #seen = "";
  /** The state of the currently ordered reboot. */
  #reboot: { readonly obstacle?: string } | undefined;

  constructor(options: FollowedOrdersOptions) {
    this.#options = options;
    this.#upgrader = new Upgrader(options);
    this.#heldUpgrade = new HeldRestart(options.openRestartQuestion, "upgrade");
    this.#heldReboot = new HeldRestart(options.openRestartQuestion, "reboot");
  }

  /** Whether the orders have changed since the last `reconcile`. Most changes of a slice are about pods. */
  haveOrdersChanged(): boolean {
    return this.#orderVersionsKey() !== this.#seen;
  }

  async reconcile(signal: AbortSignal): Promise<Outcome> {
    const { report, slots } = this.#options;
    this.#seen = this.#orderVersionsKey();
    const orders = this.#readOrders("Upgrade", upgradeOrderSchema);
    const isTrying = await this.#upgrader.resolveTrials(orders);
    if (!isTrying) await this.#upgrader.updateWatches(orders);
    const { keys, faults } = await this.#updateTrustedKeys();
    const planned: PlannedStep[] = [];
    for (const order of orders) planned.push(await this.#upgrader.planNextStep(order, keys, isTrying));
    const moves = await this.#holdForBusyPods(orders, planned);
    const { reboot, againMs } = await this.#handleRebootOrder(isTrying);
    const answers = moves.map(({ answer }) => answer);
    const compatible = "slots" in slots.system ? slots.system.compatible : undefined;
    report({ keys: [...keys], compatible, ...(answers.length > 0 && { answers }), reboot });
    const act = moves.find((move) => move.act)?.act;
    if (act !== undefined && !this.haveOrdersChanged()) await act(signal);
    const hasAnswerInState = (state: string) => answers.some((answer) => answer.state === state);
    if (act !== undefined) return { faults, againMs: 0 };
    if (isTrying || hasAnswerInState("fetching") || orders.some(({ step }) => step === "start"))
      return { faults, againMs: soonMs };
    if (answers.some(({ busy }) => busy !== undefined)) return { faults, againMs: Math.min(busyMs, againMs ?? busyMs) };
    return { faults, againMs: againMs ?? (faults.length > 0 || hasAnswerInState("refused") ? laterMs : undefined) };
  }

  /** Takes the restart out of the steps if a container says "not now". `planned` has one step for each order. */
  async #holdForBusyPods(
    orders: readonly UpgradeOrder[],
    planned: readonly PlannedStep[],
  ): Promise<readonly PlannedStep[]> {
    const index = orders.findIndex(({ step, asksPods }) => step === "start" || asksPods);
    const order = orders[index];
    const { answer, act } = planned[index] ?? {};
    const isDue = answer?.state === "trying" && act !== undefined;
    const turn = order?.step !== "start" ? "none" : isDue ? "due" : "given";
    const busy = await this.#heldUpgrade.check({ round: order?.asksPods ? order.round : undefined, turn });
    if (busy === undefined || answer === undefined || !(isDue || ["fetched", "staged"].includes(answer.state)))
      return planned;
    return planned.with(index, { answer: { ...answer, state: isDue ? "staged" : answer.state, busy } });
  }

  async #updateTrustedKeys(): Promise<{ readonly keys: readonly string[]; readonly faults: readonly Fault[] }> {
    const { readKeys, writeKeys, log } = this.#options;
    const [trust] = this.#readOrders("ReleaseTrust", trustOrderSchema);
    const kept = await readKeys();
    const next = trust === undefined ? kept : applyKeyChanges(kept, trust);
    if (next !== undefined && next !== kept) {
      await writeKeys(next);
      log.info("the keys for releases have changed", { keys: next.keys });
    }
    const keys = next?.keys ?? [];
    const listed = readKeyList(trust?.changes.at(-1)?.list ?? "")?.keys;
    return { keys, faults: listed === undefined || areSameKeys(keys, listed) ? [] : [keysDiffer] };
  }

  async #handleRebootOrder(isTrying: boolean): Promise<Pick<UpgradeReport, "reboot"> & Pick<Outcome, "againMs">> {
    const { bootId: bootID, condition, isRebootRequired, reboot, log } = this.#options;
    const [order] = this.#readOrders("Reboot", rebootOrderSchema);
    const isOrdered = order?.bootID === bootID;
    const isDue = () => isOrdered && this.#reboot === undefined && !isTrying && condition().reachesFleet;
    const turn = !isOrdered ? "none" : isDue() ? "due" : "given";
    const busy = await this.#heldReboot.check({ round: order?.round, turn });
    if (!isOrdered) this.#reboot = undefined;
    // The question takes time, in which the order may be withdrawn.
    else if (turn === "due" && busy === undefined && isDue() && !this.haveOrdersChanged()) {
      log.info("rebooting the board");
      this.#reboot = await reboot().then(
        () => ({}),
        (thrown: unknown) => ({ obstacle: toOneLine(messageOf(thrown), 500) }),
      );
    }
    if (order === undefined) return {};
    const waitMs = busy !== undefined ? busyMs : order.isWatched ? laterMs : undefined;
    return {
      reboot: { bootID, isRequired: order.isWatched && isRebootRequired(), ...this.#reboot, ...(busy && { busy }) },
      againMs: isOrdered && this.#reboot === undefined ? soonMs : waitMs,
    };
  }

  #readOrders<T>(wanted: string, schema: z.ZodType<T>): readonly T[] {
    return this.#options.slice().flatMap(({ kind, spec }) => (kind === wanted && schema.safeParse(spec).data) || []);
  }

  #orderVersionsKey(): string {
    const orders = this.#options.slice().filter(({ kind }) => ["Upgrade", "ReleaseTrust", "Reboot"].includes(kind));
    return orders.map(({ metadata }) => metadata.resourceVersion).join();
  }
}
