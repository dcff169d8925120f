/** Replaces the variables in one text, with the syntax of Flux. Pure. */
import { UsageError } from "#lib/errors.ts";

/** `$$`, or `${…}` with at most one level of variables inside. */
const referencePattern = /\$\$|\$\{((?:[^{}]|\{[^{}]*\})*)\}/g;
const escapeAdvice = "If it is no variable of the source, begin it with $$";
const charactersMax = 3_000_000;

export class VariableExpander {
  /** Each text that a variable has given, with that variable's name. */
  readonly used = new Map<string, string>();
  readonly #values: ReadonlyMap<string, string>;
  #characters = 0;

  constructor(values: ReadonlyMap<string, string>) {
    this.#values = values;
  }

  /** Throws `UsageError`, which has no value in it. */
  expand(text: string): string {
    return text.replace(referencePattern, (_whole: string, inner: string | undefined) =>
      inner === undefined ? "$" : this.#resolve(inner),
    );
  }

  #resolve(reference: string): string {
    const [, name, operation = ""] = /^([A-Za-z_]\w*)(.*)$/s.exec(reference) ?? [];
    if (name === undefined) throw new UsageError(`a pair of braces after $ has no variable's name. ${escapeAdvice}`);
    const value = this.#values.get(name);
    const fallback = /^(?::?=|:-)(.*)$/s.exec(operation)?.[1];
    if (fallback !== undefined && !value) return this.expand(fallback);
    // Flux takes a missing variable for empty, which would make an empty password.
    if (value === undefined)
      throw new UsageError(
        `the variable ${name} has no value: add it to a Secret of spec.variablesFrom, or write \${${name}:=default}. ${escapeAdvice}`,
      );
    const result = fallback === undefined ? transform(value, operation) : value;
    if (result === undefined)
      throw new UsageError(`what follows the variable ${name} in its braces is not supported. ${escapeAdvice}`);
    this.#characters += result.length;
    if (this.#characters > charactersMax) throw new UsageError("its variables have more than 3 MB in all: split it");
    if (result !== "") this.used.set(result, name);
    return result;
  }
}

/** Applies `:position:length`, `/old/new`, `//old/new`, `^^` or `,,`. Undefined for any other operation. */
function transform(value: string, operation: string): string | undefined {
  if (operation === "") return value;
  if (operation === "^^") return value.toUpperCase();
  if (operation === ",,") return value.toLowerCase();
  const [, position, length] = /^:(\d+)(?::(\d+))?$/.exec(operation) ?? [];
  if (position !== undefined) return value.slice(Number(position)).slice(0, Number(length ?? value.length));
  const [, every, old, replacement = ""] = /^\/(\/?)([^/#%$][^/$]{0,99})\/([^$]{0,100})$/.exec(operation) ?? [];
  if (old === undefined || value.length * replacement.length > charactersMax) return undefined;
  return every === "" ? value.replace(old, replacement) : value.replaceAll(old, replacement);
}
