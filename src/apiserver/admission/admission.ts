/** The input and output of admission steps. */
import type { Identity } from "../../api/exchange.ts";
import type { KindTable } from "../../api/kind-table.ts";
import { isPod } from "../../api/kinds/kind-guards.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import type { AnyResource } from "../../api/resource.ts";
import type { Clock } from "../../lib/clock.ts";
import type { KeyedMutex } from "../../lib/keyed-mutex.ts";
import type { Random } from "../../lib/random.ts";
import type { Member } from "../../replication/ports.ts";
import type { Compare, Mutation } from "../../store/types.ts";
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
  /** The voters. */
  readonly members: () => readonly Member[];
  /** Authentication and authorization. */
  readonly access: Access;
  readonly clock: Clock;
  readonly random: Random;
  /** A UUID that was never given before. */
  readonly newUid: () => string;
  /** Runs writes that would conflict one after another. */
  readonly turns: KeyedMutex;
  /** Which addresses and ports are taken. */
  readonly holdings: ServiceHoldings;
  readonly defaultPriority: DefaultPriority;
  /** The range of the Services' addresses, `10.43.0.0/16`. */
  readonly serviceCidr: string;
  readonly webhooks: Webhooks;
  readonly steps: { readonly mutating: readonly MutatingStep[]; readonly validating: readonly ValidatingStep[] };
}

/** Admission webhooks. Each function throws `ApiError` where one of them refuses the request, or fails and must not. */
export interface Webhooks {
  /** True if there are certainly no webhooks and no policies, as in most fleets. */
  readonly areNone: boolean;
  /**
   * The object as the mutating webhooks leave it. If one of them has changed it, `complete` adds what the server itself
   * adds to objects, and webhooks that want to see later changes are asked once more.
   */
  mutate(request: ObjectAdmissionRequest, complete: (object: ApiObject) => Promise<ApiObject>): Promise<ApiObject>;
  /** Asks the validating webhooks. */
  validate(request: Submitted): Promise<void>;
  /** Asks all webhooks about a request without an object that they could change. */
  judge(request: Submitted): Promise<void>;
}

export interface AdmissionRequest {
  readonly operation: "CREATE" | "UPDATE" | "DELETE" | "CONNECT";
  readonly resource: AnyResource;
  readonly subresource?: string | undefined;
  readonly namespace: string | undefined;
  readonly name: string;
  /** As it was, of an object that is there. */
  readonly oldObject?: ApiObject | undefined;
  readonly identity: Identity;
  readonly dryRun: boolean;
  /** As the client asked. */
  readonly query: Readonly<Record<string, string>>;
  /** DeleteOptions; those of other operations follow from the query. */
  readonly options?: object | undefined;
  readonly signal: AbortSignal | undefined;
  /** See `RequestOptions`. */
  readonly stepAside: () => void;
  readonly answers: WebhookAnswers;
  /** Tells the client something that refuses nothing. */
  readonly warn: (text: string) => void;
  /** Tells the audit log something, under a key of its own. */
  readonly note: (key: string, value: string) => void;
}

/** A request with the object that it submits, if it submits one. */
export type Submitted = AdmissionRequest & { readonly object?: ApiObject | undefined };

/** A request that brings an object, complete as its kind makes it. */
export interface ObjectAdmissionRequest extends AdmissionRequest {
  readonly object: ApiObject;
  /** What the request may make of an object that a webhook has changed: an update of a status changes nothing else. */
  settle(object: ApiObject): ApiObject;
  /** Is called with the name of each webhook that changes the object. */
  readonly onChangedBy?: (webhook: string) => void;
}

/** Further compares and mutations for the request's transaction. */
export interface SideWrites {
  readonly compares: readonly Compare[];
  readonly mutations: readonly Mutation[];
}

export const noSideWrites: SideWrites = { compares: [], mutations: [] };

/** In the same order. Nothing is written twice: no two steps write the same keys. */
export function allWrites(first: SideWrites, second: SideWrites): SideWrites {
  return {
    compares: [...first.compares, ...second.compares],
    mutations: [...first.mutations, ...second.mutations],
  };
}

/** A step that changes what is submitted. Throws `ApiError` to refuse. */
export type MutatingStep = (
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
) => ApiObject | Promise<ApiObject>;

/** A step that concerns only new pods. All other objects pass unchanged. */
export function ofNewPods(
  step: (context: AdmissionContext, request: ObjectAdmissionRequest, pod: Pod) => ApiObject | Promise<ApiObject>,
): MutatingStep {
  return (context, request) => {
    const { operation, subresource, object } = request;
    const isNewPod = operation === "CREATE" && subresource === undefined && isPod(object);
    return isNewPod ? step(context, request, object) : object;
  };
}

type Judgement = SideWrites | undefined | Promise<SideWrites | undefined>;

/** A step that judges what is to be stored. Throws `ApiError` to refuse. */
export type ValidatingStep = (context: AdmissionContext, request: Submitted) => Judgement;

/** A step that concerns only objects of one kind. All others pass at once, without a promise to wait for. */
export function ofKind<Kind extends ApiObject>(
  isKind: (object: ApiObject) => object is Kind,
  step: (context: AdmissionContext, request: Submitted, object: Kind) => Judgement,
): ValidatingStep {
  return (context, request) => {
    const { object } = request;
    return object !== undefined && isKind(object) ? step(context, request, object) : undefined;
  };
}
