/** Receives a snapshot on the follower: joins its parts in order, even if some are lost, late or repeated. */
import { fnv1aBytes } from "#lib/fnv.ts";
import type { EntryPosition, MessageOf } from "./message.ts";

export interface SnapshotAssembly extends EntryPosition {
  /** The term of the sending leader. */
  readonly leaderTerm: number;
  readonly bytes: Uint8Array;
  receivedBytes: number;
  /** The checksum of the received bytes. */
  checksum: number;
}

/**
 * Adds a received chunk to the partial snapshot, and returns it. A newer snapshot, or a different one of a later
 * leader, replaces it. Equal states give equal snapshots, so a later leader may finish an earlier one's transfer.
 */
export function addSnapshotChunk(
  assembly: SnapshotAssembly | undefined,
  message: MessageOf<"installSnapshot">,
): SnapshotAssembly {
  const current = assembly === undefined || isReplaced(assembly, message) ? startAssembly(message) : assembly;
  if (!isSameSnapshot(current, message) || message.offset !== current.receivedBytes) return current;
  const checksum = fnv1aBytes(message.data, current.checksum);
  // The bytes received so far differ from this leader's snapshot, so the transfer starts again.
  if (checksum !== message.checksum) return startAssembly(message);
  current.bytes.set(message.data, message.offset);
  current.receivedBytes += message.data.byteLength;
  current.checksum = checksum;
  return current;
}

export function isSnapshotComplete({ bytes, receivedBytes }: SnapshotAssembly): boolean {
  return receivedBytes === bytes.byteLength;
}

function startAssembly({ term: leaderTerm, snapshot }: MessageOf<"installSnapshot">): SnapshotAssembly {
  const { index, term, byteCount } = snapshot;
  return {
    index,
    term,
    leaderTerm,
    bytes: new Uint8Array(byteCount),
    receivedBytes: 0,
    checksum: fnv1aBytes(new Uint8Array()),
  };
}

function isSameSnapshot({ index, term, bytes }: SnapshotAssembly, { snapshot }: MessageOf<"installSnapshot">): boolean {
  return index === snapshot.index && term === snapshot.term && bytes.byteLength === snapshot.byteCount;
}

function isReplaced(assembly: SnapshotAssembly, message: MessageOf<"installSnapshot">): boolean {
  if (isSameSnapshot(assembly, message)) return false;
  return message.snapshot.index > assembly.index || message.term > assembly.leaderTerm;
}
