/** Reads a queue's messages from its segments. It keeps the groups of one segment in memory, whatever the backlog. */
import type { Disk } from "#replication/log/disk.ts";
import { countMessages, decodeMessages, type StoredMessage } from "../../board/stored-group.ts";
import { type Group, readSegment, type Segment } from "./read-segment.ts";
import { salvageGroups } from "./salvage-groups.ts";
import type { SegmentFiles } from "./segment-files.ts";

export class GroupReader {
  readonly #disk: Disk;
  readonly #files: SegmentFiles;
  #segment: Segment | undefined;
  #groups: Group[] = [];

  constructor(disk: Disk, files: SegmentFiles) {
    this.#disk = disk;
    this.#files = files;
  }

  /** Returns the group with this position if it is in memory. */
  findLoaded(position: number): Group | undefined {
    const group = this.#groups.find(({ end }) => end > position);
    return group !== undefined && group.end - countMessages(group.bytes) <= position ? group : undefined;
  }

  /** Returns the first readable group with a position from `from` on. Must not run during a write. */
  async load(from: number, writtenEnd: number): Promise<Group | undefined> {
    const { segments } = this.#files;
    for (const [index, segment] of segments.entries()) {
      const segmentEnd = segments[index + 1]?.first ?? writtenEnd;
      if (segmentEnd <= from) continue;
      if (segment !== this.#segment) {
        const groups = salvageGroups(await readSegment(this.#disk, segment), this.#disk.checksum);
        // A group beyond the segment's end is from a write that was reported as failed.
        this.#groups = groups.filter(({ end, bytes }) => end <= segmentEnd && countMessages(bytes) > 0);
        this.#segment = segment;
      }
      const group = this.#groups.find(({ end }) => end > from);
      if (group !== undefined) return group;
    }
    return undefined;
  }

  /** Takes a group that was just written, so that a reader that keeps up does not read from the disk. */
  addWritten(group: Group): void {
    if (this.#segment === this.#files.segments.at(-1) && countMessages(group.bytes) > 0) this.#groups.push(group);
  }

  forgetBefore(cursor: number): void {
    while ((this.#groups[0]?.end ?? Number.POSITIVE_INFINITY) <= cursor) this.#groups.shift();
  }
}

export function decodeFrom(group: Group, from: number): StoredMessage[] {
  return decodeMessages(group.bytes, group.end).filter(({ position }) => position >= from);
}
