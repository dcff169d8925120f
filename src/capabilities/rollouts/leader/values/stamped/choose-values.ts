/** Decides which values a workload's template runs: those of its stamp, or the current ones as a new revision. No I/O. */

import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { addedVariables } from "#api/rules/added-variables.ts";
import { changedByAnnotation } from "#api/rules/deployment/names.ts";
import { canonicalTemplateText } from "#api/rules/deployment/template-text.ts";
import { contentVersion } from "#lib/content-version.ts";
import { contentAnnotation, undoneAnnotation } from "../../../contract/annotations.ts";
import type { RolloutStatus } from "../../../contract/rollout-state.ts";
import type { Family } from "../../../contract/values/family.ts";
import {
  type FindValues,
  formatValuesRef,
  listStampedUses,
  pinStampAnnotation,
  podStampAnnotation,
  readStampedFamily,
  resolveStamp,
  stampAnnotation,
  type ValuesRecord,
  type ValuesRef,
} from "../../../contract/values/stamped-copies.ts";
import { listValueReferences, type Use } from "../../../contract/values/value-uses.ts";
import { namesBoards } from "../../../contract/values/variant.ts";
import type { Workload, WorkloadView } from "../../stages/workload.ts";
import { buildCopies, type Copy } from "./build-copies.ts";
import { type Course, chooseGroups } from "./choose-groups.ts";
import {
  describeChangedKeys,
  digestBase,
  type FindFamily,
  hasSameBases,
  hasSameValues,
  nameValuesAuthors,
} from "./compare.ts";

export interface ValuesCase {
  readonly workload: Workload;
  readonly view: Pick<WorkloadView, "version" | "revisions" | "pods">;
  readonly status: Pick<RolloutStatus, "version" | "good">;
  readonly course: Course;
  readonly isJustUndone: boolean;
  /** Undefined until the fleet has begun to keep the workload's values. */
  readonly record: ValuesRecord | undefined;
  /** Returns an object with its variants, as the user has written them. */
  findCurrent(ref: ValuesRef): Family;
  readonly findCopy: FindValues;
  /** Returns why a pod that works could not start with the current values. */
  findFault(): string | undefined;
  /** Whether the template is an undo to a value that was stolen, and has been replaced. */
  readonly isUndoToStolen: boolean;
}

/** The copies are written first, and then the template or the record. */
export type ValuesChoice =
  /** `difference`: why the pods do not run the current values. */
  | {
      readonly type: "stay";
      readonly copies: readonly Copy[];
      readonly record: ValuesRecord;
      readonly difference?: string;
    }
  | {
      readonly type: "change";
      readonly copies: readonly Copy[];
      readonly template: PodTemplateSpec;
      readonly author: string | undefined;
    };

export function chooseValues(given: ValuesCase): ValuesChoice {
  const { workload, findCurrent } = given;
  const { template } = workload.spec;
  const added = addedVariables.read(workload).value;
  const uses = listStampedUses(template, { added });
  const seen = Object.fromEntries(
    uses.map((use) => [contentVersion(["base", use]), digestBase(use, findCurrent(use))]),
  );
  if (given.record === undefined) return beginKeeping(given, { seen, added, undoneGroups: "" });
  const before = { ...given.record, added };
  const findValuesOf = createValuesFinder(given, before);
  const findStamped = findValuesOf(template);
  // A template that differs from a known one only in the groups' values is the fleet's own work.
  const isNew =
    isNewTemplate(given) &&
    !listAlikeTemplates(template, given.view).some((other) => hasSameBases(uses, findValuesOf(other), findStamped));
  const { undoneGroups, findVariants } = chooseGroups({
    ...given,
    name: workload.metadata.name,
    template,
    record: before,
    isNew,
    findValuesOf,
  });
  const record = { ...before, seen, undoneGroups };
  const lost = uses.find((use) => findStamped(use) === undefined);
  // After an undo, the current values may be those that failed. Taking them for a lost copy would repeat the failure.
  const mayReplaceLost = lost !== undefined && workload.metadata.annotations?.[undoneAnnotation] === undefined;
  const hasChanged = Object.entries(seen).some(([use, digest]) => (before.seen[use] ?? digest) !== digest);
  const takesBases = isNew || given.course.hasNewCode || given.isUndoToStolen || hasChanged || mayReplaceLost;
  const findWanted = (use: Use): Family => {
    const current = findCurrent(use);
    if (given.isUndoToStolen) return current;
    const source = (takesBases ? undefined : findStamped(use)) ?? current;
    // An added object that the stamp lacks is needed for its variants. Its own values are new only the first time.
    const added =
      contentVersion(["base", use]) in before.seen ? current.base && { ...current.base, data: {} } : current.base;
    const base = source.base ?? (use.isAdded ? added : undefined);
    return { base, variants: [...findVariants(use, source), ...current.variants.filter(namesBoards)] };
  };
  const stay = { type: "stay", copies: [], record } as const;
  const retry = "correct the present values or the template, or change the values back";
  if (lost !== undefined && !takesBases)
    return {
      ...stay,
      difference: `the kept copy of ${formatValuesRef(lost)} is missing, so new pods cannot start with their earlier values: ${retry}`,
    };
  if (hasSameValues(uses, findStamped, findWanted)) {
    // The values of groups that only wait for their turn are no fault.
    const findUndone = (use: Use) =>
      undoneGroups === "" ? { ...findWanted(use), base: findCurrent(use).base } : findCurrent(use);
    const keys = describeChangedKeys(uses, findStamped, findUndone);
    if (keys === "") return stay;
    // A Compose service's commands and files are values too, so their keys would point away from the cause.
    const isOfApply = undoneGroups === "" && template.metadata.annotations?.[contentAnnotation] !== undefined;
    const difference = isOfApply
      ? "the pods run an earlier revision than the one that was last applied: apply the project again when it is corrected"
      : `the pods run earlier values (${keys}), because an update was undone: ${retry}`;
    return { ...stay, difference };
  }
  const fault = isNewTemplate(given) || given.isUndoToStolen ? undefined : given.findFault();
  if (fault === undefined) return takeValues(given, record, findWanted);
  return {
    ...stay,
    record: { ...record, seen: before.seen },
    difference: `the pods keep their earlier values, because ${fault}`,
  };
}

