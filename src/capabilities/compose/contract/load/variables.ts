/** Variables: `.env` files, and their interpolation (Compose specification, "Interpolation" and "Env_file format"). */
import { tooDeepMessage } from "#lib/nesting.ts";
import { findTightComment, isPasswordName } from "#lib/typed-password.ts";
import { ComposeError, type Notes, type Place, type Secrecy } from "../notes.ts";
import type { Value } from "../value.ts";
import type { FileReader } from "./read-file.ts";

export interface Variable extends Secrecy {
  readonly text: string;
}

export type Variables = (name: string) => Variable | undefined;

/** Limits the expanded text, because variables that expand to one another could exhaust the memory. */
const textLengthMax = 1_000_000;
const nestingMax = 32;

export function interpolateValues(value: Value, variables: Variables, notes: Notes): void {
  if (typeof value.data === "string") {
    const { at, data: written } = value;
    const { text, ...secrecy } = expandText(written, variables, at, notes);
    value.data = text;
    if (secrecy.isSecret && !at.isSecret) value.at = { ...at, ...secrecy, written };
  }
  const inner = value.isMap ? value.map().values() : value.isList ? value.items() : [];
  for (const item of inner) interpolateValues(item, variables, notes);
}

export function assignVariable(value: Value, { text, isSecret, isEncrypted }: Variable): void {
  value.data = text;
  value.at = { file: value.at.file, line: value.at.line, isSecret, isEncrypted };
}

/** Interpolates a text. The result is secret if the text or one of its variables is. */
function expandText(written: string, variables: Variables, at: Place, notes: Notes): Variable {
  let isSecret = at.isSecret === true;
  const encrypted = new Set<string>();
  const lookUp = (name: string) => {
    const variable = variables(name);
    isSecret ||= variable?.isSecret === true;
    if (variable?.isEncrypted) for (const each of [name, ...(variable.encryptedNames ?? [])]) encrypted.add(each);
    return variable?.text;
  };
  const text = interpolate(written, lookUp, at, notes);
  return {
    text,
    isSecret,
    isEncrypted: at.isEncrypted || encrypted.size > 0,
    encryptedNames: [...encrypted],
  };
}

/** Replaces the messages that would quote a part of a secret value. */
const secretDollarMessage =
  "a $ in this secret value begins no variable that is set: write $$, or put the value in single quotes";

function interpolate(
  text: string,
  variables: (name: string) => string | undefined,
  at: Place,
  notes: Notes,
  depth = 0,
): string {
  const unlessSecret = (message: string) => (at.isSecret ? secretDollarMessage : message);
  if (depth > nestingMax) throw new ComposeError(at, `variables are ${tooDeepMessage(nestingMax)}`);
  const invalidVariableError = (from: number) =>
    new ComposeError(
      at,
      unlessSecret(`${text.slice(from, from + 40)} is not a valid variable: close it with }, or write $$ for a $`),
    );
  const variableOrEmpty = (name: string) => {
    const value = variables(name);
    if (value === undefined)
      notes.add(at, unlessSecret(`the variable ${name} is not set, and counts as empty: set it in .env`));
    return value ?? "";
  };
  const start = /\$(?:\$|([a-z_]\w*)|\{(?:([a-z_]\w*)(\}|:?[-+?]))?)/gi;
  let result = "";
  let done = 0;
  for (let found = start.exec(text); found !== null; found = start.exec(text)) {
    const [whole, bare, braced, operator = ""] = found;
    result += text.slice(done, found.index);
    const name = bare ?? braced;
    if (whole === "$$") result += "$";
    else if (name === undefined) throw invalidVariableError(found.index);
    else if (operator === "" || operator === "}") result += variableOrEmpty(name);
    else {
      const end = findClosingBrace(text, start.lastIndex);
      if (end === undefined) throw invalidVariableError(found.index);
      const argument = text.slice(start.lastIndex, end);
      const expandArgument = () => interpolate(argument, variables, at, notes, depth + 1);
      const value = variables(name);
      const isSet = value !== undefined && !(value === "" && operator.startsWith(":"));
      if (!isSet && operator.endsWith("?"))
        throw new ComposeError(
          at,
          unlessSecret(`the required variable ${name} has no value${argument && ` (${argument})`}: set it in .env`),
        );
      if (operator.endsWith("+")) result += isSet ? expandArgument() : "";
      else result += isSet ? value : expandArgument();
      start.lastIndex = end + 1;
    }
    done = start.lastIndex;
    if (result.length > textLengthMax) throw new ComposeError(at, "a value with its variables is larger than 1 MB");
  }
  return result + text.slice(done);
}

function findClosingBrace(text: string, from: number): number | undefined {
  let depth = 1;
  for (let index = from; index < text.length; index += 1) {
    if (text[index] === "{") depth += 1;
    if (text[index] === "}") depth -= 1;
    if (depth === 0) return index;
  }
  return undefined;
}

const escapes: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", $: "$$", '"': '"', "\\": "\\" };

interface EnvFile {
  readonly path: string;
  readonly from: Place;
  /** Disables interpolation. */
  readonly isRaw?: boolean;
  /** Whether the file has labels. Unlike variables, those are secret only if they are encrypted. */
  readonly hasLabels?: boolean;
}

/** Parses an env file. Values may use earlier lines and `outer`, which wins. */
export function parseEnvFile(
  { path, from, isRaw = false, hasLabels = false }: EnvFile,
  outer: Variables,
  reader: FileReader,
): Map<string, Variable> {
  const values = new Map<string, Variable>();
  const variables: Variables = (name) => outer(name) ?? values.get(name);
  const file = reader.shown(path);
  for (const { line, name, separator, written, quote } of reader.readEnvEntries(path, from, isRaw)) {
    const at: Place = { ...reader.placeIn(file, line), ...(!hasLabels && { isSecret: true }) };
    const expand = (text: string) => expandText(text, variables, at, reader.notes);
    const literal = (text: string) => ({ text, isSecret: at.isSecret, isEncrypted: at.isEncrypted });
    if (separator === "") {
      const value = outer(name);
      if (value !== undefined) values.set(name, value);
    } else if (isRaw) values.set(name, literal(written));
    else if (quote === "'") values.set(name, literal(written.replaceAll("\\'", "'")));
    else if (quote === '"')
      values.set(name, expand(written.replaceAll(/\\(.)/g, (whole, letter: string) => escapes[letter] ?? whole)));
    else {
      const value = written.split(" #", 1).join().trimEnd();
      if (isPasswordName(name) && findTightComment(written.slice(value.length)) !== undefined)
        reader.notes.add(at, `${name} ends before its #: put it in quotes, or put a space after the # of a comment`);
      values.set(name, expand(value));
    }
  }
  return values;
}
