/** Finds the intact messages in a segment's damaged groups, by their own checksums. */
import type { Disk } from "#replication/log/disk.ts";
import {
  decodeState,
  encodeGroup,
  findRecord,
  type QueueState,
  recordChecksumBytes,
} from "../../board/stored-group.ts";
import type { Group, SegmentReading } from "./read-segment.ts";

/** Returns the intact groups, and between them a group for each message that is left of a damaged one. */
export function salvageGroups({ groups, damagedGroups }: SegmentReading, checksum: Disk["checksum"]): Group[] {
  const salvaged = damagedGroups.flatMap((damaged) => {
    // The state gives the messages their numbers. The group's own has no checksum, so it is the last choice.
    const state = tryDecodeState(groups.findLast(({ at }) => at < damaged.at) ?? groups[0] ?? damaged);
    return state === undefined ? [] : salvageMessages(damaged, state, checksum);
  });
  return [...groups, ...salvaged].sort((one, other) => one.at - other.at);
}

function salvageMessages({ bytes, end, at }: Group, state: QueueState, checksum: Disk["checksum"]): Group[] {
  // The number of messages may be damaged too. But the last checksum belongs to the last position, and so on backwards.
  const countMax = Math.min(end - 1, Math.floor(bytes.length / recordChecksumBytes));
  const positions = Map.groupBy(
    Array.from({ length: countMax }, (_, index) => end - countMax + index),
    (position) => bytes.readUInt32LE(bytes.length - (end - position) * recordChecksumBytes),
  );
  const groups: Group[] = [];
  for (let offset = 0; offset < bytes.length;) {
    const record = findRecord(bytes, offset);
    const position = record && positions.get(checksum(record))?.find((each) => each >= (groups.at(-1)?.end ?? 0));
    if (record === undefined || position === undefined) {
      offset += 1;
    } else {
      groups.push({ end: position + 1, at, bytes: encodeGroup(state, [record], checksum) });
      offset += record.length;
    }
  }
  return groups;
}

function tryDecodeState({ bytes }: Group): QueueState | undefined {
  try {
    return decodeState(bytes);
  } catch {
    return undefined;
  }
}
