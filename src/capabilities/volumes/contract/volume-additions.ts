/** What other capabilities add to volumes. It comes from `volume-additions.ts` and `other-data.ts` in `daemon/lists`. */
import type { Node } from "#api/kinds/node.ts";
import type { DataLeft } from "#api/kinds/node-drain.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import type { ClaimName } from "./claim-groups.ts";
import type { DataInstance } from "./data-instances.ts";
import type { Trashed } from "./volume-report.ts";

export interface VolumeAdditions<Backups extends ApiObject, Standby extends ApiObject> {
  readonly backups: BackupReader<Backups>;
  readonly standbys: StandbyReader<Standby>;
  readonly otherData: readonly OtherData[];
}

/** Reads the backups of claims from a kind. A claim whose data is missing or behind names them in its advice. */
export interface BackupReader<T extends ApiObject> {
  readonly resource: Resource<T>;
  /** Lists the claim's backups that have the data of this lineage. */
  listInstances(claim: ClaimName, lineage: string | undefined, objects: readonly T[]): readonly DataInstance[];
  /** Whether the only backups of a board's own claim are those of the folder that it takes over. */
  hasOnlyFolder(claim: ClaimName, objects: readonly T[]): boolean;
  /** Returns the fields that `listInstances` reads. A change of other fields wakes no volume. */
  selectUsedFields(object: T): unknown;
}

/** Reads the standbys of pods from a kind whose objects have their pods' names. A standby gets copies of the claims. */
export interface StandbyReader<T extends ApiObject> {
  readonly resource: Resource<T>;
  /** Returns undefined if the object is for an earlier pod of the same name. */
  readRoles(pod: Pod, object: T): StandbyRoles | undefined;
}

/** The roles of two boards for a pod that has a standby. */
export interface StandbyRoles {
  /** The pod's uid. */
  readonly pod: string;
  /** The board that the fleet has bound the pod to. */
  readonly holder: string;
  readonly standby: string | undefined;
}

/** A type of data that lies on boards outside of volumes. It may go to their trash when it is deleted. */
export interface OtherData {
  /** Lists the data that a drain would leave on the board. `drain` is its ID. */
  listLeft(session: RequestSession, node: Node, drain: string): Promise<readonly DataLeft[]>;
  /** Names the data about which the board has yet to answer that drain, as in `its backlogs`. */
  findUnanswered?(node: Node, drain: string): string | undefined;
  ownsTrashEntry?(entry: Trashed): boolean;
  /** Carries out `bramble volume trash restore` for an entry that it owns. `choice` has that command's flags. */
  restore?(
    session: RequestSession,
    entry: Trashed & { readonly board: string },
    choice: { readonly namespace?: string; readonly as?: string },
  ): Promise<void>;
}

/** The commands of `bramble volume` that act on whole applications. `Session` is that of a command. */
export interface ApplicationRecoveries<Session extends RequestSession> {
  /** Carries out `bramble volume trash restore app/NAME`. */
  restoreApplication(session: Session, name: string, flags: ApplicationRestoreFlags): Promise<void>;
  /** Carries out `bramble volume promote --board`. */
  recoverBoard(session: Session, board: string, flags: RecoveryFlags): Promise<void>;
}

export interface RecoveryChoice {
  readonly to?: string | undefined;
  /** Limits the recovery to the application of this claim. */
  readonly only?: ClaimName;
}

export interface RecoveryFlags extends RecoveryChoice {
  readonly yes: boolean;
  /** Starts applications without any copy or backup empty, without a question. */
  readonly startEmpty?: boolean;
}

export interface ApplicationRestoreFlags {
  readonly namespace?: string;
  /** Agrees that the data of an application that was applied again goes to the trash. */
  readonly replace: boolean;
  readonly force: boolean;
}
