/** Writes the log, state and certificate with which a running voter goes on as the only one, under a new id. */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { ApiError } from "#api/api-error.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import { endRenewals } from "#apiserver/authentication/certificate-records.ts";
import { decryptValue } from "#apiserver/encryption/value-cipher.ts";
import { isLatestCa, readSuccession } from "#apiserver/joining/stored-succession.ts";
import { epochMs } from "#lib/dates.ts";
import type { Board } from "#platform/board/board.ts";
import { FileDisk } from "#platform/disk/file-disk.ts";
import { LevelStateBackend } from "#platform/level/level-state-backend.ts";
import { createCsrForKey } from "#platform/pki/board-key.ts";
import { openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { verifiedRekey } from "#platform/pki/succession.ts";
import { bootstrapFromSnapshot } from "#replication/bootstrap-from-snapshot.ts";
import type { VoterId } from "#replication/ports.ts";
import type { StoreReader } from "#store/types.ts";
import { newVoterId } from "../commands/new-board.ts";
import { amendSnapshot } from "../commands/restore.ts";
import { recordRestore } from "../lists/snapshot-amendments.ts";
import { followRekey } from "../rekey/follow-rekey.ts";
import { fleetKeyKey } from "../voter/fleet-key.ts";
import type { VoterState } from "../voter/voter-state.ts";
import { signDismissal } from "./dismissal-proof.ts";
import { putFormerVoters, readFormerVoters, toNamedVoter } from "./former-voters.ts";
import { discardRecovery, recoveryDirectory, savePendingRecovery } from "./pending-recovery.ts";

/** Commits a recovery, which takes effect when the board's services restart. If it throws, nothing has changed. */
export async function prepareRecovery(board: Board, state: VoterState): Promise<void> {
  await discardRecovery(board.directory);
  try {
    await writeRecovery(board, state);
  } catch (error) {
    await discardRecovery(board.directory);
    throw error;
  }
}

async function writeRecovery(board: Board, state: VoterState): Promise<void> {
  const { identity, directory } = board;
  const { replicated, id: formerId } = state;
  const { node, address, ports } = identity;
  const voterId = newVoterId(node);
  const former = replicated.members.map((member) => ({ ...toNamedVoter(member), isSettled: member.id === formerId }));
  // The whole log counts. The lost leader may have acknowledged entries whose commit this voter never heard of, and a
  // voter that has started without a leader has applied nothing since its last checkpoint.
  const logged = [...replicated.raft.log.entries];
  const { term } = replicated.raft;
  const { bytes, appliedIndex } = await replicated.snapshot();

  const staged = recoveryDirectory(directory);
  await mkdir(staged, { mode: 0o700 });
  let certificatePem = "";
  await bootstrapFromSnapshot({
    disk: await FileDisk.open(join(staged, "raft")),
    stateBackend: await LevelStateBackend.open(join(staged, "state")),
    snapshot: bytes,
    isRecovery: true,
    entries: logged.filter(({ index }) => index > appliedIndex),
    term,
    member: { id: voterId, node, address: `${address}:${ports.mqtt}` },
    async change(reader) {
      await requireSameCa(board, reader);
      const caKeyPem = await readCaKey(board, state, reader);
      certificatePem = await certifyVoter(board, caKeyPem, voterId);
      const dismissed = former.map((voter) => ({ ...voter, proof: signDismissal(voter.id, caKeyPem) }));
      return [
        putFormerVoters(await readFormerVoters(reader), dismissed),
        ...(await endRenewals(reader)),
        ...(await amendSnapshot(reader)),
        ...(await recordRestore(reader, "recovered", node, board.environment.clock)),
      ];
    },
  });
  await savePendingRecovery(directory, { formerId, voterId, certificatePem });
}

/** Throws `ApiError` (409) if the majority was lost during a rekey, so that the log and the files have different CAs. */
async function requireSameCa(board: Board, reader: StoreReader): Promise<void> {
  const { current, succession } = board.credentials;
  const stored = await readSuccession(reader);
  if (stored === undefined ? succession === undefined : isLatestCa(stored, current.caPem)) return;
  if (stored === undefined || verifiedRekey(stored, current.caPem) === undefined)
    throw incompleteStateError(board, "the keys of the fleet's last rekey");
  await followRekey(board, stored, []);
  throw ApiError.fleetConflict(
    "this voter first completes a rekey that the fleet had begun: run `bramble voters recover` again in a minute",
  );
}

async function readCaKey(board: Board, { keyring }: VoterState, reader: StoreReader): Promise<string> {
  const stored = await reader.get(fleetKeyKey);
  if (stored === undefined) throw incompleteStateError(board, "the fleet's state");
  return decryptValue(fleetKeyKey, stored.value, keyring);
}

async function certifyVoter(board: Board, caKeyPem: string, voter: VoterId): Promise<string> {
  const { fleet, node, address, serviceCidr } = board.identity;
  const { caPem, keyPem } = board.credentials.current;
  const authority = openFleetAuthority(
    { caPem, caKeyPem },
    () => epochMs(board.environment.clock.now()),
    undefined,
    serviceRangeOf(serviceCidr).apiAddress,
  );
  const csrPem = await createCsrForKey(node, keyPem);
  const { serverNames } = board.telemetry;
  const certificatePem = await authority.signBoard({ csrPem, fleet, node, address, voter, serverNames });
  return `${certificatePem.trim()}\n${caPem}`;
}

function incompleteStateError({ identity }: Board, what: string): ApiError {
  return ApiError.fleetConflict(
    `${identity.node} never received ${what}, so nothing was changed: run \`bramble voters recover\` on another voter, or \`bramble backup restore fleet\` on a new board`,
  );
}
