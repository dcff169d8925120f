/** Adds validation and warnings to a kind, for annotations that the kind's own rules do not cover. */
import { assert } from "#lib/assert.ts";
import { KindTable } from "./kind-table.ts";
import type { ApiObject } from "./meta/object-meta.ts";
import type { AnyResource } from "./resource.ts";
import type { Cause } from "./validation/cause.ts";

/** Extra rules for a kind. The functions have the same meaning as in `Resource`. */
export interface KindRules extends Pick<AnyResource, "validateSubmitted" | "warnings" | "readWarnings"> {
  /** The kind in its stored version. Other versions get only `validateSubmitted`. */
  readonly resource: AnyResource;
  /** A field prefix: the added errors are listed before the errors of such fields. By default they come last. */
  readonly causesBefore?: string;
}

export function withKindRules({ resources }: KindTable, rules: readonly KindRules[]): KindTable {
  return new KindTable(rules.reduce(addRules, resources));
}

function addRules(resources: readonly AnyResource[], rules: KindRules): readonly AnyResource[] {
  const stored = addRulesToStored(
    resources.find((each) => each.schema === rules.resource.schema),
    rules,
  );
  return resources.map((resource) => {
    const { conversion } = resource;
    if (resource.schema === stored.schema) return stored;
    if (conversion?.stored.schema !== stored.schema) return resource;
    return {
      ...resource,
      // Use the new `stored` object: webhook matching compares it by reference to find a kind's versions.
      conversion: { ...conversion, stored },
      validateSubmitted: (object) =>
        insertRuleErrors(resource.validateSubmitted?.(object), rules, conversion.toStored(object)),
    };
  });
}

function addRulesToStored(own: AnyResource | undefined, rules: KindRules): AnyResource {
  assert(own !== undefined, "rules are added to built-in kinds");
  const { warnings, readWarnings } = rules;
  return {
    ...own,
    validateSubmitted: (object) => insertRuleErrors(own.validateSubmitted?.(object), rules, object),
    ...(warnings && { warnings: (object) => [...(own.warnings?.(object) ?? []), ...warnings(object)] }),
    ...(readWarnings && { readWarnings: (object) => [...readWarnings(object), ...(own.readWarnings?.(object) ?? [])] }),
  };
}

function insertRuleErrors(own: readonly Cause[] = [], rules: KindRules, object: ApiObject): readonly Cause[] {
  const { validateSubmitted, causesBefore } = rules;
  const index = own.findIndex(({ field }) => causesBefore !== undefined && field.startsWith(causesBefore));
  return own.toSpliced(index < 0 ? own.length : index, 0, ...(validateSubmitted?.(object) ?? []));
}
