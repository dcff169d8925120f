/**
 * PUT of `EphemeralContainers`, which only kubectl 1.20 sends. That version sends only its new container, which is
 * added to the present ones.
 */
import { isPod } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { mergeEphemeralContainers } from "./merge.ts";
import { parseSubmitted } from "./submitted-object.ts";
import { replaceObject, updateObject } from "./update-object.ts";
import type { ObjectRequest, ServerContext } from "./verb-context.ts";

/** Handles a PUT to a pod's `ephemeralcontainers`, also in the old form of kubectl 1.20. Throws `ApiError`. */
export function putEphemeralContainers(context: ServerContext, request: ObjectRequest): Promise<ApiObject> {
  const { body } = request;
  if (!isPlainObject(body) || body["kind"] !== "EphemeralContainers") {
    return replaceObject(context, request, mergeEphemeralContainers);
  }
  const { ephemeralContainers: sent } = body;
  const submit = (current: ApiObject) => {
    if (!isPod(current) || !Array.isArray(sent)) return current;
    const known = current.spec.ephemeralContainers ?? [];
    const isNew = (container: unknown) =>
      !known.some(({ name }) => isPlainObject(container) && container["name"] === name);
    const ephemeralContainers = [...known, ...sent.filter(isNew)];
    return parseSubmitted(request, { ...current, spec: { ...current.spec, ephemeralContainers } });
  };
  return updateObject(context, request, submit, mergeEphemeralContainers);
}
