/** Decides which client certificates this voter accepts, and records users' certificates on first use. */
import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Logger } from "../../lib/logger.ts";
import { publicKeySha256 } from "../joining/board-record.ts";
import { isBoardSocket, type RemovedBoards, readPeerCertificate } from "../joining/removed-boards.ts";
import { followPrefix } from "../storage/follow-prefix.ts";
import {
  certificatesPrefix,
  type RecordOptions,
  readCertificateState,
  recordCertificate,
  subjectOf,
} from "./certificate-records.ts";

export class ClientCertificates {
  /** Called when a certificate may have been revoked. */
  onChange = () => {};
  readonly #removed: RemovedBoards;
  readonly #clock: Clock;
  readonly #log: Logger;
  #store: RecordOptions["store"] | undefined;
  #recordedKeys: ReadonlySet<string> = new Set();
  #revokedUsers: ReadonlySet<string> = new Set();
  /** Certificates that were accepted without a record, by their keys. */
  readonly #unrecorded = new Map<string, X509Certificate>();
  readonly #recording = new Set<string>();
  /** The key of this voter's new admin certificate, which is accepted here even before it is recorded. */
  #newOwnKey: string | undefined;

  constructor(removed: RemovedBoards, { clock, log }: { readonly clock: Clock; readonly log: Logger }) {
    this.#removed = removed;
    this.#clock = clock;
    this.#log = log;
    removed.onAdded = () => this.onChange();
  }

  /** Whether the connection is accepted. Refuses revoked certificates, removed boards and revoked users. */
  admitConnection(socket: TLSSocket, onRevoked: () => void): boolean {
    const certificate = readPeerCertificate(socket);
    if (certificate === undefined) return true;
    const key = publicKeySha256(certificate);
    if (!this.#removed.admitsKey(key, socket, onRevoked)) return false;
    if (this.#recordedKeys.has(key) || key === this.#newOwnKey) return true;
    if (!socket.authorized || isBoardSocket(socket)) return true;
    if (this.#isOfRevokedUser(certificate)) return false;
    this.#unrecorded.set(key, certificate);
    void this.#record(key, certificate);
    return true;
  }

  isRevoked(certificatePem: string): boolean {
    const certificate = new X509Certificate(certificatePem);
    const key = publicKeySha256(certificate);
    if (this.#removed.has(key)) return true;
    return !this.#recordedKeys.has(key) && key !== this.#newOwnKey && this.#isOfRevokedUser(certificate);
  }

  /** Trusts the certificate that this voter has just signed for its `admin.kubeconfig`. */
  trustOwn(certificatePem: string): void {
    this.#newOwnKey = publicKeySha256(new X509Certificate(certificatePem));
  }

  /** Records the certificate of this voter's `admin.kubeconfig`. Resolves with false if that must be tried again. */
  recordOwn(certificatePem: string, voter: string): Promise<boolean> {
    const certificate = new X509Certificate(certificatePem);
    return this.#record(publicKeySha256(certificate), certificate, voter);
  }

  /** Reads the records, which must happen before the first request is served. */
  async read(store: RecordOptions["store"]): Promise<void> {
    const { recordedKeys, revokedUsers } = await readCertificateState(store.reader);
    this.#store = store;
    this.#recordedKeys = recordedKeys;
    this.#revokedUsers = revokedUsers;
    if (this.#newOwnKey !== undefined && recordedKeys.has(this.#newOwnKey)) this.#newOwnKey = undefined;
    for (const [key, certificate] of this.#unrecorded) {
      if (recordedKeys.has(key)) this.#unrecorded.delete(key);
      else if (this.#isOfRevokedUser(certificate)) {
        this.#unrecorded.delete(key);
        this.#removed.disconnect(key);
      } else void this.#record(key, certificate);
    }
    this.onChange();
  }

  /** Reads the records after each change, until the signal aborts. Never rejects. */
  follow(store: RecordOptions["store"], signal: AbortSignal): Promise<void> {
    const following = { reader: store.reader, clock: this.#clock, log: this.#log };
    return followPrefix(following, certificatesPrefix, () => this.read(store), signal);
  }

  #isOfRevokedUser(certificate: X509Certificate): boolean {
    return this.#revokedUsers.has(subjectOf(certificate).user);
  }

  async #record(key: string, certificate: X509Certificate, voter?: string): Promise<boolean> {
    const store = this.#store;
    if (store === undefined || this.#recording.has(key)) return false;
    this.#recording.add(key);
    try {
      const origin = { isNew: key === this.#newOwnKey, ...(voter !== undefined && { voter }) };
      await recordCertificate({ store, clock: this.#clock }, certificate, origin);
      return true;
    } catch (error) {
      this.#log.debug("cannot record a certificate yet", { reason: messageOf(error) });
      return false;
    } finally {
      this.#recording.delete(key);
    }
  }
}
