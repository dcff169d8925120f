/**
 * The store's records of administrators' and people's certificates, and their revocation.
 *
 * A single certificate is revoked by its key, as a removed board's is. A certificate may lack a record, so a user can
 * be revoked too: from then on, only recorded certificates of that user are valid. This rule needs no clock.
 *
 * An administrator's certificate is renewed for the same key, so a revocation also covers all its earlier and later ones.
 */
import { X509Certificate } from "node:crypto";
import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import { type CertificateList, revocationSchema } from "#protocol/certificates-exchange.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import { type Mutation, revision, type StoreKey, type StoreReader } from "#store/types.ts";
import { publicKeySha256 } from "../joining/board-record.ts";
import { removedBoardKey } from "../joining/removed-boards.ts";

export const certificatesPrefix: StoreKey = "/bramble/certificates/";
const recordPrefix: StoreKey = `${certificatesPrefix}keys/`;
const revokedUserPrefix: StoreKey = `${certificatesPrefix}revoked-users/`;
/** Present once the fleet was restored or recovered: its state may lack revocations. */
const restoredKey: StoreKey = `${certificatesPrefix}restored`;

/** As the name of a revoked user. */
const everyUser = "*";

const recordSchema = z.object({
  user: z.string(),
  groups: z.array(z.string()),
  since: z.string(),
  expires: z.string(),
  voter: z.string().optional(),
  certificatePem: z.string(),
  /** The end of the latest certificate for this key that a machine other than a voter has used. */
  copyExpires: z.string().optional(),
  /** Set if the key was first certified after the last restore, so that no revocation of it can be lost. */
  isAfterRestore: z.boolean().optional(),
});
export type CertificateRecord = z.infer<typeof recordSchema> & { readonly key: string };

export interface RecordOptions {
  readonly store: Pick<ReplicatedStore, "reader" | "transact" | "readBarrier">;
  readonly clock: Pick<Clock, "now">;
}

export interface CertificateOrigin {
  /** Whether the certificate was just signed. Older certificates of a revoked user are not recorded. */
  readonly isNew: boolean;
  /** The voter whose `admin.kubeconfig` has the certificate. */
  readonly voter?: string;
  /** Whether a machine other than a voter uses the certificate. */
  readonly isCopy?: boolean;
}

/** The user and the groups in a certificate's subject. */
export function subjectOf(certificate: X509Certificate): { readonly user: string; readonly groups: string[] } {
  const { CN, O } = certificate.toLegacyObject().subject;
  return { user: [CN ?? []].flat().join(), groups: [O ?? []].flat() };
}

/** Whether these are the names that the fleet gives to administrators. No request of a person can have them. */
export function isAdministrator({ user, groups }: Pick<CertificateRecord, "user" | "groups">): boolean {
  return user === "admin" && groups.join() === "system:masters";
}

/** Whether the fleet renews this certificate, unless it is revoked or of a former CA. */
export function isRenewable(
  record: Pick<CertificateRecord, "user" | "groups" | "isAfterRestore">,
  { wasRestored }: Pick<CertificateState, "wasRestored">,
): boolean {
  return isAdministrator(record) && (!wasRestored || record.isAfterRestore === true);
}

/**
 * Records a certificate in the store, and deletes the records that are no longer needed. Resolves with false if the
 * certificate was revoked, or its record has changed meanwhile.
 */
