/**
 * Reads Swarm's templates, such as `{{.Node.Hostname}}`. Other programs have the same braces, so only an action that
 * names `.Service`, `.Node` or `.Task` counts, and Swarm's way to write braces as text: ``{{`{{.Name}}`}}``.
 */
import { ownValue } from "#lib/own-value.ts";
import { type PodField, referToPodField } from "../pod-fields.ts";

/** Plain text, or a field of the pod. */
export type Part = string | { readonly field: PodField };

/** What a template stands for. Without a `part`, it stays as it is. */
export interface Meaning {
  readonly part?: Part;
  /** How that differs from Swarm, with the remedy. */
  readonly problem?: string;
}

export interface TemplateValues {
  /** By path, such as `.Node.Hostname`. */
  readonly fields: Readonly<Record<string, Meaning>>;
  readLabel(key: string): Meaning;
}

export interface Expansion {
  /** Texts and fields alternate, and no text is empty. */
  readonly parts: readonly Part[];
  readonly problems: readonly string[];
}

/** The bounds keep the search linear in a text full of braces. */
const actionPattern = /\{\{((?:"[^"]{0,500}"|`[^`]{0,5000}`|[^"`{}]){1,200})\}\}/g;

const unknownAction: Meaning = {
  problem:
    "a template stays text, because it is more than one of Swarm's fields, or none of them: write a single field, such as {{.Node.Hostname}}",
};

/** Returns undefined if the text has none of Swarm's templates. */
export function expandTemplates(text: string, values: TemplateValues): Expansion | undefined {
  const parts: Part[] = [];
  const problems = new Set<string>();
  let rest = 0;
  let trimsNext = false;
  const addText = (end: number, trimsEnd: boolean) => {
    const between = trimsNext ? text.slice(rest, end).trimStart() : text.slice(rest, end);
    addPart(parts, trimsEnd ? between.trimEnd() : between);
  };
  for (const { 0: written, 1: inner = "", index } of text.matchAll(actionPattern)) {
    const { part, problem } = readAction(inner.replace(/^-\s|\s-$/g, "").trim(), values) ?? {};
    if (problem !== undefined) problems.add(problem);
    if (part === undefined) continue;
    addText(index, /^-\s/.test(inner));
    addPart(parts, part);
    rest = index + written.length;
    trimsNext = /\s-$/.test(inner);
  }
  if (rest === 0 && problems.size === 0) return undefined;
  addText(text.length, false);
  return { parts, problems: [...problems] };
}

function addPart(parts: Part[], part: Part): void {
  const last = parts.at(-1);
  if (typeof part === "string" && typeof last === "string") parts[parts.length - 1] = last + part;
  else if (part !== "") parts.push(part);
}

/** Returns undefined for another program's action. */
function readAction(action: string, { fields, readLabel }: TemplateValues): Meaning | undefined {
  const quoted = readString(action);
  if (quoted !== undefined) return /\{\{|\}\}/.test(quoted) ? { part: quoted } : undefined;
  const [, indexed = "", named] = /^(?:index\s+\.Service\.Labels\s+(.+)|\.Service\.Labels\.(\w+))$/.exec(action) ?? [];
  const label = named ?? readString(indexed);
  if (label !== undefined) return readLabel(label);
  return (
    ownValue(fields, action) ?? (/(^|[\s($])\.(Service|Node|Task)\.[A-Z]/.test(action) ? unknownAction : undefined)
  );
}

function readString(literal: string): string | undefined {
  return /^("[^"\\]*"|`[^`]*`)$/.test(literal) ? literal.slice(1, -1) : undefined;
}

export function listFields(parts: readonly Part[]): PodField[] {
  return parts.flatMap((part) => (typeof part === "string" ? [] : part.field));
}

/** Writes the parts for a field in which the board expands `$(NAME)`. Each `$` is escaped, because one may precede a field. */
export function toReferences(parts: readonly Part[]): string {
  return parts
    .map((part) => (typeof part === "string" ? part.replaceAll("$", "$$$$") : referToPodField(part.field)))
    .join("");
}
