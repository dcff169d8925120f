/** Turns the files of a source into objects. This can take seconds, so the leader runs it in another process. */
import { type ObjectInFile, placeObject } from "#api/rules/manifests/placed-object.ts";
import { UsageError } from "#lib/errors.ts";
import { SourceError } from "../leader/ports.ts";
import { limits, tooLargeError } from "./manifest-tree.ts";
import { readItems } from "./read-items.ts";
import type { ParseRequest, SourceItem } from "./source-content.ts";

/** Yields a source's objects. Throws `SourceError` when a size limit is exceeded, to bound the leader's work. */
export async function* parseSource(request: ParseRequest): AsyncGenerator<SourceItem> {
  let objects = 0;
  let bytes = 0;
  try {
    for await (const item of readItems(request)) {
      if ("found" in item) {
        if (++objects > limits.objects) throw tooLargeError(`there are more than ${limits.objects} objects`);
        bytes += checkObjectSize(item.found);
        if (bytes > limits.allObjectsBytes) throw tooLargeError("the objects are larger than 16 MB");
      }
      yield item;
    }
  } catch (thrown) {
    throw thrown instanceof UsageError ? new SourceError("InvalidManifest", thrown.message) : thrown;
  }
}

/** Returns the length of an object's keys and texts. Throws `SourceError` if the object is too large. */
function checkObjectSize(found: ObjectInFile): number {
  const pending: unknown[] = [found.object];
  let bytes = 0;
  for (const value of pending) {
    if (typeof value === "string") bytes += value.length;
    if (typeof value !== "object" || value === null) continue;
    for (const [key, member] of Object.entries(value)) {
      bytes += key.length;
      if (member !== undefined) pending.push(member);
    }
  }
  if (pending.length <= limits.objectValues && bytes <= limits.objectBytes) return bytes;
  const { object, name, placeOf } = placeObject(found);
  const excess = bytes > limits.objectBytes ? "is larger than 3 MB" : `has more than ${limits.objectValues} values`;
  throw new SourceError("TooLarge", `${placeOf()}: ${object.kind} ${name} ${excess}: split it`);
}
