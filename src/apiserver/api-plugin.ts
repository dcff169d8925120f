/** The extension point of the API server. A capability that adds to the API exports one such value. */

import type { ContainerWarnings } from "../api/effects/pod-warnings.ts";
import type { ApiTransport } from "../api/exchange.ts";
import type { KindRules } from "../api/kind-rules.ts";
import type { ClusterRole } from "../api/kinds/rbac/cluster-role.ts";
import type { ApiObject, ObjectMeta } from "../api/meta/object-meta.ts";
import type { AnyResource, Resource } from "../api/resource.ts";
import type { BoardStreams } from "../protocol/board-stream.ts";
import type { MutatingStep, ValidatingStep } from "./admission/admission.ts";
import type { Feature } from "./admission/release-features.ts";
import type { HiddenFromBoard } from "./authorization/node/board-objects.ts";
import type { PluginStream } from "./streams/plugin-stream.ts";
import type { BoardQuery } from "./streams/proxy/node-proxy.ts";

export interface ApiPlugin {
  /** Validation and warnings for the capability's annotations on Kubernetes' kinds. */
  readonly kindRules?: readonly KindRules[];
  /** Warnings about one container of a pod or a template. */
  readonly containerWarnings?: ContainerWarnings;
  readonly admission?: AdmissionSteps;
  /** Features that older releases lack. They are refused until all voters have them. */
  readonly features?: readonly Feature[];
  /** Default roles. Each new leader restores them. */
  readonly clusterRoles?: readonly ClusterRole[];
  /** Objects that each new leader creates if they are missing. Throws `ApiError`. */
  firstObjects?(fleet: StartingFleet): readonly FirstObject[] | Promise<readonly FirstObject[]>;
  readonly isHiddenFromBoard?: HiddenFromBoard;
  readonly streams?: readonly PluginStream[];
  /** Queries to a board, by their path below a Node's proxy: `/devices`. */
  readonly boardQueries?: Readonly<Record<string, BoardQuery>>;
  /** Requests that administrators POST, by their path below `/bramble/v1/`. */
  readonly operations?: Readonly<Record<string, PluginOperation>>;
  /** Requests for things of the whole fleet, which the users of a namespace may make for its share of them. */
  readonly shareRoutes?: readonly ShareRoute[];
}

/** Steps for the four places that `admission-steps.ts` leaves to plugins, in the order in which they run. */
export interface AdmissionSteps {
  /** Steps that run before defaults are added, and so see the object as the client sent it. */
  readonly beforeDefaults?: readonly MutatingStep[];
  /** Steps that run after the defaults and before the kind's validation. */
  readonly afterDefaults?: readonly MutatingStep[];
  /** Checks of the requester's rights. These steps and the next ones also run for deletions. */
  readonly authorize?: readonly ValidatingStep[];
  readonly validate?: readonly ValidatingStep[];
}

export interface StartingFleet {
  /** True if no leader has created the fleet's initial objects yet. */
  readonly isNew: boolean;
  /** Throws `ApiError`. */
  list<T extends ApiObject>(resource: Resource<T>): Promise<readonly T[]>;
}

export interface FirstObject {
  readonly resource: AnyResource;
  readonly body: { readonly metadata: ObjectMeta; readonly [field: string]: unknown };
}

/** Resolves with the JSON of the answer. Throws `ApiError`. */
export type PluginOperation = (sources: OperationSources, body: unknown) => Promise<unknown>;

export interface OperationSources {
  /** A client with an administrator's rights. */
  readonly api: ApiTransport;
  readonly boards: BoardStreams;
  /** The name of this voter's own board. */
  readonly node: string;
  /** The SHA-256 of the fleet's first CA, which identifies the fleet also after a rekey. */
  readonly foundingCaSha256: () => Promise<string>;
}

export interface ShareRequest {
  readonly namespace: string;
  readonly method: string;
  /** The path that an administrator would use. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly body: unknown;
}

export interface ShareRoute {
  readonly method: "GET" | "POST" | "PATCH";
  readonly path: string;
  /** Whether the name of an object follows the path. */
  readonly isNamed?: boolean;
  /** Resolves with the JSON of the answer, which must have nothing of other namespaces. Throws `ApiError`. */
  answer(sources: OperationSources, request: ShareRequest & { readonly name: string }): Promise<unknown>;
}
