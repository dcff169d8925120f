/** JSON patches (RFC 6902): a list of operations on paths, of which all happen or none. */
import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { sameJson } from "#lib/same-json.ts";
import { type JsonObject, refuseDeepNesting } from "./json-value.ts";
import { copyJson, PatchCost } from "./patch-cost.ts";

const operationsMax = 10_000;

/** Moving this many array elements costs as much as copying one value. */
const movedElementsAtOnce = 50;

/** Go's clients leave out an empty map, which Kubernetes then reads as null; the specification requires a value. */
const value = z.unknown().default(null);

const operationSchema = z.discriminatedUnion("op", [
  z.object({ op: z.literal("add"), path: z.string(), value }),
  z.object({ op: z.literal("remove"), path: z.string() }),
  z.object({ op: z.literal("replace"), path: z.string(), value }),
  z.object({ op: z.literal("move"), path: z.string(), from: z.string() }),
  z.object({ op: z.literal("copy"), path: z.string(), from: z.string() }),
  z.object({ op: z.literal("test"), path: z.string(), value }),
]);
type Operation = z.infer<typeof operationSchema>;

/**
 * Applies the operations in order and returns the patched document; the arguments are not changed. Throws `ApiError`:
 * `BadRequest` for a malformed patch, `Invalid` for an unknown operation, a missing path or a failed test, and
 * `RequestEntityTooLarge` beyond the size limits: each `copy` operation can double a document.
 */
export function applyJsonPatch(document: JsonObject, patch: unknown): unknown {
  if (!Array.isArray(patch)) throw ApiError.badRequest("not a JSON patch: it must be a list of operations");
  if (patch.length > operationsMax) throw ApiError.tooManyOperations(operationsMax, patch.length);
  refuseDeepNesting(patch);
  // Copy the document once, so that operations can change it in place. Copying for each operation would cost the number
  // of operations times the size of the document.
  const root: Root = { value: copyJson(document), cost: new PatchCost() };
  // Parse each operation just before applying it, so that a patch that fails early costs little.
  for (const [index, operation] of patch.entries()) applyOperation(root, parseOperation(operation, index));
  return root.value;
}

function parseOperation(operation: unknown, index: number): Operation {
  const parsed = operationSchema.safeParse(operation);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  if (isPlainObject(operation) && issue?.path[0] === "op")
    throw patchError(`operation ${index}`, "op must be add, remove, replace, move, copy or test");
  const place = [index, ...(issue?.path ?? [])].join(".");
  throw ApiError.badRequest(`not a JSON patch: operation ${place}: ${issue?.message ?? ""}`);
}

interface Root {
  value: unknown;
  /** The total cost of the operations so far. */
  readonly cost: PatchCost;
}

function applyOperation(root: Root, operation: Operation): void {
  const { path } = operation;
  switch (operation.op) {
    case "add":
      changeAt(root, path, { type: "add", value: copyJson(operation.value) });
      break;
    case "remove":
      changeAt(root, path, { type: "remove" });
      break;
    case "replace":
      changeAt(root, path, { type: "replace", value: copyJson(operation.value) });
      break;
    case "copy":
      changeAt(root, path, { type: "add", value: copyJson(valueAt(root.value, operation.from), root.cost) });
      break;
    case "move": {
      if (path.startsWith(`${operation.from}/`)) throw patchError(path, "an element cannot be moved into itself");
      const value = valueAt(root.value, operation.from);
      changeAt(root, operation.from, { type: "remove" });
      changeAt(root, path, { type: "add", value });
      break;
    }
    case "test":
      if (operation.value === null && lacksField(root.value, path)) break;
      if (!sameJson(valueAt(root.value, path), operation.value)) throw patchError(path, failedTest);
  }
}

