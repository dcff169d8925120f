/** LimitRanges: default requests and limits of containers, and bounds for single objects. */
import { ApiError } from "#api/api-error.ts";
import { isClaim, isLimitRange, isPod } from "#api/kinds/kind-guards.ts";
import { type LimitRange, limitRangeResource } from "#api/kinds/limit-range.ts";
import { claimLimitViolations, podLimitViolations } from "#api/rules/quota/limit-bounds.ts";
import { withLimitDefaults } from "#api/rules/quota/limit-defaults.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { readCollection } from "../storage/object-store.ts";
import {
  type AdmissionContext,
  type AdmissionRequest,
  forNewPods,
  type MutatingStep,
  type ValidatingStep,
} from "./admission.ts";

export const limitDefaults: MutatingStep = forNewPods(async ({ fleet }, { namespace }, pod) =>
  withLimitDefaults(pod, await readLimitRanges(fleet, namespace)),
);

/** Enforces LimitRanges on claims, and on pods when they are created or resized. */
export const enforceLimitRanges: ValidatingStep = (context, request) => {
  const { operation, subresource, object } = request;
  const isResize = subresource === "resize";
  if (object === undefined || object.metadata.deletionTimestamp !== undefined) return undefined;
  if (subresource !== undefined && !isResize) return undefined;
  if (isClaim(object)) return requireBounds(context, request, (items) => claimLimitViolations(object, items));
  if (!isPod(object) || (operation !== "CREATE" && !isResize)) return undefined;
  return requireBounds(context, request, (items) => podLimitViolations(object, items));
};

/** Throws `ApiError` (403) if the object violates a LimitRange of its namespace. */
async function requireBounds(
  { fleet }: AdmissionContext,
  { namespace, resource, name }: AdmissionRequest,
  violationsOf: (items: LimitRange["spec"]["limits"]) => readonly string[],
): Promise<undefined> {
  const violations = violationsOf((await readLimitRanges(fleet, namespace)).flatMap(({ spec }) => spec.limits));
  if (violations.length === 0) return undefined;
  throw ApiError.forbidden(resource, name, violations.length > 1 ? `[${violations.join(", ")}]` : violations.join(""));
}

async function readLimitRanges(fleet: ObjectStore, namespace: string | undefined): Promise<LimitRange[]> {
  const found = await readCollection(fleet, limitRangeResource, namespace);
  return found.map(({ object }) => object).filter(isLimitRange);
}
