/** Keeps the own values of a board's workloads: it asks before a change, follows each trial, and saves the state. */

import { join } from "node:path";
import { z } from "zod";
import type { ExtensionHost } from "#agent/extension.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf, isPodActive } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { addedSourcesSchema } from "#api/rules/added-variables.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { contentVersion } from "#lib/content-version.ts";
import { epochMs } from "#lib/dates.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { isRefusal } from "../../contract/not-now.ts";
import { hasStopQuestion } from "../../contract/not-now-names.ts";
import { buildOwnValuesCondition, nameSentValues, type SentValues } from "../../contract/values/own-values.ts";
import { askContainer, limitOf, WaitRecord } from "../ask-container.ts";
import { withSiblings } from "../pod-groups.ts";
import {
  type BoardValues,
  layOverObjects,
  listAddedSourcesOf,
  listReadValues,
  markPods,
  valueSerials,
  type WorkloadValues,
  workloadKey,
} from "./lay-over.ts";
import { beginValues, type Health, listDifferences, listDueValues, planValues, valuesStateSchema } from "./plan.ts";
import { findSentValues, hasOwnValues, savedValuesKind } from "./sent-values.ts";
import { buildReport, describeTakenBack } from "./value-reports.ts";
import { labelsForRun, ValueRuns } from "./value-runs.ts";

const checkMs = 3 * pulseMs;
/** A workload without a pod is forgotten after this time with a link. Until then, the board may go back to a pod of it. */
const unusedMs = 3_600_000;

const savedSchema = z.object({ state: valuesStateSchema, added: addedSourcesSchema });
const worstFirst: readonly Health["type"][] = ["fails", "starting", "works", "steady"];

export class ValueKeeper {
  readonly runs: ValueRuns;
  readonly labelsForRun = labelsForRun;
  readonly #host: ExtensionHost;
  readonly #isLinked: () => boolean;
  readonly #loop: PartLoop;
  #values: BoardValues;
  #saved: BoardValues;
  /** The live pods of each workload, as the agent sees them. */
  #pods: ReadonlyMap<string, readonly Pod[]> = new Map();
  #sent: ReadonlyMap<string, SentValues | undefined> = new Map();
  /** Why each workload's next change waits. */
  readonly #busy = new Map<string, string>();
  readonly #unreported = new Set<string>();
  readonly #waits = new Map<string, WaitRecord>();
  #unusedSinceMs: ReadonlyMap<string, number> = new Map();

