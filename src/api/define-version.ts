/**
 * Builds the `Resource` for a non-storage version of a kind from two conversion functions. Validation, columns and
 * creation defaults come from the storage version and run on the converted object.
 */
import type { ApiObject } from "./meta/object-meta.ts";
import { apiVersionOfResource, type Resource, type ScaleAccess } from "./resource.ts";
import type { Cause } from "./validation/cause.ts";

export interface VersionDefinition<T extends ApiObject, Stored extends ApiObject> {
  /** Defaults to the group of the storage version. Events, for example, exist in two groups. */
  readonly group?: string;
  readonly version: string;
  /** Defaults to the kind of the storage version. StatefulSets, for example, were called PetSets. */
  readonly kind?: string;
  readonly plural?: string;
  readonly schema: Resource<T>["schema"];
  /** The Kubernetes 1.x minor versions in which this API version was deprecated and removed. */
  readonly deprecated?: { readonly since: number; readonly removed: number };
  /** Omits this version from OpenAPI, and lists it without verbs in discovery. For old manifests only. */
  readonly isHidden?: true;
  /** Converts to the storage version. A round trip in either direction must lose nothing. */
  toStored(object: T): Stored;
  fromStored(object: Stored): T;
  /** Further validation in this version. */
  validate?(object: T): readonly Cause[];
  validateSubmitted?(object: T): readonly Cause[];
  /** Maps field selector names of the storage version to their names in this version. */
  readonly fields?: Readonly<Record<string, string>>;
}

export function defineVersion<T extends ApiObject, Stored extends ApiObject>(
  stored: Resource<Stored>,
  definition: VersionDefinition<T, Stored>,
): Resource<T> {
  const { group = stored.group, version, schema, toStored, fromStored, fields = {}, deprecated } = definition;
  const { kind = stored.kind, plural = stored.plural, isHidden } = definition;
  const labelOf = (field: string) => (Object.hasOwn(fields, field) ? (fields[field] ?? field) : field);
  // These functions are not inherited, because they expect objects of the storage version.
  const { scale, warnings: _, readWarnings: __, reservedPods: ___, ...shared } = stored;
  return {
    ...shared,
    group,
    version,
    kind,
    plural,
    singular: kind.toLowerCase(),
    schema,
    ...(isHidden && { isHidden, shortNames: [], categories: [] }),
    ...(deprecated && { deprecationWarning: describeDeprecation({ group, version, kind }, stored, deprecated) }),
    ...(scale && { scale: convertedScale(scale, toStored, fromStored) }),
    conversion: { stored, toStored, fromStored },
    row: (object, ...rest) => stored.row(toStored(object), ...rest),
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

/** Builds the deprecation warning, with the same text as Kubernetes. */
function describeDeprecation(
  old: Pick<Resource, "group" | "version" | "kind">,
  today: Pick<Resource, "group" | "version" | "kind">,
  { since, removed }: { readonly since: number; readonly removed: number },
): string {
  const when = `deprecated in v1.${since}+, unavailable in v1.${removed}+`;
  const instead = `${apiVersionOfResource(today)} ${today.kind}`;
  return `${apiVersionOfResource(old)} ${old.kind} is ${when}; use ${instead}`;
}
