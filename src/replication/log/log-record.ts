/** One write to the Raft log: always the hard state, and one change of the log. */
import { unreachable } from "#lib/assert.ts";
import { TerminalError } from "#lib/errors.ts";
import { type Entry, type EntryPosition, type HardState, totalBytes } from "#raft/message.ts";
import { ByteReader, ByteWriter, MalformedError } from "../encoding/byte-codec.ts";
import { readEntry, writeEntry } from "../encoding/entry-codec.ts";

export interface LogRecord {
  readonly hardState: HardState;
  readonly change: LogChange;
}

export type LogChange =
  /** Entries that replace all those after `previous`; empty if only the hard state changed. */
  | { readonly type: "entries"; readonly previous: EntryPosition; readonly entries: readonly Entry[] }
  /**
   * A snapshot at `position` is about to replace the state, while the log still ends at `previous`. Until the next
   * record, the state may be the old one or the new one.
   */
  | { readonly type: "snapshotBegun"; readonly previous: EntryPosition; readonly position: EntryPosition }
  /** A snapshot was installed: the state is at `position` or later, and the log starts after `position`. */
  | { readonly type: "snapshotInstalled"; readonly position: EntryPosition };

const formatVersion = 1;
const changeTypes = ["entries", "snapshotBegun", "snapshotInstalled"] as const;

export function encodeLogRecord({ hardState, change }: LogRecord): Uint8Array {
  const writer = new ByteWriter(256 + (change.type === "entries" ? totalBytes(change.entries) : 0));
  writer.byte(formatVersion).byte(changeTypes.indexOf(change.type));
  writer.integer(hardState.term).text(hardState.vote ?? "");
  switch (change.type) {
    case "entries":
      writePosition(writer, change.previous);
      writer.list(change.entries, writeEntry);
      break;
    case "snapshotBegun":
      writePosition(writer, change.previous);
      writePosition(writer, change.position);
      break;
    case "snapshotInstalled":
      writePosition(writer, change.position);
      break;
    default:
      unreachable(change);
  }
  return writer.finish();
}

/** Decodes a record. Throws `MalformedError` if it is damaged, and `TerminalError` if it has a newer format. */
export function decodeLogRecord(bytes: Uint8Array): LogRecord {
  const reader = new ByteReader(bytes);
  if (reader.byte() !== formatVersion) {
    throw new TerminalError(
      "this version of bramble cannot read the Raft log: install the version that wrote it, or a newer one",
    );
  }
  const type = changeTypes[reader.byte()];
  const hardState = { term: reader.integer(), vote: reader.text() || undefined };
  const change = readChange(reader, type);
  reader.end();
  return { hardState, change };
}

function readChange(reader: ByteReader, type: LogChange["type"] | undefined): LogChange {
  switch (type) {
    case "entries":
      return { type, previous: readPosition(reader), entries: reader.list(readEntry) };
    case "snapshotBegun":
      return { type, previous: readPosition(reader), position: readPosition(reader) };
    case "snapshotInstalled":
      return { type, position: readPosition(reader) };
    case undefined:
      throw new MalformedError("a record has an unknown type");
    default:
      return unreachable(type);
  }
}

function writePosition(writer: ByteWriter, { index, term }: EntryPosition): void {
  writer.integer(index).integer(term);
}

function readPosition(reader: ByteReader): EntryPosition {
  return { index: reader.integer(), term: reader.integer() };
}
