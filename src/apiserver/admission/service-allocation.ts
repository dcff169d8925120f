/**
 * Allocates addresses and ports for Services. The stored Services are the only record of them: nothing can disagree
 * with them, and a number is free as soon as no Service has it.
 *
 * Two Services cannot get the same number, because the transaction that writes a Service decides it. For every number
 * that the Service did not have before, it also writes a claim key, and compares that this key has not changed since
 * the Services were read. If several voters choose the same free number, one write succeeds and the others choose
 * again. Claim keys are empty and never deleted; numbers share a few of them, so that there are never many.
 */
import { ApiError } from "#api/api-error.ts";
import { isService } from "#api/kinds/kind-guards.ts";
import type { Service } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Numbers } from "#api/rules/service-allocation/held-numbers.ts";
import { withFamilies } from "#api/rules/service-allocation/ip-families.ts";
import { type Allocation, planAllocation } from "#api/rules/service-allocation/plan.ts";
import { type Compare, revision, type StoreKey } from "#store/types.ts";
import { isReadyForRemoval } from "../verbs/deletion.ts";
import { type AdmissionContext, noSideWrites, type ObjectAdmissionRequest, type SideWrites } from "./admission.ts";
import type { ServiceHoldingsAtRevision } from "./service-holdings.ts";

export interface AllocatedToService extends SideWrites {
  /** Adds the allocated addresses and ports to the Service. */
  complete(object: ApiObject): ApiObject;
}

const nothing: AllocatedToService = { ...noSideWrites, complete: (object) => object };

/** The number of write conflicts after which the client is asked to try again. */
const attemptsMax = 5;

/** Allocates a valid Service's addresses and ports. Throws `ApiError`: 422 if not allowed, 500 if none is free. */
export async function allocateToService(
  context: AdmissionContext,
  { object, oldObject, subresource, resource }: ObjectAdmissionRequest,
): Promise<AllocatedToService> {
  if (!isService(object) || subresource !== undefined) return nothing;
  const current = oldObject !== undefined && isService(oldObject) ? oldObject : undefined;
  if (isReadyForRemoval(object)) return nothing;
  const next = withFamilies(object);
  let held = await context.holdings.current();
  for (let attempts = 0; attempts < attemptsMax; attempts += 1) {
    const { service, claimed } = await planOnLatest(context, next, current, held);
    const compares = await buildAllocationCompares(context, claimed, held);
    if (compares !== undefined) {
      const mutations = compares.map(({ key }) => ({ type: "put", key, value: "{}" }) as const);
      const { spec } = service;
      return { compares, mutations, complete: (admitted) => ({ ...admitted, spec }) as ApiObject };
    }
    held = await context.holdings.readFromStore();
  }
  const why = "other Services keep taking the addresses and ports that were chosen for it; try again";
  throw ApiError.conflict(resource, next.metadata.name, why);
}

/** Plans the allocation. A refusal is retried after a read barrier, because this voter may lag behind. */
async function planOnLatest(
  { holdings, fleet, random, serviceCidr }: AdmissionContext,
  next: Service,
  current: Service | undefined,
  held: ServiceHoldingsAtRevision,
): Promise<Allocation> {
  try {
    return planAllocation(next, current, held, random, serviceCidr);
  } catch (thrown) {
    if (!(thrown instanceof ApiError)) throw thrown;
  }
  await fleet.barrier(undefined);
  return planAllocation(next, current, await holdings.readFromStore(), random, serviceCidr);
}

/** Builds the conditions that the chosen addresses and ports are still free; undefined if `held` may be stale. */
async function buildAllocationCompares(
  { fleet }: AdmissionContext,
  claimed: Numbers,
  held: ServiceHoldingsAtRevision,
): Promise<Compare[] | undefined> {
  const compares: Compare[] = [];
  for (const key of claimKeys(claimed)) {
    const modRevision = (await fleet.reader.get(key))?.modRevision ?? revision(0);
    if (modRevision > held.revision) return undefined;
    compares.push({ key, modRevision });
  }
  return compares;
}

/**
 * The number of store keys that guard allocations, for addresses and for ports each. This is few enough to store, and
 * enough that concurrent writers seldom conflict.
 */
const claimKeysMax = 256;

function claimKeys({ addresses, ports }: Numbers): ReadonlySet<StoreKey> {
  const keyOf = (kind: string) => (number: number) => `/bramble/service-claims/${kind}/${number % claimKeysMax}`;
  return new Set([...[...addresses].map(keyOf("address")), ...[...ports].map(keyOf("port"))]);
}