/** Whether the field at `pointer` is absent. Clients check this with a `test` operation for null. */
function lacksField(document: unknown, pointer: string): boolean {
  const parts = pointerParts(pointer);
  const parent = valueAtParts(document, parts.slice(0, -1), pointer);
  return parts.length > 0 && isPlainObject(parent) && !Object.hasOwn(parent, parts.at(-1) ?? "");
}

const failedTest = "the test failed";

/** Whether a patch was not applied because of one of its own tests. */
export function isFailedTest(thrown: unknown): boolean {
  return (
    thrown instanceof ApiError && thrown.details?.causes?.some(({ message }) => message?.includes(failedTest)) === true
  );
}

type Change = { readonly type: "add" | "replace"; readonly value: unknown } | { readonly type: "remove" };

/** The parts of a JSON pointer (RFC 6901). */
function pointerParts(pointer: string): string[] {
  if (pointer === "") return [];
  if (!pointer.startsWith("/")) throw ApiError.badRequest(`"${pointer}" is not a JSON pointer: it must start with "/"`);
  return pointer
    .slice(1)
    .split("/")
    .map((part) => part.replaceAll("~1", "/").replaceAll("~0", "~"));
}

function valueAt(document: unknown, pointer: string): unknown {
  return valueAtParts(document, pointerParts(pointer), pointer);
}

function valueAtParts(document: unknown, parts: readonly string[], pointer: string): unknown {
  let value = document;
  for (const part of parts) {
    if (Array.isArray(value)) value = value[parseIndex(value.length, part, pointer)];
    else if (isPlainObject(value) && Object.hasOwn(value, part)) value = value[part];
    else throw patchError(pointer, "there is nothing");
  }
  return value;
}

function changeAt(root: Root, pointer: string, change: Change): void {
  const parts = pointerParts(pointer);
  const last = parts.pop();
  if (last === undefined) {
    if (change.type === "remove") throw patchError(pointer, "the whole document cannot be removed");
    root.value = change.value;
    return;
  }
  const container = valueAtParts(root.value, parts, pointer);
  if (Array.isArray(container)) {
    // Charge by the array's length, because an insertion or removal shifts all later elements.
    root.cost.spend(container.length / movedElementsAtOnce);
    changeElement(container, last, change, pointer);
  } else if (isPlainObject(container)) changeField(container, last, change, pointer);
  else throw patchError(pointer, "there is nothing");
}

function changeElement(elements: unknown[], part: string, change: Change, pointer: string): void {
  if (change.type === "add") elements.splice(insertionIndex(elements, part, pointer), 0, change.value);
  else
    elements.splice(
      parseIndex(elements.length, part, pointer),
      1,
      ...(change.type === "replace" ? [change.value] : []),
    );
}

function changeField(fields: Record<string, unknown>, name: string, change: Change, pointer: string): void {
  if (!Object.hasOwn(fields, name) && change.type !== "add") throw patchError(pointer, "there is nothing");
  if (change.type === "remove") Reflect.deleteProperty(fields, name);
  // Use `defineProperty`, so that `__proto__` is set like any other field.
  else
    Object.defineProperty(fields, name, { value: change.value, enumerable: true, configurable: true, writable: true });
}

function insertionIndex(elements: readonly unknown[], part: string, pointer: string): number {
  if (part === "-") return elements.length;
  return parseIndex(elements.length + 1, part, pointer);
}

/** Parses an array index. Negative indexes count from the end, as in Kubernetes; RFC 6901 has none. */
function parseIndex(count: number, part: string, pointer: string): number {
  const given = /^(?:0|-?[1-9]\d{0,8})$/.test(part) ? Number(part) : count;
  const index = given < 0 ? count + given : given;
  if (index < 0 || index >= count) throw patchError(pointer, "there is no such element");
  return index;
}

function patchError(pointer: string, why: string): ApiError {
  return ApiError.unprocessable("the JSON patch cannot be applied", {
    reason: "FieldValueInvalid",
    field: pointer,
    message: why,
  });
}
