/** Finds the single endpoints in which two versions of an EndpointSlice differ. */
import { sameJson } from "#lib/same-json.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import {
  addressOf,
  type EndpointPatch,
  isPatchable,
  type PatchableSlice,
  type PatchedEndpoint,
} from "#protocol/endpoint-patch.ts";

/** With so many ready endpoints, one more makes little difference to a board's clients. */
const manyReadyMin = 8;

export interface ChangedEndpoints {
  readonly addresses: readonly string[];
  /** False if a board that hears of the change later still sends every connection to a ready pod, among many. */
  readonly isUrgent: boolean;
}

/** Returns undefined if the objects are no large EndpointSlices, or differ in more than their endpoints. */
export function compareEndpoints(
  before: SliceObject | undefined,
  after: SliceObject | undefined,
): ChangedEndpoints | undefined {
  if (before === undefined || after === undefined || !isPatchable(before) || !isPatchable(after)) return undefined;
  if (!sameJson(withoutEndpoints(before), withoutEndpoints(after))) return undefined;
  const former = Map.groupBy(before.endpoints, addressOf);
  const present = Map.groupBy(after.endpoints, addressOf);
  const addresses = Array.from(new Set([...former.keys(), ...present.keys()])).filter(
    (address) => !sameJson(former.get(address), present.get(address)),
  );
  const wasInUse = addresses.some((address) => former.get(address)?.some(isReady));
  // A name in the fleet's DNS should answer as soon as its pod is ready.
  const hasName = addresses.some((address) => present.get(address)?.some(({ hostname }) => hostname !== undefined));
  return { addresses, isUrgent: wasInUse || hasName || before.endpoints.filter(isReady).length < manyReadyMin };
}

/** The patch that gives these addresses the endpoints that they have in `slice`. */
export function buildPatch(key: string, slice: PatchableSlice, addresses: ReadonlySet<string>): EndpointPatch {
  const endpoints = slice.endpoints.filter((endpoint) => addresses.has(addressOf(endpoint)));
  return { key, gone: Array.from(addresses.difference(new Set(endpoints.map(addressOf)))), endpoints };
}

function withoutEndpoints(slice: PatchableSlice): object {
  return { ...slice, metadata: { ...slice.metadata, resourceVersion: "" }, endpoints: [] };
}

/** As in Kubernetes, a missing condition means that the endpoint is ready. */
function isReady({ conditions }: PatchedEndpoint): boolean {
  return !(conditions instanceof Object && "ready" in conditions && conditions.ready === false);
}
