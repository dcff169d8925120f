/** Refuses a Node whose time for the site's alert cannot be read. */
import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { invalid } from "#api/validation/cause.ts";
import { forKind } from "#apiserver/admission/admission.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { alertDelayAnnotation, readAlertDelayMs } from "../../contract/alert-delay.ts";

const isNode = (object: ApiObject): object is ApiObject => object.apiVersion === "v1" && object.kind === "Node";

const checkAlertDelay = forKind(isNode, async (_, { resource, name, oldObject }, node) => {
  const text = node.metadata.annotations?.[alertDelayAnnotation];
  // A wrong value that is stored already must not block other changes of the Node.
  if (readAlertDelayMs(node) !== undefined || text === oldObject?.metadata.annotations?.[alertDelayAnnotation]) return;
  const field = `metadata.annotations[${alertDelayAnnotation}]`;
  throw ApiError.invalid(resource, name, [invalid(field, text, "must be a time such as 90s, 10m, 2h or 7d")]);
});

export const awayApiPlugin: ApiPlugin = { admission: { validate: [checkAlertDelay] } };
