/** A voter's replicated state: its log and its database on the disk, and the keys to the secrets in them. */
import { join } from "node:path";
import { EncryptedStore } from "#apiserver/encryption/encrypted-store.ts";
import type { Keyring } from "#apiserver/encryption/keyring.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import type { Board } from "#platform/board/board.ts";
import { FileDisk } from "#platform/disk/file-disk.ts";
import { secureRandom } from "#platform/host/secure-random.ts";
import { LevelStateBackend } from "#platform/level/level-state-backend.ts";
import { openReplicatedStore } from "#replication/open-replicated-store.ts";
import type { ReplicatedStore, VoterId, VoterTransport } from "#replication/ports.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";
import { maintainVoterRecord, readVoterRecord } from "./voter-record.ts";

export interface VoterState {
  readonly id: VoterId;
  readonly keyring: Keyring;
  /** The replicated state as stored, with encrypted secrets. */
  readonly replicated: ReplicatedVoter;
  /** The same state with its secrets in clear text. */
  readonly store: ReplicatedStore;
}

export interface VoterStateOptions {
  readonly keyring: Keyring;
  readonly transport: VoterTransport;
  readonly metrics: MetricRegistry;
  /** Whether this process's event loop has been blocked. */
  readonly wasBlocked?: () => boolean;
  readonly fail: (error: unknown) => void;
}

/** Opens the log and the database. On damage, closes them and throws `DamagedVoterError` or `DamagedStateError`. */
export async function openVoterState(
  board: Board,
  id: VoterId,
  { keyring, ...options }: VoterStateOptions,
): Promise<VoterState> {
  const replicated = await openReplicated(board, id, options);
  maintainVoterRecord(replicated, board.directory.path);
  return { id, keyring, replicated, store: new EncryptedStore(replicated, keyring) };
}

async function openReplicated(
  { identity, directory, environment, history }: Board,
  id: VoterId,
  { fail, ...options }: Omit<VoterStateOptions, "keyring">,
): Promise<ReplicatedVoter> {
  const record = await readVoterRecord(directory.path);
  const stateBackend = await LevelStateBackend.open(join(directory.path, "state"));
  try {
    return await openReplicatedStore({
      id,
      ...(identity.bootstrap ? { bootstrap: identity.members } : { contacts: identity.members }),
      place: { node: identity.node, address: `${identity.address}:${identity.ports.mqtt}` },
      hasHeldLog: record?.voterId === id,
      disk: await FileDisk.open(join(directory.path, "raft")),
      stateBackend,
      ...options,
      clock: environment.clock,
      random: secureRandom,
      tuning: history,
      log: environment.log.with({ room: "replication" }),
      onFailure: fail,
    });
  } catch (error) {
    await stateBackend.close();
    throw error;
  }
}
