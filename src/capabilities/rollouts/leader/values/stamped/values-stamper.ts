/** Writes what `chooseValues` decides: the copies, the template's stamp, and the annotations that tell of them. */

import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { AnyResource } from "#api/resource.ts";
import { addedVariables } from "#api/rules/added-variables.ts";
import { changedValuesAnnotation } from "#api/rules/changed-values.ts";
import { findPinOfPod } from "#api/rules/daemon-set/board-pins.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { PodWriter } from "#controllers/pod-writer.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import { messageOf } from "#lib/errors.ts";
import { stampsValues, valuesDifferAnnotation } from "../../../contract/annotations.ts";
import { appliedAnnotation, valuesSince } from "../../../contract/projects/membership.ts";
import { type RolloutState, type RolloutStatus, rolloutStateResource } from "../../../contract/rollout-state.ts";
import {
  copiedFrom,
  type FindTheft,
  type FindValues,
  listPodValueMarks,
  listStampedUses,
  readStampedFamily,
  resolveStamp,
  type ValuesRecord,
  valuesRecord,
} from "../../../contract/values/stamped-copies.ts";
import { variantBaseName } from "../../../contract/values/variant.ts";
import { annotateObject } from "../../cached-writes.ts";
import type { Revision, Workload, WorkloadView } from "../../stages/workload.ts";
import type { FleetValues } from "../fleet-values.ts";
import { createPodValuesReader } from "../restart/pod-values.ts";
import type { Copy } from "./build-copies.ts";
import type { Course } from "./choose-groups.ts";
import { chooseValues, isNewTemplate, type ValuesChoice } from "./choose-values.ts";
import { describeChangedKeys, type FindFamily } from "./compare.ts";
import { findUnusedCopies } from "./unused-copies.ts";
import { createCopy, deleteCopies } from "./write-copies.ts";

/** Debounce time: one `apply` often changes the template and several objects, which then make one revision. */
const settleMs = 1_000;
const retryMs = 10_000;
/** The next revision waits this long after an undo, so that a command which follows the rollout sees its end. */
const undoneMs = 10_000;

export interface StampedWorkload {
  readonly workload: Workload;
  readonly view: WorkloadView;
  readonly status: Pick<RolloutStatus, "version" | "good">;
  readonly course: Course;
  readonly record: ValuesRecord | undefined;
  /** The object that has the record: the workload's RolloutState, or the workload itself if it follows a Project. */
  readonly recordHolder: RolloutState | DaemonSet;
  /** Replaces the workload, and waits for the cache. A new template's author is `author`, or else the fleet. */
  update(workload: Workload, author?: string): Promise<unknown>;
}

export interface StamperResult {
  /** Whether the rollout must wait, because the workload is about to change or has just changed. */
  readonly isPending: boolean;
  readonly recheckMs?: number;
}

export class ValuesStamper {
  readonly #context: ControllerContext;
  readonly #values: FleetValues;
  readonly #valuesOf;
  readonly #findTheft: FindTheft;
  readonly #recorder: EventRecorder;
  readonly #podWriter: PodWriter;
  /** When each workload's debounce time ends, by uid. */
  readonly #settlesAtMs = new Map<string | undefined, number>();
  /** When each workload's undo was first seen to be complete, by uid. */
  readonly #undoneAtMs = new Map<string | undefined, number>();

  constructor(context: ControllerContext, values: FleetValues, findTheft: FindTheft) {
    this.#context = context;
    this.#values = values;
    this.#valuesOf = createPodValuesReader(values);
    this.#findTheft = findTheft;
    this.#recorder = new EventRecorder(context, "values-controller");
    this.#podWriter = new PodWriter(context, this.#recorder);
  }