function createValuesFinder({ findCopy }: ValuesCase, record: ValuesRecord) {
  return (template: PodTemplateSpec): FindFamily =>
    (use) =>
      readStampedFamily(resolveStamp(template, record), use, findCopy);
}

/** Lists the revisions' templates that differ from this one only in their stamp. */
function listAlikeTemplates(template: PodTemplateSpec, { revisions }: ValuesCase["view"]): readonly PodTemplateSpec[] {
  return revisions.map((revision) => revision.template()).filter((other) => differsOnlyInStamp(template, other));
}

export function differsOnlyInStamp(one: PodTemplateSpec, other: PodTemplateSpec): boolean {
  return canonicalTemplateText(withStamp(one, undefined)) === canonicalTemplateText(withStamp(other, undefined));
}

/** Whether a user has edited the template. The template of an earlier revision is an undo, and keeps its values. */
export function isNewTemplate({ view, status }: Pick<ValuesCase, "view" | "status">): boolean {
  return view.version !== status.version && !view.revisions.some(({ version }) => version === view.version);
}

/** Keeps the values that the pods have now. The template stays as it is, so no pod restarts. */
function beginKeeping(given: ValuesCase, begun: Omit<ValuesRecord, "first">): ValuesChoice {
  const { workload, view, status, findCurrent, findCopy } = given;
  const { template } = workload.spec;
  const findStaleStamp = (user: PodTemplateSpec) => {
    const stamp = user.metadata.annotations?.[stampAnnotation];
    return listValueReferences(user).every((use) => readStampedFamily(stamp ?? "", use, findCopy)) ? undefined : stamp;
  };
  const stale = findStaleStamp(template);
  // If keeping was off for a while, the copies of the other revisions are gone too.
  const others = view.revisions
    .flatMap((revision) => findStaleStamp(revision.template()) ?? [])
    .filter((stamp) => stamp !== stale);
  const stamps = { stale, ...(others.length > 0 && { otherStale: [...new Set(others)].sort() }) };
  // Pods still name their copies if only the RolloutState was lost.
  const annotations = view.pods
    .map(({ metadata }) => metadata.annotations ?? {})
    .filter((each) => !each[pinStampAnnotation]);
  const known = annotations.find((each) => each[stampAnnotation] === stale)?.[podStampAnnotation];
  if (known !== undefined) return { type: "stay", copies: [], record: { first: known, ...stamps, ...begun } };
  // An undo may return to the good revision although none of its pods is left.
  const good = view.revisions.filter(({ version }) => version === status.good).map((revision) => revision.template());
  const refs = [template, ...good, ...view.pods].flatMap((user) => listStampedUses(user, begun));
  const { stamp: first, copies } = buildCopies(workload, refs, findCurrent, buildSalt(stamps));
  return { type: "stay", copies, record: { first, ...stamps, ...begun } };
}

/** Makes every new stamp differ from the stale ones, which stand for other values. */
function buildSalt({ stale, otherStale }: Pick<ValuesRecord, "stale" | "otherStale">): string | undefined {
  return otherStale === undefined ? stale : [stale, ...otherStale].join(" ");
}

function takeValues(given: ValuesCase, record: ValuesRecord, findWanted: (use: Use) => Family): ValuesChoice {
  const { workload, view, status } = given;
  const { template } = workload.spec;
  const uses = listStampedUses(template, record);
  const author = findAuthor(given, record, findWanted);
  // Values that were changed back lead to their earlier revision, whose pods then keep running.
  const earlier = view.revisions
    .toSorted((one, other) => Number(other.version === status.good) - Number(one.version === status.good))
    .map((revision) => revision.template())
    .find((other) => hasSameValues(uses, createValuesFinder(given, record)(other), findWanted));
  if (earlier !== undefined)
    return {
      type: "change",
      copies: [],
      template: withStamp(template, earlier.metadata.annotations?.[stampAnnotation]),
      author,
    };
  const { stamp, copies } = buildCopies(workload, uses, findWanted, buildSalt(record));
  if (stamp === resolveStamp(template, record)) return { type: "stay", copies, record };
  return { type: "change", copies, template: withStamp(template, stamp), author };
}

function findAuthor(given: ValuesCase, record: ValuesRecord, findWanted: (use: Use) => Family): string | undefined {
  const { metadata, spec } = given.workload;
  // Values that come with a user's new template or undo are one revision with it, and the user stays its author.
  if (given.view.version !== given.status.version) return metadata.annotations?.[changedByAnnotation];
  const findStamped = createValuesFinder(given, record)(spec.template);
  return nameValuesAuthors(listStampedUses(spec.template, record), findStamped, findWanted);
}

/** Returns the template with this stamp, or without any. */
export function withStamp(template: PodTemplateSpec, stamp: string | undefined): PodTemplateSpec {
  const { annotations: { [stampAnnotation]: _, ...others } = {}, ...metadata } = template.metadata;
  const annotations = stamp === undefined ? others : { ...others, [stampAnnotation]: stamp };
  return { ...template, metadata: Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations } };
}
