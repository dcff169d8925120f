/** JSON patches (RFC 6902), with Kubernetes' additions and a limit on their cost. All operations happen, or none. */
import { applyPatch, Pointer } from "rfc6902";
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
 * `RequestEntityTooLarge` beyond the size limits: each `copy` operation can double a document. With
 * `skipsIfTestFails`, a failed test returns the document as it is.
 */
export function applyJsonPatch(document: JsonObject, patch: unknown, { skipsIfTestFails = false } = {}): unknown {
  if (!Array.isArray(patch)) throw ApiError.badRequest("not a JSON patch: it must be a list of operations");
  if (patch.length > operationsMax) throw ApiError.tooManyOperations(operationsMax, patch.length);
  refuseDeepNesting(patch);
  // Copy the document once, so that operations can change it in place. Copying for each operation would cost the number
  // of operations times the size of the document.
  const root: Root = { value: copyJson(document), cost: new PatchCost() };
  // Parse each operation just before applying it, so that a patch that fails early costs little.
  for (const [index, operation] of patch.entries()) {
    const parsed = parseOperation(operation, index);
    if (parsed.op !== "test") applyOperation(root, parsed);
    else if (!passesTest(root, parsed.path, parsed.value)) {
      if (skipsIfTestFails) return document;
      throw patchError(parsed.path, "the test failed");
    }
  }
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

/** Holds the document, so that the library can replace all of it like any field. */
interface Root {
  value: unknown;
  /** The total cost of the operations so far. */
  readonly cost: PatchCost;
}

function applyOperation(root: Root, operation: Exclude<Operation, { op: "test" }>): void {
  const { op, path } = operation;
  if (op === "remove") change(root, op, path);
  else if (op === "add" || op === "replace") change(root, op, path, copyJson(operation.value));
  else if (op === "copy") change(root, "add", path, copyJson(valueAt(root, operation.from), root.cost));
  else {
    if (path.startsWith(`${operation.from}/`)) throw patchError(path, "an element cannot be moved into itself");
    const moved = valueAt(root, operation.from);
    change(root, "remove", operation.from);
    change(root, "add", path, moved);
  }
}

/** A test for null also passes if the field is absent, as in Kubernetes. */
function passesTest(root: Root, path: string, expected: unknown): boolean {
  const { parent, value } = parsePointer(root, path).evaluate(root);
  return (expected === null && value === undefined && isPlainObject(parent)) || sameJson(valueAt(root, path), expected);
}

function valueAt(root: Root, path: string): unknown {
  const { parent, value } = parsePointer(root, path).evaluate(root);
  if (value === undefined) throw missingError(path, parent);
  return value;
}

function change(root: Root, op: "add" | "remove" | "replace", path: string, value?: unknown): void {
  if (op === "remove" && path === "") throw patchError(path, "the whole document cannot be removed");
  const pointer = parsePointer(root, path, op === "add");
  const parent: unknown = pointer.parent().get(root);
  // Charge by the array's length, because an insertion or removal shifts all later elements.
  if (Array.isArray(parent)) root.cost.spend(parent.length / movedElementsAtOnce);
  // The library only makes the place. Its copy of a value would take a field `constructor` for the value's type.
  const [failure] = applyPatch(root, [{ op, path: pointer.toString(), value: null }]);
  if (failure) throw missingError(path, parent);
  if (op !== "remove") pointer.set(root, value);
}

/** Returns the pointer into `root`, with plain indexes. Negative ones count from the end, as in Kubernetes. */
function parsePointer(root: Root, path: string, isInsertion = false): Pointer {
  if (!/^(\/|$)/.test(path)) throw ApiError.badRequest(`"${path}" is not a JSON pointer: it must start with "/"`);
  const [, ...tokens] = Pointer.fromJSON(`/value${path}`).tokens;
  const pointer = new Pointer();
  let value: unknown = root;
  for (const [at, token] of tokens.entries()) {
    let key = token;
    if (Array.isArray(value) && token === "-") key = `${value.length}`;
    else if (Array.isArray(value) && /^-[1-9]\d*$/.test(token))
      key = `${value.length + Number(token) + (isInsertion && at === tokens.length - 1 ? 1 : 0)}`;
    pointer.push(key);
    value = new Pointer(["", key]).get(value);
    if (value === undefined && at < tokens.length - 1) throw missingError(path);
  }
  return pointer;
}

function missingError(path: string, parent?: unknown): ApiError {
  return patchError(path, Array.isArray(parent) ? "there is no such element" : "there is nothing");
}

function patchError(pointer: string, why: string): ApiError {
  return ApiError.unprocessable("the JSON patch cannot be applied", {
    reason: "FieldValueInvalid",
    field: pointer,
    message: why,
  });
}
