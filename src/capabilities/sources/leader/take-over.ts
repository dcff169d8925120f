/**
 * Server-side apply removes only fields that the applier owns alone. So before a source applies a workload, it takes over
 * what people and the automatic rollback have written into the pod template. Otherwise the pods would run a mix. Pure.
 */
import { isPlainObject } from "#api/meta/schema.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceManager } from "#api/rules/manifests/plan-prune.ts";
import { undoneAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { stampAnnotation } from "#capabilities/rollouts/contract/values/stamped-copies.ts";

type Managers = NonNullable<PlainObject["metadata"]["managedFields"]>;
/** A `fieldsV1` tree of managed fields, whose leaves are empty objects. */
type Fields = Readonly<Record<string, unknown>>;

/** The managers to take over from: users, and the leader's rollbacks. Fields that other programs add are kept. */
const overruled = /^(kubectl(-.*)?|bramble(-(controller|rollback|create|set|edit|patch|dashboard))?)$/;
const template = ["f:spec", "f:template"];
/** These annotations are not taken over, because removing them would restart the pods again. */
const lastingMarks = ["kubectl.kubernetes.io/restartedAt", stampAnnotation].map((key) => [
  ...template,
  "f:metadata",
  "f:annotations",
  `f:${key}`,
]);
/** This annotation must be removed with the next template, even if that equals the rolled-back template. */
const undoneMark = ["f:metadata", "f:annotations", `f:${undoneAnnotation}`];

/** The managers of `live` after the takeover; undefined if there is nothing to take over. */
export function managersAfterTakeOver({ apiVersion, metadata }: PlainObject): Managers | undefined {
  const { managedFields = [] } = metadata;
  const own = managedFields.find(({ manager, operation }) => manager === sourceManager && operation === "Apply");
  let taken: Fields = {};
  const others = managedFields
    .filter((entry) => entry !== own)
    .map((entry) => {
      const fields = managedFieldTree(entry);
      const inTemplate = overruled.test(entry.manager ?? "") ? subtreeAt(fields, template) : {};
      const part = mergeFields(
        lastingMarks.reduce((rest, mark) => subtractFields(rest, subtreeAt(fields, mark)), inTemplate),
        subtreeAt(fields, undoneMark),
      );
      taken = mergeFields(taken, part);
      return { ...entry, fieldsV1: subtractFields(fields, part) };
    });
  if (isEmpty(taken)) return undefined;
  const base = own ?? { manager: sourceManager, operation: "Apply", apiVersion, fieldsType: "FieldsV1" };
  return [
    { ...base, fieldsV1: mergeFields(managedFieldTree(base), taken) },
    ...others.filter(({ fieldsV1 }) => !isEmpty(fieldsV1)),
  ];
}

function managedFieldTree(entry: Managers[number]): Fields {
  return childFields(entry, "fieldsV1");
}

function childFields(fields: Fields, key: string): Fields {
  const value = fields[key];
  return isPlainObject(value) ? value : {};
}

function isEmpty(fields: Fields): boolean {
  return Object.keys(fields).length === 0;
}

/** Keeps only the subtree at `path` and its ancestors. */
function subtreeAt(fields: Fields, [key, ...rest]: readonly string[]): Fields {
  if (key === undefined) return fields;
  const inner = subtreeAt(childFields(fields, key), rest);
  return Object.hasOwn(fields, key) && (rest.length === 0 || !isEmpty(inner)) ? { [key]: inner } : {};
}

function subtractFields(fields: Fields, removed: Fields): Fields {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([key, value]) => {
      if (!Object.hasOwn(removed, key)) return [[key, value]];
      const rest = subtractFields(childFields(fields, key), childFields(removed, key));
      return isEmpty(rest) ? [] : [[key, rest]];
    }),
  );
}

/** Merges two field trees. A leaf that gains children gets the key `.`, so that it stays owned. */
function mergeFields(one: Fields, other: Fields): Fields {
  const merged = Object.keys(other).map((key) => {
    const first = childFields(one, key);
    const second = childFields(other, key);
    const losesLeaf = Object.hasOwn(one, key) && isEmpty(first) !== isEmpty(second);
    return [key, { ...(losesLeaf && { ".": {} }), ...mergeFields(first, second) }];
  });
  return { ...one, ...Object.fromEntries(merged) };
}
