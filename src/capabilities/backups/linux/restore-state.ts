/** Creates a fleet from the state in a backup. Each claim gets its data when its first pod has a board. */

import { randomUUID } from "node:crypto";
import { secretResource } from "#api/kinds/secret.ts";
import type { EncryptionKey } from "#apiserver/encryption/keyring.ts";
import { openStoredSecrets } from "#apiserver/encryption/stored-secrets.ts";
import { readSuccession } from "#apiserver/joining/stored-succession.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { destinationNamespace } from "#capabilities/monitoring/contract/destination-settings.ts";
import { assert } from "#lib/assert.ts";
import { UsageError } from "#lib/errors.ts";
import type { RestoreFleet } from "#platform/host/state-source.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { latestRekey } from "#protocol/rekey-exchange.ts";
import type { Mutation, StoreReader } from "#store/types.ts";
import type { BackupRestoreOptions, FleetFromBackup } from "../cli/backup-actions.ts";
import {
  type Backup,
  findLastBackupWithOwnState,
  findLastGroupBackup,
  hasStateFromBeforeTheft,
  toAuthorityId,
  wasRekeyedSince,
} from "../contract/backup-catalogue.ts";
import type { Repository } from "../contract/backup-jobs.ts";
import type { FleetChanges } from "../leader/lost-boards.ts";
import { planBackupRestoreChanges, readObjects } from "./restored-objects.ts";

export interface BackupSource {
  readonly backup: Backup;
  /** All backups in the repository, newest first. */
  readonly backups: readonly Backup[];
  /** The file with the backup's state. */
  readonly path: string;
  readonly credentials: Repository["credentials"];
  readonly allowSystemDisk: boolean;
  /** The restored fleet takes the place of one that this board has founded. */
  readonly replacesFleet: boolean;
}

/** Creates a fleet from a backup. On `UsageError`, no fleet is created. */
export async function restoreState(
  restoreFleet: RestoreFleet,
  options: BackupRestoreOptions,
  { backup, backups, path, credentials, allowSystemDisk, replacesFleet }: BackupSource,
  progress: (line: string) => void,
): Promise<FleetFromBackup & Pick<FleetChanges, "folders">> {
  const { repository, keptBoards, cordon: isCordoned } = options;
  const isSecondFleet = (options.fleet ?? backup.fleet) !== backup.fleet;
  let changes: FleetChanges | undefined;
  let isBeforeRekey = false;
  const restored = await restoreFleet({ ...options, path }, progress, {
    title: `the backup ${backup.id}`,
    backup: backup.id,
    async amend(reader, node, keys) {
      isBeforeRekey = !isSecondFleet && wasRekeyedSince(backups, backup, await readLastRekeyId(reader));
      const objects = await readObjects(reader);
      const stranger = keptBoards.find(
        (name) => name === node || !objects.nodes.some(({ metadata }) => metadata.name === name),
      );
      if (stranger !== undefined)
        throw new UsageError(`--keep-board ${stranger} is not one of the other boards in the backup: correct the name`);
      const planned = await planBackupRestoreChanges(reader, {
        backup,
        backups,
        node,
        repository,
        allowSystemDisk,
        keptBoards,
        isSecondFleet,
        isCordoned,
        replacesFleet,
        nodeUid: randomUUID(),
      });
      changes = planned.changes;
      const { secretName = "" } =
        objects.schedules.find(({ metadata }) => metadata.name === backup.schedule)?.spec ?? {};
      const mutations: Mutation[] = [
        ...planned.mutations,
        ...(await updateCredentialsSecret(reader, secretName, credentials, keys)),
      ];
      // Keeps only the last mutation of each key, because this board may have the name of a lost one.
      return Array.from(new Map(mutations.map((mutation) => [mutation.key, mutation])).values());
    },
  });
  assert(changes !== undefined, "a restored state has been amended");
  const { lostBoards, waiting, copied, byHand, paths, folders, heirOf, labels, isSearching, newerBackups } = changes;
  const { ownBoards } = changes;
  const claims = waiting.map((claim) => ({
    claim,
    timeMs: findLastGroupBackup(backups, backup.id, claim)?.timeMs,
    board: ownBoards.get(claim),
  }));
  const theft = hasStateFromBeforeTheft(backups, backup)
    ? { original: findLastBackupWithOwnState(backups, backup.id)?.id, missingClaims: changes.missingClaims }
    : undefined;
  return {
    ...restored,
    backup,
    lostBoards,
    claims,
    copied,
    byHand,
    paths,
    folders,
    heirOf,
    labels,
    isSearching,
    newerBackups,
    isBeforeRekey,
    theft,
  };
}

async function readLastRekeyId(reader: StoreReader): Promise<string | undefined> {
  const succession = await readSuccession(reader);
  return succession && toAuthorityId(certificateSha256(latestRekey(succession).caPem));
}

/** Updates the Secret with the credentials that just opened the repository, as the backup's may be outdated. */
async function updateCredentialsSecret(
  reader: StoreReader,
  name: string,
  credentials: Repository["credentials"],
  keys: readonly EncryptionKey[],
): Promise<Mutation[]> {
  const key = objectKey(secretResource, { namespace: destinationNamespace, name });
  const stored = await reader.get(key);
  if (stored === undefined) return [];
  const secrets = await openStoredSecrets(reader, keys);
  const secret = secrets.decode(key, stored);
  const given = Object.entries(credentials).map(([name, text]) => [name, Buffer.from(text).toString("base64")]);
  return [secrets.put(key, { ...secret, data: { ...secret.data, ...Object.fromEntries(given) } })];
}
