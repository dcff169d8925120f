import { ApiError } from "#api/api-error.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { hostOf } from "#lib/endpoint.ts";
import type { ReplicatedStore, VoterOperations } from "#replication/ports.ts";
import { isLatestCa, readSuccession } from "../joining/stored-succession.ts";
import { encodeSnapshotFile } from "./snapshot-file.ts";

export interface WriteSnapshotOptions {
  readonly store: ReplicatedStore & VoterOperations;
  readonly fleet: string;
  readonly caPem: string;
  readonly podCidr: string;
  readonly serviceCidr?: string;
  readonly apiPort: number;
  readonly version: string;
  readonly clock: Clock;
}

/** Returns a snapshot file, in consecutive parts, with everything committed before the call. */
export async function writeSnapshot(options: WriteSnapshotOptions): Promise<readonly Uint8Array[]> {
  const { store, fleet, caPem, podCidr, serviceCidr, apiPort, version, clock } = options;
  await store.readBarrier();
  const { appliedIndex, term, revision, bytes } = await store.snapshot();
  const succession = await readSuccession(store.reader);
  // Refuse during a rekey: this voter still has the old CA and encryption key, so the snapshot would be unusable.
  if (succession !== undefined && !isLatestCa(succession, caPem))
    throw ApiError.serviceUnavailable("this voter is changing to the fleet's new keys; try again");
  const hosts = store.members.map(({ address }) => hostOf(address));
  return encodeSnapshotFile(
    {
      fleet,
      voter: store.self,
      version,
      time: new Date(epochMs(clock.now())).toISOString(),
      revision,
      appliedIndex,
      term,
      caPem,
      podCidr,
      ...(serviceCidr !== undefined && { serviceCidr }),
      apiServers: hosts.map((host) => `${host}:${apiPort}`),
    },
    bytes,
  );
}
