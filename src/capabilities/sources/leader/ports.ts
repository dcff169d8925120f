/** The ports through which the ManifestSource controller uses the leader's board. */

import type { ApiTransport } from "#api/exchange.ts";
import type { PlacedObject } from "#api/rules/manifests/placed-object.ts";
import type { ServiceNames } from "#capabilities/compose/contract/convert/conversion.ts";
import type { ProjectServices } from "#capabilities/compose/contract/name-services.ts";
import type { ProjectObjects } from "#capabilities/compose/contract/separate-project.ts";
import type { GitManifests } from "../contract/manifest-source-spec.ts";

export interface SourcePorts {
  /** The API with the rights of this ServiceAccount, and no others. */
  actAs(account: { readonly namespace: string; readonly name: string }): ApiTransport;
  /** Opens a reader for the source with this uid and namespace. */
  openReader(uid: string, namespace: string): Promise<SourceReader>;
  /** Returns a random text that nobody can guess. */
  readonly createSalt: () => string;
}

/** Reads one source's manifests, and caches them while they are unchanged. Both read methods throw `SourceError`. */
export interface SourceReader {
  readRepository(request: RepositoryRequest, signal: AbortSignal): Promise<Snapshot>;
  readFolder(request: FolderRead, signal: AbortSignal): Promise<Snapshot>;
  /** Frees the cached data. */
  close(): Promise<void>;
}

export interface SourceSecrets {
  /** The key files for SOPS; undefined if the source names no Secret for them. */
  readonly ageKeys?: { readonly secretName: string; readonly texts: readonly string[] };
  /** Variables for the files in and below a folder. Later ones override earlier ones. */
  readonly variables: readonly {
    readonly path: string;
    readonly values: readonly (readonly [string, string])[];
    /** The uid of their Secret. Only its readers know that, so it salts the digests of the values. */
    readonly uid?: string | undefined;
  }[];
}

/** The settings of a source that decide how its files become objects. */
export interface ReadSettings {
  readonly exclude: readonly string[];
  /** Whether Compose projects are also converted for namespaces of their own. */
  readonly convertsAlone: boolean;
  /** The renamed services of the Compose projects in the source's namespace, by the projects' keys. */
  readonly serviceNames?: Readonly<Record<string, ServiceNames>>;
  readonly secrets: SourceSecrets;
}

export interface FolderRead {
  readonly folder: string;
  readonly settings: ReadSettings;
}

export interface RepositoryRequest {
  readonly settings: ReadSettings;
  readonly git: GitManifests;
  /** The data of the source's Secret, in base64. */
  readonly secret: Readonly<Record<string, string>>;
  /** A commit that should be an ancestor of the one that is read. */
  readonly after: string | undefined;
}

export interface SourceProject extends ProjectServices, Pick<ProjectObjects, "shared"> {
  readonly objects: readonly PlacedObject[];
  /** Notes on settings that have no effect, each with file and line. */
  readonly notes: readonly string[];
  /** Digests of the files that the conversion has read, and of its variables and names. They have no salt. */
  readonly inputs: { readonly files: string; readonly variables: string };
  /** The same project, converted for a namespace of its own. Its `key` is that namespace's name. */
  readonly alone?: SourceProject & { readonly folder: string };
}

/** A file or folder that is not applied, and why. */
export interface PassedOver {
  readonly path: string;
  readonly why: string;
  /** Set for an unused file in the folder of a Compose project. */
  readonly isOfProject?: boolean;
  /** Whether the file may be a damaged manifest, and not the settings of another tool. */
  readonly mayBeManifest?: boolean;
}

export interface Snapshot {
  /** A commit, or a digest of a folder's manifests. */
  readonly revision: string;
  /** The first line of the commit's message. */
  readonly subject?: string;
  /** The repository and branch, or the board and folder. */
  readonly origin: string;
  readonly objects: readonly PlacedObject[];
  /** The snapshot's Compose projects, whose objects are among `objects`. */
  readonly projects?: readonly SourceProject[];
  /** The mistakes of Compose projects that could not be converted. */
  readonly failures: readonly string[];
  /** Warnings of values that lack their quotes, each with file and line. */
  readonly warnings?: readonly string[];
  /** The files that the objects come from. */
  readonly files: readonly string[];
  readonly passedOver: readonly PassedOver[];
  /** The paths of the kustomizations that were read. */
  readonly kustomizations: readonly string[];
  /** The variables of the source's Secrets, for the manifests. */
  readonly variables?: SourceSecrets["variables"];
  /** Whether the history was rewritten: the last applied commit is not among this commit's ancestors. */
  readonly isRewritten?: boolean;
  /** For a folder: the wall-clock time of its last change. */
  readonly changedMs?: number;
}

/** Why a source cannot sync. The message has cause and remedy, and stays the same while the cause lasts. */
export class SourceError extends Error {
  override readonly name = "SourceError";
  readonly reason:
    | "Unreachable"
    | "AccessDenied"
    | "NotFound"
    | "TooLarge"
    | "InvalidManifest"
    | "MissingProgram"
    | "Rewritten"
    | "Outdated"
    | "Empty";
  /** The revision, if a person may accept it all the same. */
  readonly heldRevision: string | undefined;

  constructor(reason: SourceError["reason"], message: string, heldRevision?: string) {
    super(message);
    this.heldRevision = heldRevision;
    this.reason = reason;
  }
}