  /** An unreadable record is skipped. Its workload then begins again with the values of its stamped copies. */
  constructor(host: ExtensionHost, records: readonly SliceObject[], isLinked: () => boolean) {
    const read = records.flatMap(({ metadata, spec }) => {
      const saved = savedSchema.safeParse(spec).data;
      return saved === undefined ? [] : [[metadata.name, saved] as const];
    });
    this.#values = new Map(read);
    this.#saved = this.#values;
    this.#host = host;
    this.#isLinked = isLinked;
    this.runs = new ValueRuns(host.context);
    const part = { name: "values", failure, reconcile: () => this.#reconcile() };
    this.#loop = new PartLoop(part, { ...host.context, health: host.board.health });
  }

  /** Applies the changes for which nobody must be asked at once, so that a new pod starts with them. */
  adjustSlice(view: SliceView, isUninformed: (pod: Pod) => boolean): SliceView {
    const sentBefore = this.#sent;
    const groupPods = ({ pods }: SliceView) => Map.groupBy(pods.values().filter(isPodActive), workloadKey);
    this.#pods = groupPods(view);
    this.#sent = new Map(
      Array.from(this.#pods, ([key, pods]) => [key, pods.map((pod) => findSentValues(view, pod)).find(Boolean)]),
    );
    const values = new Map(this.#values);
    for (const [key, sent] of this.#sent) {
      const pods = this.#podsOf(key);
      const held = pods.some(isUninformed) ? this.#identifyPods(key) : undefined;
      const state = values.get(key)?.state ?? (sent && hasOwnValues(sent) ? beginValues(sent, held) : undefined);
      if (state !== undefined)
        values.set(key, { state, added: listAddedSourcesOf(pods) ?? values.get(key)?.added ?? [] });
    }
    // A trial is judged by the pods as they are marked for it.
    this.#values = values;
    this.#pods = groupPods(markPods(view, values));
    for (const key of values.keys()) if (this.#listPodsToAsk(key).length === 0) this.#plan(key, true);
    const marked = markPods(view, this.#values);
    this.#pods = groupPods(marked);
    // A value that the pod does not read changes only its report.
    for (const key of values.keys()) if (sentBefore.get(key) !== this.#sent.get(key)) this.#unreported.add(key);
    return this.layOver(marked);
  }

  layOver(view: SliceView): SliceView {
    return layOverObjects(view, this.#values);
  }

  conditionFor(pod: Pod) {
    const key = workloadKey(pod);
    const own = this.#values.get(key);
    const sent = this.#sent.get(key);
    if (own === undefined || sent === undefined) return undefined;
    const serials = valueSerials.read(pod).value ?? {};
    const due = this.runs.listOutdated(pod).map((name) => serials[name]);
    const restarting = Object.entries(own.state.serials).flatMap(([id, serial]) => (due.includes(serial) ? id : []));
    return buildOwnValuesCondition(buildReport(own.state, { sent, busy: this.#busy.get(key), restarting }));
  }

  podSeen(pod: Pod, status: PodStatus | undefined): void {
    this.runs.podSeen(pod, status);
    if (this.#values.get(workloadKey(pod))?.state.trial !== undefined && !this.#busy.has(workloadKey(pod)))
      this.#loop.wake();
  }

  wake(): void {
    if (this.#values.size + this.#saved.size > 0) this.#loop.wake();
  }

  end(): Promise<void> {
    return this.#loop.stop();
  }

  async #reconcile(): Promise<Outcome> {
    const { context, readSliceAgain, wake } = this.#host;
    for (const key of this.#values.keys()) {
      const before = { own: this.#values.get(key), busy: this.#busy.get(key), sent: this.#sent.get(key) };
      const busy = await this.#ask(key);
      if (busy === undefined) this.#busy.delete(key);
      else this.#busy.set(key, busy);
      // A change that has come during the questions needs its own.
      this.#plan(key, busy === undefined && before.sent === this.#sent.get(key));
      if (!sameJson(before.own, this.#values.get(key))) readSliceAgain();
      else if (!this.#unreported.delete(key) && before.busy === busy) continue;
      for (const { metadata } of this.#podsOf(key)) wake(metadata.uid ?? "");
    }
    this.#forgetUnused();
    await this.#save();
    const all = Array.from(this.#values);
    const isPending = this.#busy.size > 0 || all.some(([key, { state }]) => state.trial && this.#pods.has(key));
    const idleMs = this.#unusedSinceMs.size > 0 ? unusedMs : undefined;
    return {
      faults: all.flatMap(
        ([key, { state }]) => (this.#pods.has(key) && describeTakenBack(key, state, context.node)) || [],
      ),
      againMs: isPending ? msUntilNextInterval(context.clock, checkMs) : idleMs,
    };
  }

  #plan(key: string, mayRestart: boolean): void {
    const own = this.#values.get(key);
    if (own === undefined) return;
    const { good, trial, serials } = own.state;
    const serial = Math.min(...listDifferences(good, trial?.values ?? good).map((id) => serials[id] ?? 0));
    const [health = { type: "starting" } as const] = (trial === undefined ? [] : this.#podsOf(key))
      .map((pod) => this.runs.findHealth(pod, serial, this.#isLinked()))
      .sort((one, other) => worstFirst.indexOf(one.type) - worstFirst.indexOf(other.type));
    const nowMs = epochMs(this.#host.context.clock.now());
    const state = planValues(own.state, {
      sent: this.#sent.get(key),
      pods: this.#identifyPods(key),
      health,
      mayRestart,
      nowMs,
    });
    this.#values = new Map(this.#values).set(key, { ...own, state });
  }

  /** Lists the pods that can say "not now" to the due change: those that it restarts, and the others of their Project. */
  #listPodsToAsk(key: string): readonly Pod[] {
    const own = this.#values.get(key);
    const due = own === undefined ? [] : listDueValues(own.state, this.#sent.get(key));
    const readsDue = (pod: Pod) =>
      containersOf(pod).some((each) => listReadValues(pod, each, own?.added ?? [], due).length > 0);
    const restarting = due.length === 0 ? [] : this.#podsOf(key).filter(readsDue);
    const all = Array.from(this.#pods.values()).flat();
    return [...new Set(restarting.flatMap((pod) => withSiblings(pod, all)))].filter(hasStopQuestion);
  }

  /** Returns why the due change must wait; undefined if it need not. */
  async #ask(key: string): Promise<string | undefined> {
    const { context } = this.#host;
    const round = contentVersion([key, this.#sent.get(key)?.objects ?? {}]);
    const refusals = this.#listPodsToAsk(key).map(async (pod) => {
      const path = join(context.podsDirectory, pod.metadata.uid ?? "", `not-now-${contentVersion(key)}.json`);
      const record = this.#waits.get(`${round} ${path}`) ?? (await WaitRecord.open(path, context, round));
      this.#waits.set(`${round} ${path}`, record);
      const answer = await askContainer(pod, record.waitedMs, context);
      await record.count(isRefusal(answer), limitOf(pod));
      return isRefusal(answer) ? answer.message : undefined;
    });
    return (await Promise.all(refusals)).find(Boolean);
  }

  #forgetUnused(): void {
    const nowMs = this.#host.context.clock.monotonicMs();
    const unused = Array.from(this.#values.keys()).filter(
      (key) => this.#isLinked() && !this.#podsOf(key).some(nameSentValues),
    );
    this.#unusedSinceMs = new Map(unused.map((key) => [key, this.#unusedSinceMs.get(key) ?? nowMs]));
    const isKept = (key: string) => nowMs - (this.#unusedSinceMs.get(key) ?? nowMs) < unusedMs;
    this.#values = new Map(Array.from(this.#values).filter(([key]) => isKept(key)));
    if (this.#busy.size === 0) this.#waits.clear();
  }

  async #save(): Promise<void> {
    const values = this.#values;
    const toRecord = (name: string, spec?: WorkloadValues): SliceObject => ({
      apiVersion: "bramble.io/v1",
      kind: savedValuesKind,
      metadata: { name, resourceVersion: "0" },
      spec,
    });
    const upserts = Array.from(values).flatMap(([key, own]) =>
      sameJson(own, this.#saved.get(key)) ? [] : toRecord(key, own),
    );
    const removes = Array.from(this.#saved.keys()).flatMap((key) => (values.has(key) ? [] : sliceKey(toRecord(key))));
    if (upserts.length + removes.length > 0) await this.#host.board.sliceStore.changeSaved(upserts, removes);
    this.#saved = values;
  }

  #podsOf(key: string): readonly Pod[] {
    return this.#pods.get(key) ?? [];
  }

  #identifyPods(key: string): string {
    return this.#podsOf(key)
      .map(({ metadata }) => metadata.uid)
      .sort()
      .join();
  }
}

const failure: Fault = {
  reason: "ValuesNotKept",
  message:
    "the board cannot store which of its own values work, so it may be unable to take one back after a power cut",
  remedy: "free space on its disk, or replace the card; see bramble doctor on the board",
  condition: "Degraded",
};