  /** Turns a change of values into a change of the template. Must run before the rollout looks at a new template. */
  async sync(stamped: StampedWorkload, signal: AbortSignal): Promise<StamperResult> {
    const { workload, view, status, course, record, recordHolder } = stamped;
    const { namespace = "", uid } = workload.metadata;
    // A misspelt annotation neither begins nor ends the stamping of values.
    if (!(stampsValues(workload) ?? record !== undefined)) return this.release(stamped, signal);
    const isNew = isNewTemplate(stamped);
    const isUndo = !isNew && view.version !== status.version;
    const stolenWith = isUndo ? this.findTheft(workload, workload.spec.template, record) : undefined;
    const nowMs = this.#context.clock.monotonicMs();
    if (course.status?.phase !== "Undone") this.#undoneAtMs.delete(uid);
    const restMs = course.status?.phase === "Undone" ? this.#undoneAtMs.getOrInsert(uid, nowMs) + undoneMs - nowMs : 0;
    const choice = chooseValues({
      workload,
      view,
      status,
      course,
      isJustUndone: restMs > 0,
      record,
      findCurrent: ({ kind, name }) => this.#values.findFamily(kind, namespace, name),
      findCopy: this.#createFinder(workload),
      findFault: () => this.#findFault(view.pods.filter((pod) => !findPinOfPod(view.pins, pod))),
      isUndoToStolen: stolenWith !== undefined,
    });
    const settlesAtMs = this.#settlesAtMs.get(uid) ?? nowMs + settleMs;
    this.#settlesAtMs.delete(uid);
    // A Project waits for all its services by itself.
    if ((isNew || choice.type === "change") && nowMs < settlesAtMs && recordHolder !== workload) {
      this.#settlesAtMs.set(uid, settlesAtMs);
      return { isPending: true, recheckMs: settlesAtMs - nowMs };
    }
    try {
      if (record !== undefined && choice.copies.length > 0)
        await this.#deleteUnused(stamped, record, choice.copies, signal);
      for (const copy of choice.copies) await createCopy(this.#context, copy, signal);
    } catch (error) {
      if (signal.aborted) throw error;
      this.#settlesAtMs.set(uid, settlesAtMs);
      const difference = `its values cannot be kept for a rollout: ${messageOf(error)}`;
      // A rollout that is under way goes on, so that it can still be undone. So do all while no values are stamped yet.
      const mustWait = (isNew || stolenWith !== undefined) && record !== undefined;
      return { isPending: (await this.#reportDifference(stamped, difference)) || mustWait, recheckMs: retryMs };
    }
    const isPending = await this.#applyChoice(stamped, choice, signal);
    if (stolenWith !== undefined) {
      const message = `The undo takes the present values, because the stolen board ${stolenWith} had the earlier ones`;
      this.#recorder.record(workload, { type: "Warning", reason: "StolenValues", message });
    }
    return { isPending, ...(restMs > 0 && { recheckMs: restMs }) };
  }

  /** Returns the stolen board that had a value which this template keeps, and which has been replaced since. */
  findTheft({ metadata }: Workload, template: PodTemplateSpec, record: ValuesRecord | undefined): string | undefined {
    return record && this.#findTheft(metadata.namespace ?? "", template, record);
  }

  /** Returns the pods to the current values, and deletes the copies. The stamp stays, as removing it would be a rollout. */
  async release(stamped: StampedWorkload, signal: AbortSignal): Promise<StamperResult> {
    const { clock } = this.#context;
    const { uid } = stamped.workload.metadata;
    await this.#writeRecord(stamped, undefined, signal);
    if (stamped.record !== undefined) this.#settlesAtMs.set(uid, clock.monotonicMs() + settleMs);
    await this.#annotatePods(stamped.view.pods, undefined, signal);
    // A pod that was admitted just now still names the copies, and may not be in the cache yet.
    const waitMs = (this.#settlesAtMs.get(uid) ?? Number.NEGATIVE_INFINITY) - clock.monotonicMs();
    if (waitMs > 0) return { isPending: true, recheckMs: waitMs };
    this.#settlesAtMs.delete(uid);
    await deleteCopies(this.#context, this.#values.listOwnedCopies(stamped.workload), signal);
    return { isPending: await this.#reportDifference(stamped, undefined) };
  }

  /** Returns a watch that wakes those of the listed workloads that read a changed object, or own a changed copy. */
  watchValues(listWorkloads: () => readonly Workload[]): Watch {
    return (wake) =>
      this.#values.onChange((kind, object) => {
        const { namespace, name } = object.metadata;
        const names = [name, variantBaseName(object), copiedFrom.read(object).value?.name];
        const readsObject = (workload: Workload) =>
          listStampedUses(workload.spec.template, { added: addedVariables.read(workload).value }).some(
            (use) => use.kind === kind && names.includes(use.name),
          );
        for (const workload of listWorkloads())
          if (workload.metadata.namespace === namespace && stampsValues(workload) !== false && readsObject(workload))
            wake(objectKey(workload));
      });
  }

  /** Returns whether the workload was changed. */
  async #applyChoice(stamped: StampedWorkload, choice: ValuesChoice, signal: AbortSignal): Promise<boolean> {
    const { workload, view } = stamped;
    if (choice.type === "change") {
      await stamped.update({ ...workload, spec: { ...workload.spec, template: choice.template } }, choice.author);
      const message = "The values have changed, and are rolled out as a revision";
      this.#recorder.record(workload, { type: "Normal", reason: "ValuesChanged", message });
      return true;
    }
    const { record, difference } = choice;
    const isWritten = await this.#writeRecord(stamped, record, signal);
    await this.#annotatePods(view.pods, record, signal);
    await this.#noteChangedKeys(stamped, record, signal);
    await this.#deleteUnused(stamped, record, [], signal);
    return (isWritten && stamped.recordHolder === workload) || this.#reportDifference(stamped, difference);
  }

  /** Ignores the copies of other workloads, which a copied template names: their owner may delete them at any time. */
  #createFinder({ metadata: { namespace = "", uid } }: Workload): FindValues {
    return (kind, name) => {
      const copy = this.#values.findStored(kind, namespace, name);
      return copy !== undefined && (controllerOf(copy)?.uid ?? uid) === uid ? copy : undefined;
    };
  }

  #findFault(pods: readonly Pod[]): string | undefined {
    return pods
      .filter((pod) => pod.spec.nodeName !== undefined && this.#valuesOf(pod).fault === undefined)
      .map((pod) => this.#valuesOf({ ...pod, metadata: { ...pod.metadata, annotations: {} } }).fault)
      .find((fault) => fault !== undefined);
  }

  /** Also runs before `planned` are created, because the copies of a refused attempt may fill a quota. */
  #deleteUnused(
    { workload, view }: StampedWorkload,
    record: ValuesRecord,
    planned: readonly Copy[],
    signal: AbortSignal,
  ) {
    const names = new Set(planned.map(({ metadata }) => metadata.name));
    const unused = findUnusedCopies(workload, view, record, this.#values.listOwnedCopies(workload));
    return deleteCopies(
      this.#context,
      unused.filter(({ metadata }) => !names.has(metadata.name)),
      signal,
    );
  }

  /** Returns whether the record was changed. */
  async #writeRecord(
    { recordHolder }: StampedWorkload,
    record: ValuesRecord | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    const text = record && canonicalJson(record);
    if (recordHolder.metadata.annotations?.[valuesRecord.key] === text) return false;
    const resource: AnyResource = recordHolder.kind === "DaemonSet" ? daemonSetResource : rolloutStateResource;
    await annotateObject(this.#context, resource, recordHolder, { [valuesRecord.key]: text ?? null }, signal);
    return true;
  }

  /** Annotates the pods that were created before the record was written. Admission annotates later ones. */
  #annotatePods(pods: readonly Pod[], record: ValuesRecord | undefined, signal: AbortSignal): Promise<void> {
    const changes = pods.flatMap((pod) => {
      const wrong = Object.entries(listPodValueMarks(pod, record)).filter(
        ([key, text]) => pod.metadata.annotations?.[key] !== text,
      );
      return wrong.length === 0
        ? []
        : { pod, annotations: Object.fromEntries(wrong.map(([key, text]) => [key, text ?? null])) };
    });
    return this.#podWriter.annotate(changes, signal);
  }

  /** Notes on the newest revision which keys have changed, for readers of the history who may not read the copies. */
  async #noteChangedKeys(
    { workload, view }: StampedWorkload,
    record: ValuesRecord,
    signal: AbortSignal,
  ): Promise<void> {
    const [newest, previous] = view.revisions.toSorted((one, other) => other.number - one.number);
    if (newest === undefined || previous === undefined) return;
    const valuesIn =
      (revision: Revision): FindFamily =>
      (use) =>
        readStampedFamily(resolveStamp(revision.template(), record), use, this.#createFinder(workload));
    const text = describeChangedKeys(listStampedUses(newest.template(), record), valuesIn(previous), valuesIn(newest));
    const { metadata } = newest.object;
    const noted = metadata.annotations?.[changedValuesAnnotation];
    const isService = workload.metadata.annotations?.[appliedAnnotation] !== undefined;
    const earlier = valuesSince.read(newest.object).value ?? {};
    const isNoted = text === (noted ?? "") && (!isService || text === (earlier[previous.version] ?? ""));
    // Once the revision directly before it is deleted, the comparison is with an older one, and must not replace the note.
    if (isNoted || (noted !== undefined && previous.number < newest.number - 1)) return;
    const since = Object.entries({ ...earlier, [previous.version]: text }).filter(
      ([version, keys]) => keys !== "" && view.revisions.some((each) => each.version === version),
    );
    const annotations = {
      [changedValuesAnnotation]: text || null,
      ...(isService && valuesSince.entry(Object.fromEntries(since))),
    };
    await this.#context.client.mergePatch(newest.resource, metadata, { metadata: { annotations } }, signal);
  }

  /** Returns whether the workload was changed. */
  async #reportDifference({ workload, update }: StampedWorkload, message: string | undefined): Promise<boolean> {
    const { [valuesDifferAnnotation]: reported, ...others } = workload.metadata.annotations ?? {};
    if (reported === message) return false;
    const annotations = message === undefined ? others : { ...others, [valuesDifferAnnotation]: message };
    await update({ ...workload, metadata: { ...workload.metadata, annotations } });
    if (message !== undefined) this.#recorder.record(workload, { type: "Warning", reason: "ValuesDiffer", message });
    return true;
  }
}
