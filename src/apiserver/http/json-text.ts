/**
 * Parses JSON of untrusted clients. Depth and number of values are limited first, and errors name their position. Also
 * finds fields that an object names twice, of which parsing keeps the last.
 */

import type { DuplicateField } from "#api/exchange.ts";
import { nestingMax, tooDeepMessage } from "#lib/nesting.ts";

/** The most JSON values in a body. Each costs 25 µs and a kilobyte; the largest known CRDs have 22,000. */
const objectValuesMax = 32_000;
/** Enough values for the 10,000 operations that a JSON patch may have; these are not stored themselves. */
export const patchValuesMax = 50_000;
/** Errors in larger bodies are reported without their position. */
const searchedCharactersMax = 256 * 1024;

/** A malformed body; the message has the position. */
export class MalformedTextError extends Error {
  override readonly name = "MalformedTextError";
}

interface JsonBody {
  readonly body: unknown;
  /** The fields that an object names more than once. */
  readonly duplicateFields: readonly DuplicateField[];
}

/** Parses JSON and finds duplicate fields. Throws `MalformedTextError` with the line and column. */
export function parseJsonBody(text: string, valuesMax = objectValuesMax): JsonBody {
  const names = checkJsonLimits(text, valuesMax);
  const body = parseWithPosition(text);
  // Search for duplicates only if the parsed value has fewer fields than the text.
  return { body, duplicateFields: countFields(body) === names ? [] : duplicateFields(text) };
}

/** Parses JSON within the usual limits, without searching for duplicate fields. */
export function parseJsonText(text: string): unknown {
  checkJsonLimits(text, objectValuesMax);
  return parseWithPosition(text);
}

function parseWithPosition(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (thrown) {
    const said = thrown instanceof Error ? thrown.message : "";
    // V8 names the position in most of its messages, but not in all.
    if (/\(line \d+ column \d+\)$/u.test(said)) throw new MalformedTextError(said);
    const isWithin = /^Unexpected token/u.test(said);
    if (isWithin && text.length > searchedCharactersMax) throw new MalformedTextError(said.replace(/, .*$/su, ""));
    const offset = isWithin ? offsetOfUnexpectedToken(text) : text.length;
    throw new MalformedTextError(`${said.replace(/, .*$/su, "")} (${describeOffset(text, offset)})`);
  }
}

/**
 * Throws if the text is nested too deeply or has too many values, so that later code can walk it safely. Returns the
 * number of field names in the text.
 */
function checkJsonLimits(text: string, valuesMax: number): number {
  let depth = 0;
  let values = 1;
  let names = 0;
  for (let offset = 0; offset < text.length; offset += 1) {
    switch (text[offset]) {
      case '"':
        offset = endOfString(text, offset);
        break;
      case "{":
      case "[":
        depth += 1;
        values += 1;
        break;
      case "}":
      case "]":
        depth -= 1;
        break;
      case ",":
        values += 1;
        break;
      case ":":
        names += 1;
        break;
    }
    if (depth > nestingMax) {
      throw new MalformedTextError(`${tooDeepMessage()} (${describeOffset(text, offset)})`);
    }
    if (values > valuesMax) {
      throw new MalformedTextError(`more than ${valuesMax} values (${describeOffset(text, offset)})`);
    }
  }
  return names;
}

/** The number of fields of all objects within a parsed value. */
function countFields(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  const members: unknown[] = Object.values(value);
  let names = Array.isArray(value) ? 0 : members.length;
  for (const member of members) names += countFields(member);
  return names;
}

/** Finds the offset of the syntax error by a binary search over the prefixes of the text. */
function offsetOfUnexpectedToken(text: string): number {
  let incomplete = 0;
  let refused = text.length;
  while (refused - incomplete > 1) {
    const middle = Math.floor((incomplete + refused) / 2);
    if (hasUnexpectedToken(text.slice(0, middle))) refused = middle;
    else incomplete = middle;
  }
  return refused - 1;
}

function hasUnexpectedToken(text: string): boolean {
  try {
    JSON.parse(text);
    return false;
  } catch (thrown) {
    return thrown instanceof Error && thrown.message.startsWith("Unexpected token");
  }
}

function describeOffset(text: string, offset: number): string {
  let line = 1;
  let lineStart = 0;
  for (let at = text.indexOf("\n"); at !== -1 && at < offset; at = text.indexOf("\n", at + 1)) {
    line += 1;
    lineStart = at + 1;
  }
  return `line ${line} column ${offset - lineStart + 1}`;
}

/** Returns the index of the closing quote of the string at `start`, or the text's length if there is none. */
function endOfString(text: string, start: number): number {
  let end = text.indexOf('"', start + 1);
  while (end !== -1 && isEscaped(text, start, end)) end = text.indexOf('"', end + 1);
  return end === -1 ? text.length : end;
}

/** Whether a quote is escaped. Each backslash is scanned only once, for the quote that follows it. */
function isEscaped(text: string, start: number, quote: number): boolean {
  let at = quote - 1;
  while (at > start && text[at] === "\\") at -= 1;
  return (quote - at) % 2 === 0;
}

/** The most duplicate fields to report, as in Kubernetes. */
const faultsMax = 100;

/** The scanner's current container: an object with the names seen so far, or a list with its position. */
interface Frame {
  readonly path: string;
  readonly names: Set<string> | undefined;
  index: number;
  /** The name of the member whose value comes next. */
  name: string;
  expectsName: boolean;
}

/** The fields that an object names more than once. `text` has been parsed, so it is no deeper than parsing allows. */
function duplicateFields(text: string): DuplicateField[] {
  const found: DuplicateField[] = [];
  const frames: Frame[] = [];
  for (let at = 0; at < text.length; at += 1) {
    const frame = frames.at(-1);
    switch (text[at]) {
      case "{":
      case "[":
        frames.push(openFrame(frame, text[at] === "{"));
        break;
      case "}":
      case "]":
        frames.pop();
        break;
      case ",":
        if (frame?.names !== undefined) frame.expectsName = true;
        else if (frame !== undefined) frame.index += 1;
        break;
      case '"': {
        const end = endOfString(text, at);
        if (frame?.names !== undefined && frame.expectsName)
          noteName(frame, frame.names, text.slice(at, end + 1), found);
        at = end;
        break;
      }
    }
  }
  return found;
}

function openFrame(outer: Frame | undefined, isObject: boolean): Frame {
  const path = outer === undefined ? "" : pathWithin(outer);
  return { path, names: isObject ? new Set() : undefined, index: 0, name: "", expectsName: isObject };
}

function pathWithin({ path, names, index, name }: Frame): string {
  if (names === undefined) return `${path}[${index}]`;
  return path === "" ? name : `${path}.${name}`;
}

function noteName(frame: Frame, names: Set<string>, literal: string, found: DuplicateField[]): void {
  frame.name = literal.includes("\\") ? String(JSON.parse(literal)) : literal.slice(1, -1);
  frame.expectsName = false;
  if (names.has(frame.name) && found.length < faultsMax) {
    const path = pathWithin(frame);
    found.push({ path, message: `duplicate field "${path}"` });
  }
  names.add(frame.name);
}
