/** Restores a fleet from a snapshot: the same CA and objects, this board as its only voter, and a new administrator. */

import { X509Certificate } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { endRenewals, recordRestoredAdministrator } from "#apiserver/authentication/certificate-records.ts";
import { endCredentials } from "#apiserver/authentication/end-credentials.ts";
import { type EncryptionKey, parseKeyring } from "#apiserver/encryption/keyring.ts";
import { decryptValue, keyIdOf } from "#apiserver/encryption/value-cipher.ts";
import { boardRecordKey, recordOf } from "#apiserver/joining/board-record.ts";
import type { SnapshotHeader } from "#apiserver/operations/snapshot-file.ts";
import { requireReadableSnapshot } from "#apiserver/operations/snapshot-objects.ts";
import type { RestoredFleet, RestoreOptions } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { FileDisk } from "#platform/disk/file-disk.ts";
import { readKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import { FleetDirectory, type FleetFiles } from "#platform/host/fleet-directory.ts";
import type { StateSource } from "#platform/host/state-source.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { LevelStateBackend } from "#platform/level/level-state-backend.ts";
import { bootstrapFromSnapshot } from "#replication/bootstrap-from-snapshot.ts";
import type { VoterId } from "#replication/ports.ts";
import { decodeSnapshot } from "#store/snapshot-codec.ts";
import type { Mutation, StoreReader } from "#store/types.ts";
import { findApiServersOnLan } from "../board/lan-discovery.ts";
import { recordRestore, snapshotAmendments } from "../lists/snapshot-amendments.ts";
import { fleetKeyKey } from "../voter/fleet-key.ts";
import { quarantine } from "../voter/quarantine.ts";
import { foundingFiles } from "./founding-files.ts";
import { describeBoard, newVoterId, thisMachine } from "./new-board.ts";
import { requireFleetNotRunning } from "./running-fleet.ts";
import { readKeys, readSnapshot } from "./snapshot-files.ts";

interface NewVoter {
  readonly fleet: string;
  readonly node: string;
  readonly address: string;
  readonly voterId: VoterId;
  readonly restoredBackup: string | undefined;
}

/** Restores the fleet. Throws `UsageError`, and creates nothing, if the file is damaged or too new, or if the fleet still runs. */
export async function restoreFleet(
  options: RestoreOptions,
  progress: (line: string) => void,
  { title = options.path, amend = amendSnapshot, backup }: StateSource = {},
): Promise<RestoredFleet> {
  const { dataDir, path, ports } = options;
  const directory = new FleetDirectory(dataDir);
  await directory.requireEmptyForRestore();
  const { header, state } = await readSnapshot(path);
  requireReadableSnapshot(decodeSnapshot(state).versions, title);
  const encryptionKeys = await readKeys(path);
  const keys = encryptionKeys === undefined ? [] : parseKeyring(encryptionKeys);
  progress(`${title} is valid: the fleet ${header.fleet} at revision ${header.revision}, saved ${header.time}`);
  const { node, address } = describeBoard(options, thisMachine);
  const voter: NewVoter = {
    fleet: options.fleet ?? header.fleet,
    node,
    address,
    voterId: newVoterId(node),
    restoredBackup: backup,
  };
  if (voter.fleet === header.fleet) {
    // Voters may have moved since the snapshot was taken.
    await requireFleetNotRunning(header, await findApiServersOnLan(address, header, ports.api));
  }

  // Move aside any data left by an interrupted attempt or a former fleet.
  await quarantine(dataDir, Date.now());
  let files: FleetFiles | undefined;
  try {
    const revision = await bootstrapFromSnapshot({
      disk: await FileDisk.open(join(dataDir, "raft")),
      stateBackend: await LevelStateBackend.open(join(dataDir, "state")),
      snapshot: state,
      term: header.term,
      member: { id: voter.voterId, node, address: `${address}:${ports.mqtt}` },
      async change(reader) {
        files = await createVoterFiles(reader, header, voter, options, keys);
        const record = JSON.stringify(recordOf(files.pki.certificatePem));
        const { certificatePem = "" } = readKubeconfig(files.adminKubeconfig ?? "", directory.adminKubeconfigPath);
        return [
          { type: "put", key: boardRecordKey(node), value: record },
          ...(await endRenewals(reader)),
          ...(await endCredentials(reader, keys, Date.now())),
          recordRestoredAdministrator(new X509Certificate(certificatePem), node, Date.now()),
          ...(await amend(reader, node, keys)),
          ...(await recordRestore(reader, "restored", node, systemClock)),
        ];
      },
    });
    progress(`${header.stateBytes} bytes of state written; new revisions start above ${revision}`);
    if (files !== undefined) await directory.write({ ...files, encryptionKeys });
    const kubeconfig = directory.adminKubeconfigPath;
    return { fleet: voter.fleet, node, address, voter: true, snapshotRevision: header.revision, revision, kubeconfig };
  } catch (error) {
    for (const part of ["raft", "state"]) await rm(join(dataDir, part), { recursive: true, force: true });
    throw error;
  }
}

/** Returns the changes that a state needs if its boards have run on without it. */
export async function amendSnapshot(reader: StoreReader): Promise<readonly Mutation[]> {
  return (await Promise.all(snapshotAmendments.map((amend) => amend(reader)))).flat();
}

/** Creates the new voter's files, with certificates signed by the CA key in the snapshot. */
async function createVoterFiles(
  reader: StoreReader,
  { caPem, podCidr, serviceCidr }: SnapshotHeader,
  voter: NewVoter,
  { ports, path }: RestoreOptions,
  keyring: readonly EncryptionKey[],
): Promise<FleetFiles> {
  const caKey = await reader.get(fleetKeyKey);
  if (caKey === undefined)
    throw new UsageError("the snapshot comes from a fleet that never started: create a new fleet with `bramble init`");
  const keys = new Map(keyring.map((key) => [key.id, key]));
  const id = keyIdOf(caKey.value);
  if (id !== undefined && !keys.has(id)) {
    throw new UsageError(
      `the snapshot's secrets are encrypted with the key ${id}: put ${path}.keys, which was saved with the snapshot, into the same directory`,
    );
  }
  const ranges = { podCidr, ...(serviceCidr !== undefined && { serviceCidr }) };
  const caKeyPem = decryptValue(fleetKeyKey, caKey.value, { find: (one) => keys.get(one) });
  return foundingFiles({ ...voter, ports, ...ranges, bootstrap: false }, { caPem, caKeyPem });
}
