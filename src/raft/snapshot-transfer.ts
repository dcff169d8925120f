/** Sends a snapshot on the leader: one part at a time, from the offset that the peer requests. */
import { fnv1aBytes } from "#lib/fnv.ts";
import type { MessageOf, PeerId, Snapshot } from "./message.ts";
import type { SnapshotTransfer } from "./progress.ts";
import type { Raft } from "./raft.ts";
import { send } from "./send.ts";

/** Starts a transfer if the peer still needs a snapshot; replaces an earlier transfer. */
export function startTransfer(raft: Raft, to: PeerId, snapshot: Snapshot): void {
  const progress = raft.progress.get(to);
  if (progress?.state !== "snapshot") return;
  progress.snapshotTicks = 0;
  progress.transfer = { snapshot, offset: 0, checksum: fnv1aBytes(new Uint8Array()), unansweredTicks: 0 };
  sendChunk(raft, to, progress.transfer);
}

/** Finds a snapshot that is being sent to another peer and can be reused, because the log in memory continues from it. */
export function reusableSnapshot(raft: Raft): Snapshot | undefined {
  const snapshots = raft.progress.values().map(({ transfer }) => transfer?.snapshot);
  return snapshots.find((snapshot) => snapshot !== undefined && snapshot.index >= raft.log.base.index);
}

export function handleSnapshotWanted(raft: Raft, { from, index, offset }: MessageOf<"snapshotWanted">): void {
  const progress = raft.progress.get(from);
  if (progress === undefined) return;
  progress.recentlyActive = true;
  const { transfer } = progress;
  if (transfer?.snapshot.index !== index || offset > transfer.snapshot.data.byteLength) return;
  // Ignore answers to older or repeated parts. Offset 0 means that the peer has lost everything and starts again.
  if (offset <= transfer.offset && (offset > 0 || transfer.offset === 0)) return;
  const sent = transfer.snapshot.data.subarray(Math.min(offset, transfer.offset), offset);
  transfer.checksum = fnv1aBytes(sent, offset === 0 ? undefined : transfer.checksum);
  transfer.offset = offset;
  progress.snapshotTicks = 0;
  sendChunk(raft, from, transfer);
}

/** Sends the last part again if the part or its answer was lost. Call this when the peer has answered a heartbeat. */
export function repeatIfUnanswered(raft: Raft, to: PeerId, transfer: SnapshotTransfer): void {
  if (transfer.unansweredTicks >= raft.tuning.electionTicksMin) sendChunk(raft, to, transfer);
}

function sendChunk(raft: Raft, to: PeerId, transfer: SnapshotTransfer): void {
  const { offset } = transfer;
  const { index, term, peers, data: whole } = transfer.snapshot;
  const data = whole.subarray(offset, offset + raft.tuning.appendBytesMax);
  const snapshot = { index, term, peers, byteCount: whole.byteLength };
  transfer.unansweredTicks = 0;
  const checksum = fnv1aBytes(data, transfer.checksum);
  send(raft, to, { type: "installSnapshot", snapshot, offset, data, checksum });
}
