/**
 * Admission: additions to objects that need more than the object itself, and refusals that depend on the rest of the
 * fleet.
 */

import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import {
  type AdmissionContext,
  type AdmissionRequest,
  mergeSideWrites,
  noSideWrites,
  type ObjectAdmissionRequest,
  type SideWrites,
  type Submitted,
} from "./admission.ts";
import { chargeQuotas } from "./resource-quota.ts";
import { allocateToService } from "./service-allocation.ts";

export interface Admitted extends SideWrites {
  /** The object to store, without the fields that `complete` adds. */
  readonly object: ApiObject;
  /** Adds the allocated addresses and ports. Call it after recording field managers, so that none owns them. */
  complete(object: ApiObject): ApiObject;
}

/** An object that has passed all of admission except the quotas. */
export interface Uncharged extends Admitted {
  /** Charges the quotas last, so that refused objects are not charged. Throws `ApiError` if a quota is exceeded. */
  charge(): Promise<SideWrites>;
}

/**
 * Runs the steps for a request with an object: mutating steps and webhooks, then `check`, which is the kind's own
 * validation, then allocation of addresses and ports, then validating steps and webhooks, then quotas. Call it again for
 * every attempt. Throws `ApiError`.
 */
export async function admit(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  check: (object: ApiObject) => void | Promise<void>,
): Promise<Admitted> {
  const admitted = await admitUncharged(context, request, check);
  const { compares, mutations } = mergeSideWrites(admitted, await admitted.charge());
  return { object: admitted.object, complete: admitted.complete, compares, mutations };
}

/** Like `admit`, but the caller charges the quotas. */
export async function admitUncharged(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  check: (object: ApiObject) => void | Promise<void>,
): Promise<Uncharged> {
  const withDefaults = (object: ApiObject) =>
    retryRefusalAfterBarrier(context, request, () => runMutatingSteps(context, withObject(request, object)));
  const submitted = withObject(request, await withDefaults(request.object));
  const changers: string[] = [];
  const onChangedBy = (webhook: string) => void changers.push(webhook);
  const { webhooks } = context;
  const object = webhooks.areNone
    ? submitted.object
    : await webhooks.mutate({ ...submitted, onChangedBy }, withDefaults);
  const mutated = withObject(submitted, object);
  const { completed, complete, writes } = await retryRefusalAfterBarrier(context, request, async () => {
    try {
      await check(object);
    } catch (thrown) {
      // Name the webhooks that changed the object, because one of them may have made it invalid.
      for (const webhook of changers)
        request.warn(`admission webhook "${webhook}" changed the object that was refused`);
      throw thrown;
    }
    const claims = await allocateToService(context, mutated);
    const completed = withObject(mutated, claims.complete(object));
    const writes = mergeSideWrites(claims, await runValidatingSteps(context, completed));
    return { completed, complete: claims.complete, writes };
  });
  if (!webhooks.areNone) await webhooks.validate(completed);
  const charge = async () => (await chargeQuotas(context, inStoredVersion(completed))) ?? noSideWrites;
  const { compares, mutations } = writes;
  return { object, complete, compares, mutations, charge: () => retryRefusalAfterBarrier(context, request, charge) };
}

function withObject(request: ObjectAdmissionRequest, object: ApiObject): ObjectAdmissionRequest {
  return object === request.object ? request : { ...request, object };
}

/**
 * Runs `decide`, and if it refuses a new object, runs it again after a read barrier: a lagging voter must not refuse an
 * object that the fleet would accept. Updates are retried by the caller instead.
 */
async function retryRefusalAfterBarrier<T>(
  { fleet }: AdmissionContext,
  { oldObject }: ObjectAdmissionRequest,
  decide: () => Promise<T>,
): Promise<T> {
  try {
    return await decide();
  } catch (error) {
    if (!(error instanceof ApiError && error.reason === "Forbidden") || oldObject !== undefined) throw error;
    await fleet.barrier(undefined);
    return decide();
  }
}

/** Runs the mutating steps in order. Awaits only real promises, because most steps return synchronously. */
async function runMutatingSteps(context: AdmissionContext, request: ObjectAdmissionRequest): Promise<ApiObject> {
  let current = request;
  for (const mutate of context.steps.mutating) {
    const changed = mutate(context, current);
    current = withObject(current, changed instanceof Promise ? await changed : changed);
  }
  return current.object;
}

/** Runs the validating steps, then all webhooks, for a deletion. Throws `ApiError`. */
export async function admitDeletion(context: AdmissionContext, request: AdmissionRequest): Promise<SideWrites> {
  const writes = await runValidatingSteps(context, request);
  await context.webhooks.callAllWebhooks(request);
  return writes;
}

/**
 * Runs the validating steps, policies and webhooks as a dry run, as if the request had submitted `object`. This is for a
 * request that brings another form of its object into effect. Throws `ApiError`.
 */
export async function validateInstead(context: AdmissionContext, request: Submitted, object: ApiObject): Promise<void> {
  const supposed = { ...request, object, dryRun: true };
  await runValidatingSteps(context, supposed);
  if (!context.webhooks.areNone) await context.webhooks.validate(supposed);
}

async function runValidatingSteps(
  context: AdmissionContext,
  request: AdmissionRequest & { readonly object?: ApiObject },
): Promise<SideWrites> {
  const judged = inStoredVersion(request);
  let writes = noSideWrites;
  for (const validate of context.steps.validating) {
    const judging = validate(context, judged);
    const more = judging instanceof Promise ? await judging : judging;
    if (more !== undefined) writes = mergeSideWrites(writes, more);
  }
  return writes;
}

/** Converts the request's objects to their stored API version, so that steps also recognize older versions. */
function inStoredVersion<R extends AdmissionRequest & { readonly object?: ApiObject }>(request: R): R {
  const { object, oldObject } = request;
  const { conversion } = request.resource;
  if (conversion === undefined) return request;
  return {
    ...request,
    ...(object !== undefined && { object: conversion.toStored(object) }),
    ...(oldObject !== undefined && { oldObject: conversion.toStored(oldObject) }),
  };
}
