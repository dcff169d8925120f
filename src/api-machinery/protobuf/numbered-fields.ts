/** Reads the table of Kubernetes' field numbers. */
import { fieldNumbers } from "./field-numbers.ts";

export interface NumberedField {
  /** The name in JSON. For an inlined message, the last part of its definition's name. */
  readonly name: string;
  readonly number: number;
  /** The definition name of an inlined message, whose fields appear directly in the outer JSON object. */
  readonly inlined: string | undefined;
  readonly isOmittedAtZero: boolean;
}

/** Returns the Protocol Buffers fields of an OpenAPI definition, or none if the definition is unknown. */
export function numberedFields(definition: string): readonly NumberedField[] {
  const numbers = Object.hasOwn(fieldNumbers, definition) ? (fieldNumbers[definition] ?? "") : "";
  return Array.from(numbers.matchAll(/(\+?)([^ =]+)=(\d+)(\??)/gu), ([, plus, name = "", number, zero]) => ({
    name,
    number: Number(number),
    inlined: plus === "+" ? definition.replace(/\w+$/u, name) : undefined,
    isOmittedAtZero: zero === "?",
  }));
}

/** Lists the fields that Kubernetes omits from JSON when they are `false`, `0` or `""` (Go's `omitempty`). */
export function omitEmptyFields(definition: string): readonly string[] {
  return numberedFields(definition).flatMap(({ name, inlined, isOmittedAtZero }) => {
    if (inlined !== undefined) return omitEmptyFields(inlined);
    return isOmittedAtZero ? [name] : [];
  });
}
