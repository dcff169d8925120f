/** The input and output of admission steps. */
import type { Identity } from "#api/exchange.ts";
import type { KindTable } from "#api/kind-table.ts";
import { isPod } from "#api/kinds/kind-guards.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { Clock } from "#lib/clock.ts";
import type { KeyedMutex } from "#lib/keyed-mutex.ts";
import type { Random } from "#lib/random.ts";
import type { Member } from "#replication/ports.ts";
import type { Compare, Mutation } from "#store/types.ts";
import type { Access } from "../authorization/create-access.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { DefaultPriority } from "./default-priority.ts";
import type { ServiceHoldings } from "./service-holdings.ts";
import type { WebhookAnswers } from "./webhooks/admission-review.ts";

/** The services that admission uses. */
export interface AdmissionContext {
  /** The store of all kinds but events. */
  readonly fleet: ObjectStore;
  readonly builtInKinds: KindTable;
  /** Lists all served kinds, also custom ones, in all their versions. */
  readonly listKinds: () => Promise<readonly AnyResource[]>;
  readonly members: () => readonly Member[];
  readonly access: Access;
  readonly clock: Clock;
  readonly random: Random;
  /** Returns a new, unique UUID. */
  readonly newUid: () => string;
  /** Serializes writes that would conflict with each other. */
  readonly turns: KeyedMutex;
  /** The addresses and ports that Services use. */
  readonly holdings: ServiceHoldings;
  readonly defaultPriority: DefaultPriority;
  /** The range of the Services' addresses, `10.43.0.0/16`. */
  readonly serviceCidr: string;
  readonly webhooks: Webhooks;
  readonly steps: { readonly mutating: readonly MutatingStep[]; readonly validating: readonly ValidatingStep[] };
}

/** Admission webhooks. Each function throws `ApiError` if one refuses, or fails with the failure policy Fail. */
export interface Webhooks {
  /** True if there are certainly no webhooks and no policies, as in most fleets. */
  readonly areNone: boolean;
  /**
   * Returns the object after the mutating webhooks. If one changed it, `complete` adds the server's defaults again, and
   * webhooks with the reinvocation policy IfNeeded are called once more.
   */
  mutate(request: ObjectAdmissionRequest, complete: (object: ApiObject) => Promise<ApiObject>): Promise<ApiObject>;
  /** Asks the validating webhooks. */
  validate(request: Submitted): Promise<void>;
  /** Calls all webhooks for a request that has no object to mutate, such as a deletion. */
  callAllWebhooks(request: Submitted): Promise<void>;
}

export interface AdmissionRequest {
  readonly operation: "CREATE" | "UPDATE" | "DELETE" | "CONNECT";
  readonly resource: AnyResource;
  readonly subresource?: string | undefined;
  readonly namespace: string | undefined;
  readonly name: string;
  /** The stored object before this request, if there is one. */
  readonly oldObject?: ApiObject | undefined;
  readonly identity: Identity;
  readonly dryRun: boolean;
  /** The query parameters of the client's request. */
  readonly query: Readonly<Record<string, string>>;
  /** The DeleteOptions of a deletion. For other operations, the options are built from the query. */
  readonly options?: object | undefined;
  readonly signal: AbortSignal | undefined;
  /** Frees the request's concurrency slot while the request waits for a webhook. */
  readonly stepAside: () => void;
  readonly answers: WebhookAnswers;
  /** Sends a warning to the client; the request still proceeds. */
  readonly warn: (text: string) => void;
  /** Adds an annotation to the request's audit event. */
  readonly note: (key: string, value: string) => void;
}

/** A request with the object that it submits, if it submits one. */
export type Submitted = AdmissionRequest & { readonly object?: ApiObject | undefined };

/** A request with an object that already has its kind's defaults. */
export interface ObjectAdmissionRequest extends AdmissionRequest {
  readonly object: ApiObject;
  /** The client's own configuration, if this update is a server-side apply. */
  readonly applied?: unknown;
  /** Drops a webhook's changes that this request may not make; e.g. a status update may change only the status. */
  settle(object: ApiObject): ApiObject;
  /** Is called with the name of each webhook that changes the object. */
  readonly onChangedBy?: (webhook: string) => void;
}

/** Extra conditions and writes that admission adds to the request's transaction. */
export interface SideWrites {
  readonly compares: readonly Compare[];
  readonly mutations: readonly Mutation[];
}

export const noSideWrites: SideWrites = { compares: [], mutations: [] };

/** Concatenates the writes in order. No two steps write the same key. */
export function mergeSideWrites(first: SideWrites, second: SideWrites): SideWrites {
  return {
    compares: [...first.compares, ...second.compares],
    mutations: [...first.mutations, ...second.mutations],
  };
}

/** An admission step that changes the submitted object. Throws `ApiError` to refuse the request. */
export type MutatingStep = (
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
) => ApiObject | Promise<ApiObject>;

/** Wraps a mutating step so that it runs only for new pods. All other objects pass unchanged. */
export function forNewPods(
  step: (context: AdmissionContext, request: ObjectAdmissionRequest, pod: Pod) => ApiObject | Promise<ApiObject>,
): MutatingStep {
  return (context, request) => {
    const { operation, subresource, object } = request;
    const isNewPod = operation === "CREATE" && subresource === undefined && isPod(object);
    return isNewPod ? step(context, request, object) : object;
  };
}

type Judgement = SideWrites | undefined | Promise<SideWrites | undefined>;

/** A step that validates the object before it is stored. Throws `ApiError` to refuse. */
export type ValidatingStep = (context: AdmissionContext, request: Submitted) => Judgement;

/** Wraps a validating step so that it runs only for one kind. Other objects pass synchronously. */
export function forKind<Kind extends ApiObject>(
  isKind: (object: ApiObject) => object is Kind,
  step: (context: AdmissionContext, request: Submitted, object: Kind) => Judgement,
): ValidatingStep {
  return (context, request) => {
    const { object } = request;
    return object !== undefined && isKind(object) ? step(context, request, object) : undefined;
  };
}
