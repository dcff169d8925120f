/**
 * Encodes and checks the commands in the Raft log: JSON in UTF-8.
 *
 * The checks are written by hand, because every voter runs them for every entry: a zod schema caused a quarter of the
 * memory allocations of a commit.
 */
import type { Command } from "./types.ts";

const keyLengthMax = 4096;
/** Maximum number of changes in one revision, because a watch delivers a revision whole. */
const mutationsMax = 10_000;

const decoder = new TextDecoder("utf-8", { fatal: true });

export function encodeCommand(command: Command): Uint8Array {
  return Buffer.from(JSON.stringify(command));
}

/** Decodes a log entry's command. Returns undefined if it is invalid; every replica then skips the entry. */
export function decodeCommand(bytes: Uint8Array): Command | undefined {
  try {
    const value: unknown = JSON.parse(decoder.decode(bytes));
    return isCommand(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Whether the state machine accepts `value`. Check this before proposing a command: later it would be skipped silently.
 */
export function isCommand(value: unknown): value is Command {
  if (!isRecord(value)) return false;
  if (value["type"] === "compact") return isCount(value["revision"]);
  return value["type"] === "txn" && isTxn(value["txn"]);
}

function isTxn(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { compares, mutations, fence } = value;
  if (!Array.isArray(compares) || !Array.isArray(mutations)) return false;
  if (fence !== undefined && !isCount(fence)) return false;
  return compares.every(isCompare) && areMutations(mutations);
}

function isCompare(value: unknown): boolean {
  return isRecord(value) && isKey(value["key"]) && isCount(value["modRevision"]);
}

function areMutations(values: readonly unknown[]): boolean {
  if (values.length > mutationsMax) return false;
  if (!values.every(isMutation)) return false;
  return values.length <= 1 || new Set(values.map(({ key }) => key)).size === values.length;
}

function isMutation(value: unknown): value is { readonly key: unknown } {
  if (!isRecord(value) || !isKey(value["key"])) return false;
  return value["type"] === "delete" || (value["type"] === "put" && isText(value["value"]));
}

function isKey(value: unknown): boolean {
  return isText(value) && value !== "" && value.length <= keyLengthMax;
}

/** Whether the value is a string without lone surrogates, which would change when stored as UTF-8. */
function isText(value: unknown): value is string {
  return typeof value === "string" && value.isWellFormed();
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
