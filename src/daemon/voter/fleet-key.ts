/** The CA's private key in the replicated store, where every voter can use it to certify boards. */
import { X509Certificate } from "node:crypto";
import { serviceRangeOf } from "#api/services/service-range.ts";
import { recordCertificate } from "#apiserver/authentication/certificate-records.ts";
import { boardRecordKey, recordOf } from "#apiserver/joining/board-record.ts";
import type { ClientSigner } from "#controllers/certificate-signer/reconcile.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { OperationalError } from "#lib/errors.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { type FleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import { revision } from "#store/types.ts";

/** The store key of the CA's private key. It is outside `/registry/`, so no API request can read it. */
export const fleetKeyKey = "/bramble/ca";
/** The store key of the first CA's private key, which pods trust after a rekey. The prefix keeps it confidential. */
export const foundingKeyKey = `${fleetKeyKey}-founding`;

/** Opens the CA with its key from the store. The key is not cached in memory. */
export async function openStoredAuthority(
  store: Pick<ReplicatedStore, "reader">,
  caPem: string,
  clock: Pick<Clock, "now">,
  serviceCidr?: string,
): Promise<FleetAuthority> {
  const stored = await store.reader.get(fleetKeyKey);
  if (stored === undefined) {
    throw new OperationalError("the fleet's CA key is not in the store yet: try again in a few seconds");
  }
  const { apiAddress } = serviceRangeOf(serviceCidr);
  return openFleetAuthority({ caPem, caKeyPem: stored.value }, () => epochMs(clock.now()), undefined, apiAddress);
}

/** Moves the CA's key from the first voter's disk into the store. Does nothing if the disk has no such key. */
export async function moveCaKeyToStore(store: ReplicatedStore, directory: FleetDirectory): Promise<void> {
  const caKeyPem = await directory.readCaKey();
  if (caKeyPem === undefined) return;
  await store.readBarrier();
  if ((await store.reader.get(fleetKeyKey)) === undefined) {
    const result = await store.transact({
      compares: [{ key: fleetKeyKey, modRevision: revision(0) }],
      mutations: [{ type: "put", key: fleetKeyKey, value: caKeyPem }],
    });
    if (result.kind === "fenced") return;
  }
  await directory.removeCaKey();
}

/** Records the first voter's own public key. Other boards' keys are recorded when they join. */
export async function recordOwnKey(store: ReplicatedStore, node: string, certificatePem: string): Promise<void> {
  const key = boardRecordKey(node);
  if ((await store.reader.get(key)) !== undefined) return;
  await store.transact({
    compares: [{ key, modRevision: revision(0) }],
    mutations: [{ type: "put", key, value: JSON.stringify(recordOf(certificatePem)) }],
  });
}

/** Signs certificates of people and programs, for the leader. The CA's key is read for each signature and not kept. */
export function clientSigner(store: ReplicatedStore, caPem: string, clock: Clock): ClientSigner {
  return {
    async sign(request, lifetimeSeconds) {
      const authority = await openStoredAuthority(store, caPem, clock);
      const csrPem = Buffer.from(request, "base64").toString();
      const certificatePem = await authority.signClient({ csrPem, lifetimeSeconds });
      await recordCertificate({ store, clock }, new X509Certificate(certificatePem), { isNew: true });
      return Buffer.from(certificatePem).toString("base64");
    },
  };
}
