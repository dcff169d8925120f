/**
 * Keeps the values of groups apart from the code: a change of them is a revision of its own, which waits for any other.
 * So neither is undone for the other's fault. Pure.
 */

import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { lastAppliedAnnotation } from "#api/meta/last-applied-annotation.ts";
import { canonicalTemplateText } from "#api/rules/deployment/template-text.ts";
import { restartedAtKey } from "#api/rules/template-essence.ts";
import type { RolloutStatus } from "../../../contract/rollout-state.ts";
import type { Family } from "../../../contract/values/family.ts";
import {
  formatValuesRef,
  listStampedUses,
  stampAnnotation,
  type ValuesRecord,
} from "../../../contract/values/stamped-copies.ts";
import type { Use } from "../../../contract/values/value-uses.ts";
import type { Values } from "../../../contract/values/variant.ts";
import { digestGroups, type FindFamily, hasSameBases, listGroupVariants } from "./compare.ts";

/** The templates of an application's workloads, by name. */
export type Templates = ReadonlyMap<string, PodTemplateSpec>;

/** The rollout of the workload, or of its whole Project. */
export interface Course {
  readonly status: RolloutStatus | undefined;
  /** The user's `bramble.io/rollout-approved`. */
  readonly approved: string | undefined;
  /** Whether a service of the Project has new code. All of its services then get the current values. */
  readonly hasNewCode?: boolean;
  /** The templates as they are now, those of the version in `status`, and the good ones. */
  readTemplates(): {
    readonly now: Templates;
    readonly tested: Templates | undefined;
    readonly good: Templates | undefined;
  };
}

export interface GroupsCase {
  readonly name: string;
  readonly template: PodTemplateSpec;
  readonly record: ValuesRecord;
  readonly course: Course;
  /** Whether a user has edited the template. */
  readonly isNew: boolean;
  /** Whether an update was undone a moment ago, which those who wait for it must still see. */
  readonly isJustUndone: boolean;
  findCurrent(use: Use): Family;
  findValuesOf(template: PodTemplateSpec): FindFamily;
}

export interface GroupsChoice {
  /** Returns the variants for groups that the template should have. `source` is the family from which it takes the base. */
  findVariants(use: Use, source: Family): readonly Values[];
  readonly undoneGroups: string;
}

export function chooseGroups(given: GroupsCase): GroupsChoice {
  const { name, template, record, course, isNew, findCurrent, findValuesOf } = given;
  const uses = listStampedUses(template, record);
  const digest = (find: FindFamily) => digestGroups(uses, find) || "none";
  const current = digest(findCurrent);
  const take = (find: FindFamily, undoneGroups: string): GroupsChoice => ({
    findVariants: (use) => listGroupVariants(find(use) ?? findCurrent(use)),
    undoneGroups,
  });
  const hasCurrent = digest(findValuesOf(template)) === current;
  const { status, approved } = course;
  if (status?.good === undefined || (hasCurrent && current === "none" && !isNew)) return take(findCurrent, "");
  const { now, tested = now, good = tested } = course.readTemplates();
  const wasTested = tested.get(name);
  // Without a record, values that differ are left from an undo.
  const wasUndone = (record.undoneGroups ?? current) === current;
  if (!hasSameCode(now, tested)) {
    const undoneGroups = wasUndone && !hasCurrent ? current : "";
    if (hasSameCode(now, good)) return take(findValuesOf(template), undoneGroups);
    const hasProof = status.hasLasted || status.approval !== undefined || status.stages?.some(({ passed }) => passed);
    const isCarried = status.phase !== "Stopped" && (hasProof || !hasSameCode(tested, good));
    return { findVariants: carryGroups(given, (isCarried ? tested : good).get(name)), undoneGroups };
  }
  if (hasCurrent) return take(findCurrent, "");
  const isCodeUnderTest = !hasSameCode(now, good);
  const isUndo = !isNew && wasTested !== undefined && digest(findValuesOf(wasTested)) === current;
  // They were tried together with values for all boards, which may be the cause. So they get a try of their own.
  if (isUndo && !wasUndone && !hasSameBases(uses, findValuesOf(wasTested), findValuesOf(template)))
    return take(findValuesOf(template), "");
  if ((wasUndone || isUndo) && !(isNew && !isCodeUnderTest)) return take(findValuesOf(template), current);
  const isApproved = status.phase === "Progressing" && approved?.includes(status.version) === true;
  // A rollout that has stopped may need just this value.
  const mustWait =
    status.phase !== "Stopped" && (isCodeUnderTest || isApproved || status.undoing !== undefined || given.isJustUndone);
  return take(mustWait ? findValuesOf(template) : findCurrent, "");
}

/** New code gets the groups' values of the revision `from`, with those that come with it. */
function carryGroups(given: GroupsCase, from: PodTemplateSpec | undefined): GroupsChoice["findVariants"] {
  const { record, findCurrent, findValuesOf } = given;
  return (use, source) => {
    const current = listGroupVariants(findCurrent(use));
    const earlier = from && findValuesOf(from)(use);
    if (from === undefined || earlier === undefined) return current;
    // Values that only the new code reads cannot be tried before it.
    const uses = listStampedUses(from, record).filter((each) => formatValuesRef(each) === formatValuesRef(use));
    if (digestGroups(uses, findValuesOf(from)) === digestGroups(uses, findCurrent)) return current;
    const applied = new Set(current.filter(isApplied).map(({ metadata }) => metadata.name));
    const hasApply = ({ metadata }: Values) => applied.has(metadata.name);
    return [
      ...listGroupVariants(source).filter(hasApply),
      ...listGroupVariants(earlier).filter((each) => !hasApply(each)),
    ];
  };
}

/** Whether the variant comes from a manifest, and so may be written for the template beside it. */
function isApplied({ metadata }: Values): boolean {
  const { managedFields = [] }: { readonly managedFields?: readonly { readonly operation?: string }[] } =
    Object(metadata);
  return (
    lastAppliedAnnotation in (metadata.annotations ?? {}) ||
    managedFields.some(({ operation }) => operation === "Apply")
  );
}

/** A restart is no change of the code. */
function hasSameCode(one: Templates, other: Templates): boolean {
  const toText = (template: PodTemplateSpec | undefined) => {
    if (template === undefined) return undefined;
    const { [stampAnnotation]: _, [restartedAtKey]: __, ...annotations } = template.metadata.annotations ?? {};
    return canonicalTemplateText({
      ...template,
      metadata: { ...template.metadata, annotations: { ...annotations, code: "" } },
    });
  };
  return (
    one.size === other.size &&
    Array.from(one).every(
      ([name, template]) => template === other.get(name) || toText(template) === toText(other.get(name)),
    )
  );
}