export async function recordCertificate(
  { store, clock }: RecordOptions,
  certificate: X509Certificate,
  origin: CertificateOrigin,
): Promise<boolean> {
  const key = publicKeySha256(certificate);
  const storeKey = `${recordPrefix}${key}`;
  const stored = await store.reader.get(storeKey);
  const former = stored && recordSchema.parse(JSON.parse(stored.value));
  const record = updateRecord(former, certificate, origin, epochMs(clock.now()));
  if (former !== undefined && sameJson(former, record)) return true;
  const state = await readCertificateState(store.reader);
  const unneeded = listUnneededRecords(state, epochMs(clock.now())).filter((each) => each.key !== key);
  // This voter may lag, so the store itself must check that neither the key nor its user has been revoked.
  const absent = [removedBoardKey(key)];
  if (!origin.isNew && former === undefined) absent.push(revokedUserKey(record.user), revokedUserKey(everyUser));
  const unchanged = origin.isNew ? [] : [{ key: storeKey, modRevision: stored?.modRevision ?? revision(0) }];
  const { kind } = await store.transact({
    compares: [...absent.map((each) => ({ key: each, modRevision: revision(0) })), ...unchanged],
    mutations: [putRecord({ ...record, key }), ...unneeded.map(toRecordDeletion)],
  });
  return kind === "committed";
}

/** A key may have several certificates. Its record has the one that ends last. */
function updateRecord(
  former: z.infer<typeof recordSchema> | undefined,
  certificate: X509Certificate,
  { isNew, voter, isCopy }: CertificateOrigin,
  nowMs: number,
): z.infer<typeof recordSchema> {
  const expires = certificate.validToDate.toISOString();
  const own = { ...subjectOf(certificate), expires, certificatePem: certificate.toString() };
  const isLatest = former === undefined || isNew || former.expires < expires;
  return {
    ...(isLatest ? { since: new Date(nowMs).toISOString(), ...former, ...own } : former),
    ...(voter !== undefined && { voter }),
    ...(isCopy && (former?.copyExpires ?? "") < expires && { copyExpires: expires }),
    ...(isNew && former === undefined && { isAfterRestore: true }),
  };
}

/**
 * Lists the records of expired certificates that cannot be renewed. This voter's clock may be ahead, so it omits records
 * that could not be written again: a revoked user's certificate is refused without its record, and a stolen voter never
 * returns.
 */
function listUnneededRecords(state: CertificateState, nowMs: number): readonly CertificateRecord[] {
  return Array.from(state.records.values())
    .filter(
      ({ expires, user, voter }) => Date.parse(expires) < nowMs && voter === undefined && !state.revokedUsers.has(user),
    )
    .filter((record) => !isRenewable(record, state));
}

/**
 * Returns the changes for a state that is being restored. It lacks the revocations that were made after it was saved,
 * so no certificate that exists now may be renewed.
 */
export async function endRenewals(reader: StoreReader): Promise<readonly Mutation[]> {
  const { records } = await readCertificateState(reader);
  const marked = Array.from(records.values()).filter(({ isAfterRestore }) => isAfterRestore);
  return [
    { type: "put", key: restoredKey, value: "{}" },
    ...marked.map(({ isAfterRestore: _, ...record }) => putRecord(record)),
  ];
}

/** Returns the changes that revoke every certificate of a person, also those that the restored state does not know. */
export async function revokeAllCertificates(reader: StoreReader, nowMs: number): Promise<readonly Mutation[]> {
  const { records } = await readCertificateState(reader);
  return [...records.keys().map(removedBoardKey), revokedUserKey(everyUser)].map((key) => putRevocation(key, nowMs));
}

/** Whether the user's certificates are refused unless they are recorded. */
export function isUserRevoked({ revokedUsers }: CertificateState, user: string): boolean {
  return revokedUsers.has(user) || revokedUsers.has(everyUser);
}

function putRevocation(key: StoreKey, nowMs: number): Mutation {
  return { type: "put", key, value: JSON.stringify({ revokedAt: new Date(nowMs).toISOString() }) };
}

/** Returns the change that records the certificate which a restore has signed for its voter. */
export function recordRestoredAdministrator(certificate: X509Certificate, voter: string, nowMs: number): Mutation {
  const record = updateRecord(undefined, certificate, { isNew: true, voter }, nowMs);
  return putRecord({ ...record, key: publicKeySha256(certificate) });
}

