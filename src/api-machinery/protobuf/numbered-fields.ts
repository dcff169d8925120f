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

/** Returns an empty list for a definition that is not in the table. */
export function numberedFields(definition: string): readonly NumberedField[] {
  const numbers = Object.hasOwn(fieldNumbers, definition) ? (fieldNumbers[definition] ?? "") : "";
  return Array.from(numbers.matchAll(/(\+?)([^ =]+)=(\d+)(\??)/gu), ([, plus, name = "", number, zero]) => ({
    name,
    number: Number(number),
    inlined: plus === "+" ? definition.replace(/\w+$/u, name) : undefined,
    isOmittedAtZero: zero === "?",
  }));
}

/** The fields that Kubernetes' types hold by value and leave out of JSON where they are `false`, `0` or `""`. */
export function omittedAtZero(definition: string): readonly string[] {
  return numberedFields(definition).flatMap(({ name, inlined, isOmittedAtZero }) => {
    if (inlined !== undefined) return omittedAtZero(inlined);
    return isOmittedAtZero ? [name] : [];
  });
}
