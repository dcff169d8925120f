/** Boards' writes to their disks, as `bramble status` and `bramble describe board` show them. */

import { shortDuration } from "#api/printing.ts";
import { byteText } from "#lib/byte-text.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { DiskWrites } from "#protocol/telemetry/node-telemetry.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import { type AnswerPart, listFacts } from "./answer.ts";
import { textTable } from "./output.ts";

const boardsMax = 5;

export function describeWrites({ disk, bytesPerDay, measuredSeconds }: DiskWrites): string {
  return `${byteText(bytesPerDay)} a day to ${toOneLine(disk)}, measured over ${shortDuration(measuredSeconds * 1_000)}`;
}

/** The text has only the boards that write most. */
export function describeMostWrites({ writes = [] }: Overview): AnswerPart {
  const sorted = writes.toSorted((one, other) => other.bytesPerDay - one.bytesPerDay);
  const rows = sorted.slice(0, boardsMax).map((each) => [each.node, describeWrites(each)]);
  const more = writes.length > boardsMax ? `and ${writes.length - boardsMax} more with less\n` : "";
  return {
    text: rows.length === 0 ? "" : `${textTable([["BOARD", "WRITES"], ...rows])}${more}`,
    tables: { writes: listFacts(sorted, "node", "disk", "bytesPerDay", "measuredSeconds") },
  };
}
