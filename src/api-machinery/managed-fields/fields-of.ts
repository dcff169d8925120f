import { splitValue } from "./divide.ts";
import { type FieldNode, type FieldSet, fieldNode } from "./field-set.ts";
import type { FieldType } from "./field-type.ts";

/**
 * The fields that an apply of `value` owns: its leaves, and the elements of maps and lists. An object that is a field
 * of its kind is not owned itself, only its content.
 */
export function fieldsOf(value: unknown, type: FieldType): FieldSet {
  const set = new Map<string, FieldNode>();
  for (const [element, part] of splitValue(value, type) ?? []) {
    const below = fieldsOf(part.value, part.type);
    const isEmpty = below.size === 0;
    const node = fieldNode(isEmpty || !part.isNamed, below);
    if (node !== undefined) set.set(element, node);
  }
  return set;
}
