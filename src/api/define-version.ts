/**
 * Makes a kind's `Resource` for another version than the one it is stored in, from two conversions.
 *
 * Rules, columns and defaults of creation are those of the stored version, which see the object converted: a version
 * brings its shape and nothing else.
 */
import type { ApiObject } from "./meta/object-meta.ts";
import { apiVersionOfResource, type Resource, type ScaleAccess } from "./resource.ts";
import type { Cause } from "./validation/cause.ts";

export interface VersionDefinition<T extends ApiObject, Stored extends ApiObject> {
  /** The stored version's unless given: Events have moved to a group of their own. */
  readonly group?: string;
  readonly version: string;
  /** The stored version's unless given: StatefulSets were called PetSets. */
  readonly kind?: string;
  readonly plural?: string;
  readonly schema: Resource<T>["schema"];
  /** The minor versions of Kubernetes 1 that deprecated this version, and that no longer serve it. */
  readonly deprecated?: { readonly since: number; readonly removed: number };
  /** See `Resource`. */
  readonly isHidden?: true;
  /** `fromStored(toStored(object))` is the object, and likewise the other way: nothing is lost in any version. */
  toStored(object: T): Stored;
  fromStored(object: Stored): T;
  /** Further validation in this version. */
  validate?(object: T): readonly Cause[];
  validateSubmitted?(object: T): readonly Cause[];
  /** Field selectors whose names differ: the stored version's to this one's. */
  readonly fields?: Readonly<Record<string, string>>;
}

export function defineVersion<T extends ApiObject, Stored extends ApiObject>(
  stored: Resource<Stored>,
  definition: VersionDefinition<T, Stored>,
): Resource<T> {
  const { group = stored.group, version, schema, toStored, fromStored, fields = {}, deprecated } = definition;
  const { kind = stored.kind, plural = stored.plural, isHidden } = definition;
  const labelOf = (field: string) => (Object.hasOwn(fields, field) ? (fields[field] ?? field) : field);
  // Warned of what that version knows.
  const { scale, warnings: _, readWarnings: __, ...shared } = stored;
  return {
    ...shared,
    group,
    version,
    kind,
    plural,
    singular: kind.toLowerCase(),
    schema,
    ...(isHidden && { isHidden, shortNames: [], categories: [] }),
    ...(deprecated && deprecationOf({ group, version, kind }, stored, deprecated)),
    ...(scale && { scale: convertedScale(scale, toStored, fromStored) }),
    conversion: { stored, toStored, fromStored },
    row: (object, nowMs) => stored.row(toStored(object), nowMs),
    validate: (object) => [...stored.validate(toStored(object)), ...(definition.validate?.(object) ?? [])],
    validateSubmitted: (object) => [
      ...(stored.validateSubmitted?.(toStored(object)) ?? []),
      ...(definition.validateSubmitted?.(object) ?? []),
    ],
    validateUpdate: (next, current) => stored.validateUpdate(toStored(next), toStored(current)),
    derive: (object) => object,
    prepareForCreate: (object) => fromStored(stored.prepareForCreate(toStored(object))),
    prepareForUpdate: (next, current) => fromStored(stored.prepareForUpdate(toStored(next), toStored(current))),
    prepareForStatusUpdate: (next, current) =>
      fromStored(stored.prepareForStatusUpdate(toStored(next), toStored(current))),
    selectableFieldNames: stored.selectableFieldNames.map(labelOf),
    selectableFields: (object) =>
      new Map(Array.from(stored.selectableFields(toStored(object)), ([field, value]) => [labelOf(field), value])),
  };
}

function convertedScale<T extends ApiObject, Stored extends ApiObject>(
  { desired, observed, selector, withDesired }: ScaleAccess<Stored>,
  toStored: (object: T) => Stored,
  fromStored: (object: Stored) => T,
): ScaleAccess<T> {
  return {
    desired: (object) => desired(toStored(object)),
    observed: (object) => observed(toStored(object)),
    selector: (object) => selector(toStored(object)),
    withDesired: (object, replicas) => fromStored(withDesired(toStored(object), replicas)),
  };
}

/** In Kubernetes' words. */
function deprecationOf(
  old: Pick<Resource, "group" | "version" | "kind">,
  today: Pick<Resource, "group" | "version" | "kind">,
  { since, removed }: { readonly since: number; readonly removed: number },
): Pick<Resource, "deprecationWarning" | "deprecatedSinceMinor"> {
  const when = `deprecated in v1.${since}+, unavailable in v1.${removed}+`;
  const instead = `${apiVersionOfResource(today)} ${today.kind}`;
  return {
    deprecationWarning: `${apiVersionOfResource(old)} ${old.kind} is ${when}; use ${instead}`,
    deprecatedSinceMinor: since,
  };
}
