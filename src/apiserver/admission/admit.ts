/**
 * Admission: additions to objects that need more than the object itself, and refusals that depend on the rest of the
 * fleet.
 */

import { ApiError } from "../../api/api-error.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import {
  type AdmissionContext,
  type AdmissionRequest,
  allWrites,
  noSideWrites,
  type ObjectAdmissionRequest,
  type SideWrites,
} from "./admission.ts";
import { chargeQuotas } from "./resource-quota.ts";
import { allocateToService } from "./service-allocation.ts";

export interface Admitted extends SideWrites {
  /** As it is to be stored, but for what `complete` adds. */
  readonly object: ApiObject;
  /** Adds what the fleet chose for it, after its managers have been recorded: that is none of theirs. */
  complete(object: ApiObject): ApiObject;
}

/** Admitted but for the quotas. */
export interface Uncharged extends Admitted {
  /** The last step: what others refuse must not be charged. Throws `ApiError` where a quota is exceeded. */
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
  const { compares, mutations } = allWrites(admitted, await admitted.charge());
  return { object: admitted.object, complete: admitted.complete, compares, mutations };
}

/** As `admit`, but for the quotas, which the caller charges. */
export async function admitUncharged(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  check: (object: ApiObject) => void | Promise<void>,
): Promise<Uncharged> {
  const withDefaults = (object: ApiObject) =>
    decideSurely(context, request, () => runMutatingSteps(context, withObject(request, object)));
  const submitted = withObject(request, await withDefaults(request.object));
  const changers: string[] = [];
  const onChangedBy = (webhook: string) => void changers.push(webhook);
  const { webhooks } = context;
  const object = webhooks.areNone
    ? submitted.object
    : await webhooks.mutate({ ...submitted, onChangedBy }, withDefaults);
  const mutated = withObject(submitted, object);
  const { completed, complete, writes } = await decideSurely(context, request, async () => {
    try {
      await check(object);
    } catch (thrown) {
      // The client may not know that it is not its own object that is invalid.
      for (const webhook of changers)
        request.warn(`admission webhook "${webhook}" changed the object that was refused`);
      throw thrown;
    }
    const claims = await allocateToService(context, mutated);
    const completed = withObject(mutated, claims.complete(object));
    const writes = allWrites(claims, await runValidatingSteps(context, completed));
    return { completed, complete: claims.complete, writes };
  });
  if (!webhooks.areNone) await webhooks.validate(completed);
  const charge = async () => (await chargeQuotas(context, inStoredVersion(completed))) ?? noSideWrites;
  const { compares, mutations } = writes;
  return { object, complete, compares, mutations, charge: () => decideSurely(context, request, charge) };
}

function withObject(request: ObjectAdmissionRequest, object: ApiObject): ObjectAdmissionRequest {
  return object === request.object ? request : { ...request, object };
}

/**
 * Repeats a refusal of a new object behind a read barrier: it was checked against this voter's state, and a voter that
 * lags must not refuse an object that the fleet would accept. An update is decided again by its caller.
 */
async function decideSurely<T>(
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

/** Most steps concern other kinds and return the object at once, without a promise to wait for. */
async function runMutatingSteps(context: AdmissionContext, request: ObjectAdmissionRequest): Promise<ApiObject> {
  let current = request;
  for (const mutate of context.steps.mutating) {
    const changed = mutate(context, current);
    current = withObject(current, changed instanceof Promise ? await changed : changed);
  }
  return current.object;
}

/** For a deletion, which brings no object: the validating steps, then all webhooks. Throws `ApiError`. */
export async function admitDeletion(context: AdmissionContext, request: AdmissionRequest): Promise<SideWrites> {
  const writes = await runValidatingSteps(context, request);
  await context.webhooks.judge(request);
  return writes;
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
    if (more !== undefined) writes = allWrites(writes, more);
  }
  return writes;
}

/** The steps see every object as it is stored. Otherwise a role in an older version would pass as no role at all. */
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
