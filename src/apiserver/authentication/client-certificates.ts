/** Decides which client certificates this voter accepts, and records users' certificates on first use. */
import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import type { Clock } from "#lib/clock.ts";
import { hostOf } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Member, ReplicatedStore } from "#replication/ports.ts";
import { publicKeySha256 } from "../joining/board-record.ts";
import { isBoardSocket, type RemovedBoards, readPeerCertificate } from "../joining/removed-boards.ts";
import { followPrefix } from "../storage/follow-prefix.ts";
import {
  type CertificateOrigin,
  type CertificateRecord,
  type CertificateState,
  certificatesPrefix,
  isAdministrator,
  isRenewable,
  isUserRevoked,
  type RecordOptions,
  readCertificateState,
  recordCertificate,
  subjectOf,
} from "./certificate-records.ts";

type Store = RecordOptions["store"] & Pick<ReplicatedStore, "members">;
export type Peer = Pick<TLSSocket, "localAddress" | "remoteAddress">;

/** Whether a connection comes from a machine that is no voter, and so has no `admin.kubeconfig` that is kept current. */
export function isOtherMachine({ localAddress, remoteAddress }: Peer, voters: readonly Member[]): boolean {
  return remoteAddress !== localAddress && !voters.some(({ address }) => hostOf(address) === remoteAddress);
}

export class ClientCertificates {
  /** Called when a certificate may have been revoked. */
  onChange = () => {};
  readonly #removed: RemovedBoards;
  readonly #clock: Clock;
  readonly #log: Logger;
  #store: Store | undefined;
  #state: CertificateState = { records: new Map(), revokedUsers: new Set(), wasRestored: false };
  /** Certificates that were accepted without a record, by their keys. */
  readonly #unrecorded = new Map<string, X509Certificate>();
  readonly #recording = new Set<string>();
  /** The key of this voter's new admin certificate, which is accepted here even before it is recorded. */
  #newOwnKey: string | undefined;

  constructor(removed: RemovedBoards, { clock, log }: { readonly clock: Clock; readonly log: Logger }) {
    this.#removed = removed;
    this.#clock = clock;
    this.#log = log;
    removed.listeners.add(() => this.onChange());
  }

  /** Whether the connection is accepted. Refuses revoked certificates, removed boards and revoked users. */
  admitConnection(socket: TLSSocket, onRevoked: () => void): boolean {
    const certificate = readPeerCertificate(socket);
    if (certificate === undefined) return true;
    const key = publicKeySha256(certificate);
    if (!this.#removed.admitsKey(key, socket, onRevoked)) return false;
    if (key === this.#newOwnKey || !socket.authorized) return true;
    const record = this.#state.records.get(key);
    if (record === undefined) {
      if (isBoardSocket(socket)) return true;
      if (this.#isOfRevokedUser(certificate)) return false;
      this.#unrecorded.set(key, certificate);
    }
    const isCopy =
      (record?.copyExpires ?? "") < certificate.validToDate.toISOString() &&
      isAdministrator(record ?? subjectOf(certificate)) &&
      isOtherMachine(socket, this.#store?.members ?? []);
    if (record === undefined || isCopy) void this.#record(key, certificate, { isCopy });
    return true;
  }

  /** The recorded certificates that were not revoked, also expired ones and those of former CAs. */
  listRecords(): readonly (CertificateRecord & { readonly renews: boolean })[] {
    return Array.from(this.#state.records.values())
      .filter(({ key }) => !this.#removed.has(key))
      .map((record) => ({ ...record, renews: isRenewable(record, this.#state) }));
  }

  /** Whether the fleet would refuse to renew this administrator's certificate, because it is from before a restore. */
  isFromBeforeRestore(certificatePem: string): boolean {
    const certificate = new X509Certificate(certificatePem);
    const key = publicKeySha256(certificate);
    const record = this.#state.records.get(key) ?? subjectOf(certificate);
    return this.#state.wasRestored && key !== this.#newOwnKey && !isRenewable(record, this.#state);
  }

  isRevoked(certificatePem: string): boolean {
    const certificate = new X509Certificate(certificatePem);
    const key = publicKeySha256(certificate);
    if (this.#removed.has(key)) return true;
    return !this.#state.records.has(key) && key !== this.#newOwnKey && this.#isOfRevokedUser(certificate);
  }

  /** Trusts the certificate that this voter has just signed for its `admin.kubeconfig`. */
  trustOwn(certificatePem: string): void {
    this.#newOwnKey = publicKeySha256(new X509Certificate(certificatePem));
  }

  /** Records the certificate of this voter's `admin.kubeconfig`. Resolves with false if that must be tried again. */
  recordOwn(certificatePem: string, voter: string): Promise<boolean> {
    const certificate = new X509Certificate(certificatePem);
    return this.#record(publicKeySha256(certificate), certificate, { voter });
  }

  /** Reads the records, which must happen before the first request is served. */
  async read(store: Store): Promise<void> {
    this.#state = await readCertificateState(store.reader);
    this.#store = store;
    const { records } = this.#state;
    if (this.#newOwnKey !== undefined && records.has(this.#newOwnKey)) this.#newOwnKey = undefined;
    for (const [key, certificate] of this.#unrecorded) {
      if (records.has(key)) this.#unrecorded.delete(key);
      else if (this.#isOfRevokedUser(certificate)) {
        this.#unrecorded.delete(key);
        this.#removed.disconnect(key);
      } else void this.#record(key, certificate);
    }
    this.onChange();
  }

  /** Reads the records after each change, until the signal aborts. Never rejects. */
  follow(store: Store, signal: AbortSignal): Promise<void> {
    const following = { reader: store.reader, clock: this.#clock, log: this.#log };
    return followPrefix(following, certificatesPrefix, () => this.read(store), signal);
  }

  #isOfRevokedUser(certificate: X509Certificate): boolean {
    return isUserRevoked(this.#state, subjectOf(certificate).user);
  }

  async #record(
    key: string,
    certificate: X509Certificate,
    use: Omit<CertificateOrigin, "isNew"> = {},
  ): Promise<boolean> {
    const store = this.#store;
    if (store === undefined || this.#recording.has(key)) return false;
    this.#recording.add(key);
    try {
      const origin = { ...use, isNew: key === this.#newOwnKey };
      return await recordCertificate({ store, clock: this.#clock }, certificate, origin);
    } catch (error) {
      this.#log.debug("cannot record a certificate yet", { reason: messageOf(error) });
      return false;
    } finally {
      this.#recording.delete(key);
    }
  }
}