/** Lists the recorded certificates that are valid or can be renewed. `caller` is the certificate of the request, in DER. */
export async function listCertificates(
  { store, clock, caPem }: RecordOptions & { readonly caPem: string },
  caller: Uint8Array | undefined,
): Promise<CertificateList> {
  await store.readBarrier();
  const callerKey = caller && publicKeySha256(new X509Certificate(caller));
  const authorities = caPem.split(/(?=-----BEGIN )/).map((pem) => new X509Certificate(pem).publicKey);
  const state = await readCertificateState(store.reader);
  const records = Array.from(state.records.values()).filter(({ certificatePem }) =>
    authorities.some((key) => new X509Certificate(certificatePem).verify(key)),
  );
  const removals = await Promise.all(records.map(({ key }) => store.reader.get(removedBoardKey(key))));
  const certificates = records
    .filter((_, index) => removals[index] === undefined)
    .filter((record) => isRenewable(record, state) || Date.parse(record.expires) >= epochMs(clock.now()))
    .map((record) => {
      const { key, user, groups, since, expires, voter } = record;
      return {
        key,
        user,
        groups,
        since,
        expires,
        voter,
        renews: isRenewable(record, state),
        isCaller: key === callerKey,
      };
    });
  return { certificates, voters: Array.from(new Set(records.flatMap(({ voter }) => voter ?? []))) };
}

/** Revokes a recorded certificate, or all certificates that a user has now. Throws `ApiError`. */
export async function revokeCertificates({ store, clock }: RecordOptions, body: unknown): Promise<{ keys: string[] }> {
  const asked = revocationSchema.safeParse(body).data;
  if (asked === undefined) throw ApiError.badRequest("the request must name a certificate's key, or a user");
  const put = (key: StoreKey) => putRevocation(key, epochMs(clock.now()));
  const isAsked = ({ key, user }: CertificateRecord) => ("key" in asked ? key === asked.key : user === asked.user);
  // Mark the user first, so that no old certificate is recorded after the records have been read.
  if ("user" in asked) await store.transact({ compares: [], mutations: [put(revokedUserKey(asked.user))] });
  await store.readBarrier();
  const records = Array.from((await readCertificateState(store.reader)).records.values()).filter(isAsked);
  if (records.length === 0 && "key" in asked) throw ApiError.notFound({ group: "", plural: "certificates" }, asked.key);
  // Revoke the keys, but keep their records: these show which boards have been voters.
  const mutations = records.map(({ key }) => put(removedBoardKey(key)));
  if (mutations.length > 0) await store.transact({ compares: [], mutations });
  return { keys: records.map(({ key }) => key) };
}

export interface CertificateState {
  /** The records, by the keys of their certificates. */
  readonly records: ReadonlyMap<string, CertificateRecord>;
  readonly revokedUsers: ReadonlySet<string>;
  readonly wasRestored: boolean;
}

export async function readCertificateState(reader: StoreReader): Promise<CertificateState> {
  const { items } = await reader.range({ prefix: certificatesPrefix });
  const below = (prefix: StoreKey) =>
    items
      .filter(({ key }) => key.startsWith(prefix))
      .map(({ key, value }) => ({ key: key.slice(prefix.length), value }));
  return {
    records: new Map(
      below(recordPrefix).map(({ key, value }) => [key, { ...recordSchema.parse(JSON.parse(value)), key }]),
    ),
    revokedUsers: new Set(below(revokedUserPrefix).map(({ key }) => Buffer.from(key, "base64url").toString())),
    wasRestored: items.some(({ key }) => key === restoredKey),
  };
}

function putRecord({ key, ...record }: CertificateRecord): Mutation {
  return { type: "put", key: `${recordPrefix}${key}`, value: JSON.stringify(record) };
}

function toRecordDeletion({ key }: CertificateRecord): Mutation {
  return { type: "delete", key: `${recordPrefix}${key}` };
}

function revokedUserKey(user: string): StoreKey {
  return `${revokedUserPrefix}${Buffer.from(user).toString("base64url")}`;
}
