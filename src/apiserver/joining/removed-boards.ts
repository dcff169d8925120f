/**
 * Boards that were removed from the fleet for good. The store has the key of each, and every voter refuses certificates
 * for these keys. A board that joins again has a new key. The keys of revoked certificates are in the same list.
 */

import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { Mutation, StoreKey, StoreReader } from "#store/types.ts";
import { type Following, followPrefix } from "../storage/follow-prefix.ts";
import { publicKeySha256 } from "./board-record.ts";

const removedPrefix: StoreKey = "/bramble/removed-boards/";

export const removedReason = `this board was removed from the fleet, or replaced by another: to use it again, stop bramble on it, run \`${resetKeepingData}\`, then join with a new token`;

export const revokedReason =
  "this certificate was revoked: as root on a voter, make a new kubeconfig with `bramble access grant`";

/** Whether the connection's certificate is a board's. */
export function isBoardSocket(socket: TLSSocket): boolean {
  // Contrary to its type, the certificate is null once the socket is destroyed.
  return [socket.getPeerCertificate()?.subject?.O].flat().includes("system:nodes");
}

/** Parses the certificate that the peer has shown, if any. */
export function readPeerCertificate(socket: TLSSocket): X509Certificate | undefined {
  const parsed = socket.getPeerX509Certificate();
  if (parsed !== undefined) return parsed;
  // Try Node's slower method too: if a certificate were missed, its connection would be admitted unchecked.
  const { raw }: { raw?: Buffer } = socket.getPeerCertificate();
  return raw && new X509Certificate(raw);
}

/** The store key that marks a board as removed, by the hash in its board record. */
export function removedBoardKey(publicKeySha256: string): StoreKey {
  return `${removedPrefix}${publicKeySha256}`;
}

/** The write after which every voter refuses this key. */
export function markRemoved(publicKeySha256: string, node: string, nowMs: number): Mutation {
  const value = JSON.stringify({ node, removedAt: new Date(nowMs).toISOString() });
  return { type: "put", key: removedBoardKey(publicKeySha256), value };
}

export class RemovedBoards {
  /** These are called when a key is added. */
  readonly listeners = new Set<() => void>();
  readonly #keys = new Set<string>();
  readonly #connections = new Map<string, Map<TLSSocket, () => void>>();

  /**
   * Whether the peer's certificate may be used. If so, `onRemoved` is called when its board is removed while the
   * connection is open.
   */
  admitConnection(socket: TLSSocket, onRemoved: () => void): boolean {
    const certificate = readPeerCertificate(socket);
    return certificate === undefined || this.admitsKey(publicKeySha256(certificate), socket, onRemoved);
  }

  /** Like `admitConnection`, for a caller that has already read the key of the peer's certificate. */
  admitsKey(key: string, socket: TLSSocket, onRemoved: () => void): boolean {
    if (this.#keys.has(key)) return false;
    const open = this.#connections.getOrInsert(key, new Map());
    const isKnown = open.has(socket);
    open.set(socket, onRemoved);
    if (isKnown) return true;
    socket.once("close", () => {
      open.delete(socket);
      if (open.size === 0 && this.#connections.get(key) === open) this.#connections.delete(key);
    });
    return true;
  }

  add(key: string): void {
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    this.disconnect(key);
    for (const listener of this.listeners) listener();
  }

  list(): readonly string[] {
    return [...this.#keys];
  }

  has(key: string): boolean {
    return this.#keys.has(key);
  }

  /** Ends the open connections that use the key. */
  disconnect(key: string): void {
    for (const onRemoved of this.#connections.get(key)?.values() ?? []) onRemoved();
  }

  /** Loads the keys of the removed boards from the store. */
  async read(reader: StoreReader): Promise<void> {
    for (const { key } of (await reader.range({ prefix: removedPrefix })).items) this.add(parseKeyHash(key));
  }

  /** Adds boards as they are removed, until the signal aborts. Never rejects. */
  follow(following: Following, signal: AbortSignal): Promise<void> {
    return followPrefix(following, removedPrefix, () => this.read(following.reader), signal);
  }
}

function parseKeyHash(storeKey: StoreKey): string {
  return storeKey.slice(removedPrefix.length);
}
