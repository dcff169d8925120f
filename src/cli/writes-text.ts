/** Boards' writes to their disks, as `bramble status` and `bramble describe board` show them. */
import { shortDuration } from "#api/printing.ts";
import { byteText } from "#lib/byte-text.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { DiskWrites } from "#protocol/telemetry/node-telemetry.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import { textTable } from "./output.ts";

const boardsMax = 5;

export function describeWrites({ disk, bytesPerDay, measuredSeconds }: DiskWrites): string {
  return `${byteText(bytesPerDay)} a day to ${toOneLine(disk)}, measured over ${shortDuration(measuredSeconds * 1_000)}`;
}

/** A table of the boards that write most; undefined if none has a figure. */
export function writesTable({ writes = [] }: Overview): string | undefined {
  if (writes.length === 0) return undefined;
  const most = writes.toSorted((one, other) => other.bytesPerDay - one.bytesPerDay).slice(0, boardsMax);
  const more = writes.length > boardsMax ? `and ${writes.length - boardsMax} more with less\n` : "";
  return `${textTable([["BOARD", "WRITES"], ...most.map((each) => [each.node, describeWrites(each)])])}${more}`;
}
