/** The extension point of the API server. A capability that adds to the API exports one such value. */

import type { ContainerWarnings } from "#api/effects/pod-warnings.ts";
import type { ApiTransport, Identity } from "#api/exchange.ts";
import type { KindRules } from "#api/kind-rules.ts";
import type { ClusterRole } from "#api/kinds/rbac/cluster-role.ts";
import type { ApiObject, ObjectMeta } from "#api/meta/object-meta.ts";
import type { AnyResource, Resource } from "#api/resource.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { MutatingStep, ValidatingStep } from "./admission/admission.ts";
import type { HiddenFromBoard } from "./authorization/node/board-objects.ts";
import type { PluginStream, StreamedSubresource } from "./streams/plugin-stream.ts";
import type { BoardQuery } from "./streams/proxy/node-proxy.ts";
import type { StreamedChange } from "./streams/upgrade.ts";

export interface ApiPlugin {
  /** Validation and warnings for the capability's annotations on Kubernetes' kinds. */
  readonly kindRules?: readonly KindRules[];
  /** Warnings about one container of a pod or a template. */
  readonly containerWarnings?: ContainerWarnings;
  readonly admission?: AdmissionSteps;
  /** The annotations in which the fleet reports on pods, claims and workloads. Users can remove them, but not set them. */
  readonly fleetReports?: readonly string[];
  /** Default roles. Each new leader restores them. */
  readonly clusterRoles?: readonly ClusterRole[];
  /** Objects that each new leader creates if they are missing. Throws `ApiError`. */
  firstObjects?(fleet: StartingFleet): readonly FirstObject[] | Promise<readonly FirstObject[]>;
  readonly isHiddenFromBoard?: HiddenFromBoard;
  readonly streams?: readonly PluginStream[];
  readonly streamedSubresources?: readonly StreamedSubresource[];
  /** Queries to a board, by their path below a Node's proxy: `/devices`. */
  readonly boardQueries?: Readonly<Record<string, BoardQuery>>;
  /** Requests that administrators POST, by their path below `/bramble/v1/`. */
  readonly operations?: Readonly<Record<string, PluginOperation>>;
  /** Routes that give the users of a namespace access to their part of fleet-wide data. */
  readonly shareRoutes?: readonly ShareRoute[];
  /** Paths that every user may GET. Each returns, as JSON, only what the user's roles allow. Throws `ApiError`. */
  readonly filteredRoutes?: Readonly<Record<string, (request: FilteredRequest) => Promise<unknown>>>;
  /** Called after this server has stored a request's change of an object; never for a dry run. Nobody waits for it. */
  onWritten?(write: ObjectWrite): void | Promise<void>;
  onStreamedChange?(change: StreamedChange): void;
}

export interface ObjectWrite {
  readonly resource: AnyResource;
  readonly subresource: string | undefined;
  readonly identity: Identity;
  readonly query: Readonly<Record<string, string>>;
  readonly isInProcess: boolean;
  /** Undefined for a creation. */
  readonly before: ApiObject | undefined;
  /** Undefined if the object is gone. */
  readonly after: ApiObject | undefined;
}

/** A plugin's admission steps for each of the four phases, in the order in which the phases run. */
export interface AdmissionSteps {
  /** Steps that run before defaults are added, and so see the object as the client sent it. */
  readonly beforeDefaults?: readonly MutatingStep[];
  /** Steps that run after the defaults and before the kind's validation. */
  readonly afterDefaults?: readonly MutatingStep[];
  /** Steps that check the requester's permissions. These and the `validate` steps also run for deletions. */
  readonly authorize?: readonly ValidatingStep[];
  readonly validate?: readonly ValidatingStep[];
}

export interface StartingFleet {
  /** True if no leader has created the fleet's initial objects yet. */
  readonly isNew: boolean;
  /** Lists all objects of a kind. Throws `ApiError`. */
  list<T extends ApiObject>(resource: Resource<T>): Promise<readonly T[]>;
}

export interface FirstObject {
  readonly resource: AnyResource;
  readonly body: { readonly metadata: ObjectMeta; readonly [field: string]: unknown };
}

/** Handles an administrator's POST request, and returns the JSON response. Throws `ApiError`. */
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
  readonly identity: Identity;
  readonly namespace: string;
  readonly method: string;
  /** The equivalent fleet-wide path, as an administrator would request it. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly body: unknown;
}

export interface ShareRoute {
  readonly method: "GET" | "POST" | "PATCH";
  readonly path: string;
  /** Whether the name of an object follows the path. */
  readonly isNamed?: boolean;
  /** Handles the request. The JSON response must contain no data of other namespaces. Throws `ApiError`. */
  answer(sources: OperationSources, request: ShareRequest & { readonly name: string }): Promise<unknown>;
}

export interface ListedResource {
  /** Empty for the core group. */
  readonly group: string;
  readonly resource: string;
}

/** An empty `namespace` stands for all, and for a cluster-scoped resource. */
export interface FilteredRequest {
  readonly query: Readonly<Record<string, string>>;
  readonly mayList: (listed: ListedResource, namespace: string) => Promise<boolean>;
  /** Throws `ApiError` (403) unless the user may list the resource. */
  readonly requireList: (listed: ListedResource, namespace: string) => Promise<void>;
}
