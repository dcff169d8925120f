/**
 * The keys and values of the state in its backend:
 *
 *     <generation>/h/<revision>.<ordinal>   the header of a version, without its value; a start reads all headers
 *     <generation>/v/<revision>.<ordinal>   the value of a put
 *     state                                 the current generation, its last applied entry and its revision
 *
 * Restoring a snapshot writes the next generation, and then changes `state` to it in one write.
 */

import { z } from "zod";
import { TerminalError } from "#lib/errors.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { BackendEntry, BackendOperation, BackendRange } from "./state-backend.ts";
import { type Revision, revision } from "./types.ts";
import type { Version } from "./version.ts";

export const stateKey = "state";

const count = z.int().nonnegative();

const stateRecordSchema = z.object({
  format: z.literal(1),
  generation: count,
  appliedIndex: count,
  revision: count.transform((value): Revision => revision(value)),
  compacted: count.transform((value): Revision => revision(value)),
  inventory: z.object({ versions: count, checksum: count }),
  /** Opaque to the store; `replication` keeps the term and the configuration in it. */
  meta: z.string().exactOptional(),
});
export type StateRecord = z.infer<typeof stateRecordSchema>;

const headerSchema = z.tuple([z.string(), z.enum(["put", "delete"]), count, count, count]);

export function stateOperation(record: StateRecord): BackendOperation {
  return { type: "put", key: stateKey, value: JSON.stringify(record) };
}

/** Parses the stored state record; undefined gives the empty state. Throws `TerminalError` if it is damaged. */
export function parseState(text: string | undefined): StateRecord {
  const inventory = { versions: 0, checksum: 0 };
  const nothing = { format: 1, generation: 0, appliedIndex: 0, revision: 0, compacted: 0, inventory };
  return parseOrThrowDamaged(
    stateRecordSchema,
    text === undefined ? nothing : parseJsonOrUndefined(text),
    "the state record",
  );
}

export function headerKey(generation: number, version: Version): string {
  return `${generationPrefix(generation)}/h/${formatPosition(version)}`;
}

export function valueKey(generation: number, version: Version): string {
  return `${generationPrefix(generation)}/v/${formatPosition(version)}`;
}

export function headerText(version: Version): string {
  return JSON.stringify([version.key, version.type, version.createRevision, version.size, version.checksum]);
}

/** Parses the stored header of a version. Throws `TerminalError` if it is damaged. */
export function parseHeader(entry: BackendEntry): Version {
  const position = /\/h\/(\d+)\.(\d+)$/.exec(entry.key);
  const [key, type, createRevision, size, checksum] = parseOrThrowDamaged(
    headerSchema,
    parseJsonOrUndefined(entry.value),
    entry.key,
  );
  return {
    key,
    type,
    modRevision: revision(Number(position?.[1])),
    ordinal: Number(position?.[2]),
    createRevision: revision(createRevision),
    size,
    checksum,
    overlay: undefined,
    inventoryChecksum: undefined,
  };
}

export function headerRange(generation: number): BackendRange {
  return { from: `${generationPrefix(generation)}/h/`, to: `${generationPrefix(generation)}/h0` };
}

/** The key ranges of all other generations. In ASCII, "0" follows "/" and ":" follows the digits. */
export function foreignRanges(generation: number): readonly BackendRange[] {
  return [
    { from: "0", to: `${generationPrefix(generation)}/` },
    { from: `${generationPrefix(generation)}0`, to: ":" },
  ];
}

function generationPrefix(generation: number): string {
  return generation.toString().padStart(6, "0");
}

/**
 * A version's position in the history, `<revision>.<ordinal>`. The width is fixed, so that the order of the keys is the
 * order of the revisions; 16 digits hold every safe integer.
 */
export function formatPosition(version: Version): string {
  return `${version.modRevision.toString().padStart(16, "0")}.${version.ordinal.toString().padStart(5, "0")}`;
}

function parseOrThrowDamaged<T>(schema: z.ZodType<T>, value: unknown, what: string): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  throw damagedStateError(what);
}

/**
 * The stored state has changed or is incomplete. It is never repaired, because the other voters have a complete copy.
 */
export class DamagedStateError extends TerminalError {
  readonly reason: string;

  constructor(reason: string) {
    super(`${reason}: remove the voter from the fleet, run \`${resetKeepingData}\` on it, and join it again`);
    this.reason = reason;
  }
}

export function damagedStateError(what: string): DamagedStateError {
  return new DamagedStateError(`this voter's state is damaged (${what})`);
}
