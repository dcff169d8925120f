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
  /** As text for queries: `app=web,tier in (a,b)`. */
  selector(object: T): string;
  withDesired(object: T, replicas: number): T;
}

/** A kind of object that the API serves. Every function is pure and changes none of its arguments. */
export interface Resource<T extends ApiObject = ApiObject> {
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** As in paths: `daemonsets`. */
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  /** `all` makes `kubectl get all` show the kind. */
  readonly categories: readonly string[];
  readonly namespaced: boolean;
  readonly schema: z.ZodType<T>;
  /** Only where the kind is served in several versions, and is stored in another one than this. */
  readonly conversion?: Conversion<T>;
  /** Of a custom kind whose versions differ in more than their name. `conversion` then begins with this version. */
  readonly converter?: ConversionWebhook;
  /** Present for kinds with a `scale` subresource. */
  readonly scale?: ScaleAccess<T>;
  /** Made by a CustomResourceDefinition: nothing is known of how its lists merge strategically. */
  readonly isCustom?: true;
  /** Its definition is being deleted: nothing new may be created. */
  readonly isTerminating?: true;
  /** The JSON Schema of a custom kind that has rules in CEL, which `validate` does not check. */
  readonly rules?: StructuralSchema;
  /** Warnings about valid fields of a submitted object that have no effect. */
  warnings?(object: T): readonly string[];
  /** Warnings sent to clients that read the object by its name. */
  readWarnings?(object: T): readonly string[];
  /** Warning sent to clients of a deprecated version. */
  readonly deprecationWarning?: string;
  /** The minor version of Kubernetes 1 that deprecated it: a kubectl from before then has nothing newer to send. */
  readonly deprecatedSinceMinor?: number;
  /**
   * For manifests of older books alone. Discovery lists the version without verbs, so that tools which walk through all
   * kinds see each object once, and OpenAPI leaves it out.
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
  /** One cell a column; `nowMs` is for ages. */
  row(object: T, nowMs: number): readonly Cell[];
  /** Validates a parsed and prepared object; returns no causes for a valid one. */
  validate(object: T): readonly Cause[];
  /** Rules that earlier releases did not have, for objects from clients. Only these rules may be `tolerated`. */
  validateSubmitted?(object: T): readonly Cause[];
  /** Validates an update, after `prepareForUpdate`: finds changes of immutable fields. `validate` checks the rest. */
  validateUpdate(next: T, current: T): readonly Cause[];
  /** Returns the object with derived values, such as a Secret's `data` from its `stringData`. */
  derive?(object: T): T;
  /** Drops what a client may not set: the status, where it is a subresource, and starts the generation at 1. */
  prepareForCreate(object: T): T;
  /** Restores what a PUT or PATCH of the object may not touch, and counts the generation up where the desired state changed. */
  prepareForUpdate(next: T, current: T): T;
  /** Keeps `current` but for its status, and what else the status subresource may change. */
  prepareForStatusUpdate(next: T, current: T): T;
  /** The fields that field selectors may name. */
  readonly selectableFieldNames: readonly string[];
  /** The values of those fields; empty where the object has none. */
  selectableFields(object: T): ReadonlyMap<string, string>;
}

/** A kind whose type does not matter: for code that treats all kinds alike. */
export type AnyResource = Resource<ApiObject>;

/** `apps/v1`, or `v1` for the core group. */
export function apiVersionOfResource(resource: Pick<Resource, "group" | "version">): string {
  return apiVersionOf(resource.group, resource.version);
}

/** `daemonsets.apps`, or `pods` for the core group; as messages name a kind. */
export function qualifiedPlural(resource: Pick<Resource, "group" | "plural">): string {
  return resource.group === "" ? resource.plural : `${resource.plural}.${resource.group}`;
}

/** For stored and admitted objects: their kind's schema has parsed them, so the kind alone tells the type. */
export function isOfKind<T extends ApiObject>(resource: Resource<T>, object: ApiObject): object is T {
  return object.kind === resource.kind && object.apiVersion === apiVersionOfResource(resource);
}
