/** Creates the fleet's new keys and stores them in one transaction. Each board then switches to them by itself. */
import { X509Certificate } from "node:crypto";
import { CompactEncrypt } from "jose";
import { ApiError } from "#api/api-error.ts";
import { tokenSecretName } from "#api/board-token.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import { recordCertificate } from "#apiserver/authentication/certificate-records.ts";
import {
  newServiceAccountKey,
  parseServiceAccountKey,
  serviceAccountKeyKey,
} from "#apiserver/authentication/service-account-key.ts";
import { type EncryptionKey, newEncryptionKey } from "#apiserver/encryption/keyring.ts";
import { nextKey, primaryKey, primaryText } from "#apiserver/encryption/primary-key.ts";
import { encryptValue } from "#apiserver/encryption/value-cipher.ts";
import { tokenNamespace } from "#apiserver/joining/check-token.ts";
import { readLastVoterAddition } from "#apiserver/joining/rekey-fence.ts";
import { isLatestCa, readSuccession, successionKey } from "#apiserver/joining/stored-succession.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { epochMs } from "#lib/dates.ts";
import { hostOf } from "#lib/endpoint.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { createFleetAuthority, type FleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { extendSuccession } from "#platform/pki/succession.ts";
import type { RekeyAnswer } from "#protocol/rekey-exchange.ts";
import { type Mutation, revision, type StoreKey, type StoreReader } from "#store/types.ts";
import { fleetKeyKey, foundingKeyKey } from "../voter/fleet-key.ts";
import { type CheckedFleet, checkRekey, concurrentRekeyError, type RekeyContext, rekeyError } from "./check-rekey.ts";

/** Rekeys the fleet. Throws `ApiError` (409), without changes, if a machine is not ready or another rekey came first. */
export async function commitRekey(context: RekeyContext): Promise<RekeyAnswer> {
  const { identity, credentials, environment } = context.board;
  const { store, replicated } = context.state;
  await store.readBarrier();
  const lastVoterAddition = await readLastVoterAddition(store.reader);
  const checked = await checkRekey(context);
  // Read without decrypting first: this voter cannot decrypt a key that a concurrent rekey has just stored.
  const caRevision = (await replicated.reader.get(fleetKeyKey))?.modRevision ?? revision(0);
  const before = await readSuccession(store.reader);
  const { caPem } = credentials.current;
  if (before !== undefined && !isLatestCa(before, caPem)) {
    throw concurrentRekeyError();
  }
  const caKeyPem = (await store.reader.get(fleetKeyKey))?.value;
  if (caKeyPem === undefined) throw ApiError.serviceUnavailable("the fleet is still starting: try again");

  const nowMs = epochMs(environment.clock.now());
  const next = await createFleetAuthority(identity.fleet, nowMs);
  const authority = openFleetAuthority(next, () => nowMs, undefined, serviceRangeOf(identity.serviceCidr).apiAddress);
  const administrator = await authority.signAdmin();
  await recordCertificate({ store, clock: environment.clock }, new X509Certificate(administrator.certificatePem), {
    isNew: true,
  });
  const tokenKeyPem = newServiceAccountKey();
  const secretsKey = newEncryptionKey();
  const succession = extendSuccession(
    before,
    { caPem, caKeyPem },
    {
      caPem: next.caPem,
      tokenKeyId: (await parseServiceAccountKey(tokenKeyPem)).keyId,
      voters: await issueVoterCredentials(checked, identity.fleet, authority, secretsKey),
    },
  );
  const putEncrypted = (key: StoreKey, value: string): Mutation => ({
    type: "put",
    key,
    value: encryptValue(key, value, secretsKey),
  });
  const result = await replicated.transact({
    compares: [
      { key: fleetKeyKey, modRevision: caRevision },
      { key: nextKey, modRevision: revision(0) },
      lastVoterAddition,
    ],
    mutations: [
      { type: "put", key: successionKey, value: JSON.stringify(succession) },
      { type: "put", key: primaryKey, value: primaryText(secretsKey.id) },
      putEncrypted(fleetKeyKey, next.caKeyPem),
      putEncrypted(serviceAccountKeyKey, tokenKeyPem),
      ...(before === undefined ? [putEncrypted(foundingKeyKey, caKeyPem)] : []),
      ...(await deleteJoinTokens(replicated.reader)),
    ],
  });
  if (result.kind === "conflict" && result.key === lastVoterAddition.key)
    throw rekeyError("a voter was added meanwhile: run `bramble rekey` again once that voter has started");
  if (result.kind !== "committed") throw concurrentRekeyError();
  environment.log.warn("the fleet has new keys", { ca: certificateSha256(next.caPem) });
  return { caPem: next.caPem, ...administrator };
}

/** Signs new certificates for the voters in advance, so that they can switch to the new CA without a majority. */
function issueVoterCredentials({ voters }: CheckedFleet, fleet: string, authority: FleetAuthority, key: EncryptionKey) {
  return Promise.all(
    voters.map(async ({ member: { id, node, address }, certificate: { publicKey } }) => ({
      certificatePem: await authority.signBoardKey(publicKey, { fleet, node, address: hostOf(address), voter: id }),
      sealedKey: await new CompactEncrypt(Buffer.from(JSON.stringify(key)))
        .setProtectedHeader({ alg: "ECDH-ES", enc: "A256GCM" })
        .encrypt(publicKey),
    })),
  );
}

/** A token that is created after this read stays in the store, but the join service refuses it. */
async function deleteJoinTokens(reader: StoreReader): Promise<readonly Mutation[]> {
  const prefix = objectKey(secretResource, { namespace: tokenNamespace, name: tokenSecretName("") });
  const { items } = await reader.range({ prefix, keysOnly: true });
  return items.map(({ key }) => ({ type: "delete", key }));
}
