/** Decides which values a workload's template runs: those of its stamp, or the current ones as a new revision. No I/O. */
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { contentVersion } from "#lib/content-version.ts";
import { undoneAnnotation } from "../../../contract/annotations.ts";
import type { RolloutStatus } from "../../../contract/rollout-state.ts";
import type { Family } from "../../../contract/values/family.ts";
import {
  type FindValues,
  formatValuesRef,
  pinStampAnnotation,
  podStampAnnotation,
  readStampedFamily,
  resolveStamp,
  stampAnnotation,
  type ValuesRecord,
  type ValuesRef,
} from "../../../contract/values/stamped-copies.ts";
import { listValueReferences } from "../../../contract/values/value-uses.ts";
import type { Workload, WorkloadView } from "../../stages/workload.ts";
import { buildCopies, type Copy } from "./build-copies.ts";
import { describeChangedKeys, digestUse } from "./compare.ts";

export interface ValuesCase {
  readonly workload: Workload;
  readonly view: Pick<WorkloadView, "version" | "revisions" | "pods">;
  readonly status: Pick<RolloutStatus, "version" | "good">;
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
  | { readonly type: "change"; readonly copies: readonly Copy[]; readonly template: PodTemplateSpec };

export function chooseValues(given: ValuesCase): ValuesChoice {
  const { workload, record, findCurrent, findCopy } = given;
  const { template } = workload.spec;
  const uses = listValueReferences(template);
  const seen = Object.fromEntries(uses.map((use) => [contentVersion(use), digestUse(use, findCurrent(use))]));
  if (record === undefined) return beginKeeping(given, seen);
  const stay = { type: "stay", copies: [], record: { ...record, seen } } as const;
  if (hasCurrentValues(given, resolveStamp(template, record))) return stay;
  if (isNewTemplate(given) || given.isUndoToStolen) return takeCurrentValues(given, stay.record);

  const findStamped = (ref: ValuesRef) => readStampedFamily(resolveStamp(template, record), ref, findCopy);
  const lost = uses.find((use) => findStamped(use) === undefined);
  // After an undo, the current values may be those that failed. Taking them for a lost copy would repeat the failure.
  const mayReplaceLost = lost !== undefined && workload.metadata.annotations?.[undoneAnnotation] === undefined;
  const hasChanged = Object.entries(seen).some(([use, digest]) => (record.seen[use] ?? digest) !== digest);
  if (!hasChanged && !mayReplaceLost) {
    const cause = lost
      ? `the kept copy of ${formatValuesRef(lost)} is missing, so new pods cannot start`
      : `the pods run earlier values (${describeChangedKeys(uses, findStamped, findCurrent)})`;
    return {
      ...stay,
      difference: `${cause}: correct the values, or try the current ones with \`bramble rollout restart\``,
    };
  }
  const fault = given.findFault();
  if (fault === undefined) return takeCurrentValues(given, stay.record);
  return { ...stay, record, difference: `the pods keep their earlier values, because ${fault}` };
}

/** Whether a user has edited the template. The template of an earlier revision is an undo, and keeps its values. */
export function isNewTemplate({ view, status }: Pick<ValuesCase, "view" | "status">): boolean {
  return view.version !== status.version && !view.revisions.some(({ version }) => version === view.version);
}

/** Keeps the values that the pods have now. The template stays as it is, so no pod restarts. */
function beginKeeping(given: ValuesCase, seen: ValuesRecord["seen"]): ValuesChoice {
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
  if (known !== undefined) return { type: "stay", copies: [], record: { first: known, ...stamps, seen } };
  // An undo may return to the good revision although none of its pods is left.
  const good = view.revisions.filter(({ version }) => version === status.good).map((revision) => revision.template());
  const refs = [template, ...good, ...view.pods].flatMap((user) => listValueReferences(user));
  const { stamp: first, copies } = buildCopies(workload, refs, findCurrent, buildSalt(stamps));
  return { type: "stay", copies, record: { first, ...stamps, seen } };
}

/** Makes every new stamp differ from the stale ones, which stand for other values. */
function buildSalt({ stale, otherStale }: Pick<ValuesRecord, "stale" | "otherStale">): string | undefined {
  return otherStale === undefined ? stale : [stale, ...otherStale].join(" ");
}

function takeCurrentValues(given: ValuesCase, record: ValuesRecord): ValuesChoice {
  const { workload, view, status, findCurrent } = given;
  const { template } = workload.spec;
  // Values that were changed back lead to their earlier revision, whose pods then keep running.
  const earlier = view.revisions
    .toSorted((one, other) => Number(other.version === status.good) - Number(one.version === status.good))
    .map((revision) => revision.template())
    .find((other) => hasCurrentValues(given, resolveStamp(other, record)));
  if (earlier !== undefined)
    return {
      type: "change",
      copies: [],
      template: withStamp(template, earlier.metadata.annotations?.[stampAnnotation]),
    };
  const { stamp, copies } = buildCopies(workload, listValueReferences(template), findCurrent, buildSalt(record));
  if (stamp === resolveStamp(template, record)) return { type: "stay", copies, record };
  return { type: "change", copies, template: withStamp(template, stamp) };
}

function hasCurrentValues({ workload, findCurrent, findCopy }: ValuesCase, stamp: string): boolean {
  return listValueReferences(workload.spec.template).every((use) => {
    const stamped = readStampedFamily(stamp, use, findCopy);
    return stamped !== undefined && digestUse(use, stamped) === digestUse(use, findCurrent(use));
  });
}

/** Returns the template with this stamp, or without any. */
export function withStamp(template: PodTemplateSpec, stamp: string | undefined): PodTemplateSpec {
  const { annotations: { [stampAnnotation]: _, ...others } = {}, ...metadata } = template.metadata;
  const annotations = stamp === undefined ? others : { ...others, [stampAnnotation]: stamp };
  return { ...template, metadata: Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations } };
}
