/** What the controller of ManifestSources needs of the leader's board. */

import type { ApiTransport } from "../../../api/exchange.ts";
import type { PlacedObject } from "../../../api/rules/manifests/placed-object.ts";
import type { ProjectObjects } from "../../compose/contract/separate-project.ts";
import type { GitManifests } from "../contract/manifest-source-spec.ts";

export interface SourcePorts {
  /** The API with the rights of this ServiceAccount, and no others. */
  actAs(account: { readonly namespace: string; readonly name: string }): ApiTransport;
  /** For the source with this uid, in this namespace. */
  openReader(uid: string, namespace: string): Promise<SourceReader>;
}

/** Reads the manifests of one source, and keeps them while they do not change. Both readings throw `SourceError`. */
export interface SourceReader {
  readRepository(request: RepositoryRequest, signal: AbortSignal): Promise<Snapshot>;
  readFolder(folder: string, signal: AbortSignal): Promise<Snapshot>;
  /** Frees what it keeps. */
  close(): Promise<void>;
}

export interface RepositoryRequest {
  readonly git: GitManifests;
  /** The data of its Secret, in base64. */
  readonly secret: Readonly<Record<string, string>>;
  /** A commit that should be an ancestor of the one that is read. */
  readonly after: string | undefined;
}

export interface SourceProject extends Pick<ProjectObjects, "key" | "shared"> {
  readonly objects: readonly PlacedObject[];
  /** What has no effect, each with file and line. */
  readonly notes: readonly string[];
}

export interface Snapshot {
  /** A commit, or a digest of a folder's manifests. */
  readonly revision: string;
  /** The repository and branch, or the board and folder. */
  readonly origin: string;
  readonly objects: readonly PlacedObject[];
  /** Its Compose projects, whose objects are among `objects`. */
  readonly projects?: readonly SourceProject[];
  /** Whether `after` was not found among the commit's ancestors. */
  readonly isRewritten?: boolean;
  /** Of a folder: when it last changed, by the wall clock. */
  readonly changedMs?: number;
}

/** Why a source cannot go on. The message has cause and remedy, and is the same while the cause lasts. */
export class SourceError extends Error {
  override readonly name = "SourceError";
  readonly reason:
    | "Unreachable"
    | "AccessDenied"
    | "NotFound"
    | "TooLarge"
    | "InvalidManifest"
    | "Rewritten"
    | "Outdated"
    | "Empty";

  constructor(reason: SourceError["reason"], message: string) {
    super(message);
    this.reason = reason;
  }
}
