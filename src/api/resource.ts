/** A kind of the API as data, for the API server, the clients and the controllers. */
import type { z } from "zod";
import type { ConversionWebhook } from "./custom/conversion-webhook.ts";
import type { StructuralSchema } from "./custom/structural-schema.ts";
import type { ApiObject } from "./meta/object-meta.ts";
import type { Cell, ColumnDefinition } from "./meta/table.ts";
import { apiVersionOf } from "./meta/type-meta.ts";
import type { Subresource, Verb } from "./subresources.ts";
import type { Cause } from "./validation/cause.ts";

/**
 * Where the objects of a kind are. The API server reads it to choose who answers.
 *
 * - `store`: in the replicated store.
 * - `events`: in the memory of every voter, for a limited time.
 * - `measured`: nowhere; they are measured for each request, and can only be read.
 * - `binding`: nowhere; a client creates one to bind the pod that it names.
 * - `review`: nowhere; a client creates one and gets it back with its answer.
 */
export type Backing = "store" | "events" | "measured" | "binding" | "review";

/** The conversions between a version and the stored version of its kind, without loss. */
export interface Conversion<T extends ApiObject = ApiObject> {
  readonly stored: AnyResource;
  toStored(object: T): ApiObject;
  fromStored(object: ApiObject): T;
}

/** Reads and writes a workload's current and desired number of pods. */
export interface ScaleAccess<T extends ApiObject = ApiObject> {
  desired(object: T): number;
  observed(object: T): number;
  /** Returns the pod selector in query syntax: `app=web,tier in (a,b)`. */
  selector(object: T): string;
  withDesired(object: T, replicas: number): T;
}

export interface ReservedPods {
  readonly pod: ApiObject;
  readonly count: number;
}

/** A kind of object that the API serves. Every function is pure and changes none of its arguments. */
export interface Resource<T extends ApiObject = ApiObject> {
  /** The API group; empty for the core group. */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** The plural name used in URL paths, such as `daemonsets`. */
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  /** Categories of kinds for kubectl. With `all`, `kubectl get all` shows the kind. */
  readonly categories: readonly string[];
  readonly namespaced: boolean;
  readonly schema: z.ZodType<T>;
  /** Converts to and from the storage version. Set only for kinds that need a conversion. */
  readonly conversion?: Conversion<T>;
  /** The conversion webhook of a custom kind. If set, `conversion` receives objects already in this version. */
  readonly converter?: ConversionWebhook;
  /** Present for kinds with a `scale` subresource. */
  readonly scale?: ScaleAccess<T>;
  /** Set for kinds from a CustomResourceDefinition, whose lists have no strategic merge metadata. */
  readonly isCustom?: true;
  /** Set while the kind's definition is being deleted. No new objects may be created. */
  readonly isTerminating?: true;
  /** The JSON Schema of a custom kind that has rules in CEL, which `validate` does not check. */
  readonly rules?: StructuralSchema;
  /** Warnings about valid fields of a submitted object that have no effect. */
  warnings?(object: T): readonly string[];
  /** For a kind whose pods are not in the API: the pods that quotas count in their place. It reads the status. */
  reservedPods?(object: T): ReservedPods | undefined;
  /** Warnings sent to clients that read the object by its name. */
  readWarnings?(object: T): readonly string[];
  /** Warning sent to clients of a deprecated version. */
  readonly deprecationWarning?: string;
  /**
   * Marks a version that is served only for old manifests. OpenAPI omits it, and discovery lists it without verbs, so
   * that tools that iterate over all kinds see each object once.
   */
  readonly isHidden?: true;
  /** Only for Bramble's own kinds: which part of Bramble acts on their objects, for `docs/kinds.md`. */
  readonly usedBy?: string | undefined;
  readonly backing: Backing;
  /** A deletion responds with the deleted object instead of a Status. */
  readonly answersWithDeleted?: true;
  /** The verbs that the API serves for the kind; they follow from `backing`. */
  readonly verbs: readonly Verb[];
  readonly subresources: readonly Subresource[];
  readonly columns: readonly ColumnDefinition[];
  /** The columns for programs, which have times and numbers instead of ages and ratios. */
  valueColumns(): readonly ColumnDefinition[];
  /** Returns the object's table cells, one for each of `columns` or `valueColumns`. `nowMs` is used to compute ages. */
  row(object: T, nowMs: number, asValues?: boolean): readonly Cell[];
  /**
   * Validates a parsed and prepared object; returns no causes for a valid one. With `current`, the stored version, it may
   * skip the parts that both share.
   */
  validate(object: T, current?: T): readonly Cause[];
  /** Validates objects from clients against rules that stored objects may break. Only these errors may become warnings. */
  validateSubmitted?(object: T): readonly Cause[];
  /** Validates an update, after `prepareForUpdate`: finds changes of immutable fields. `validate` checks the rest. */
  validateUpdate(next: T, current: T): readonly Cause[];
  /** Returns the object with derived values, such as a Secret's `data` from its `stringData`. */
  derive?(object: T): T;
  /** Prepares a new object: drops fields that clients may not set, such as the status, and sets the generation to 1. */
  prepareForCreate(object: T): T;
  /** Restores the fields that PUT and PATCH may not change, and increments the generation if the desired state changed. */
  prepareForUpdate(next: T, current: T): T;
  /** Returns `current` with only the changes that the status subresource allows, mainly the new status. */
  prepareForStatusUpdate(next: T, current: T): T;
  /** The fields that field selectors may name. */
  readonly selectableFieldNames: readonly string[];
  /** Returns the values of the selectable fields. A missing field has the value "". */
  selectableFields(object: T): ReadonlyMap<string, string>;
}

/** A `Resource` of any object type, for code that treats all kinds alike. */
export type AnyResource = Resource<ApiObject>;

/** Returns the resource's API version: `apps/v1`, or just `v1` for the core group. */
export function apiVersionOfResource(resource: Pick<Resource, "group" | "version">): string {
  return apiVersionOf(resource.group, resource.version);
}

/** Returns the resource name used in messages: `daemonsets.apps`, or just `pods` for the core group. */
export function qualifiedPlural(resource: Pick<Resource, "group" | "plural">): string {
  return resource.group === "" ? resource.plural : `${resource.plural}.${resource.group}`;
}

/** Type guard for stored and admitted objects. These are already parsed, so checking the kind is enough. */
export function isOfKind<T extends ApiObject>(resource: Resource<T>, object: ApiObject): object is T {
  return object.kind === resource.kind && object.apiVersion === apiVersionOfResource(resource);
}
