/**
 * A change of single endpoints of an EndpointSlice in the fleet part. The board computes the slice's new version from
 * its content, so the digest shows if a patch was damaged or met another slice than the voter meant.
 */
import { z } from "zod";
import { contentVersion } from "#lib/content-version.ts";
import type { SliceObject } from "./board-link.ts";

/** A slice with fewer endpoints is always sent whole, and boards keep no copy of it to patch. */
const patchedEndpointsMin = 4;

const endpointSchema = z.looseObject({ addresses: z.array(z.string()) });
export type PatchedEndpoint = z.infer<typeof endpointSchema>;

export const endpointPatchSchema = z.object({
  /** The slice's `sliceKey`. */
  key: z.string(),
  /** The addresses that have no endpoint any more. */
  gone: z.array(z.string()),
  /** They replace all endpoints with the same address. Pods in the board's own network share one. */
  endpoints: z.array(endpointSchema),
});
export type EndpointPatch = z.infer<typeof endpointPatchSchema>;

export type PatchableSlice = SliceObject & { readonly endpoints: readonly PatchedEndpoint[] };

export function isPatchable(object: SliceObject): object is PatchableSlice {
  const { kind, endpoints } = object;
  return kind === "EndpointSlice" && Array.isArray(endpoints) && endpoints.length >= patchedEndpointsMin;
}

export function addressOf({ addresses }: Pick<PatchedEndpoint, "addresses">): string {
  return addresses[0] ?? "";
}

/** The order of a slice's endpoints, on which its version depends. Those with the same address keep theirs. */
export function sortEndpoints<T extends Pick<PatchedEndpoint, "addresses">>(endpoints: readonly T[]): readonly T[] {
  return endpoints.toSorted((a, b) => Number(addressOf(a) > addressOf(b)) - Number(addressOf(a) < addressOf(b)));
}

export function applyPatch(slice: PatchableSlice, patch: EndpointPatch): SliceObject {
  const replaced = new Set([...patch.gone, ...patch.endpoints.map(addressOf)]);
  const kept = slice.endpoints.filter((endpoint) => !replaced.has(addressOf(endpoint)));
  const { apiVersion, kind, metadata, ...before } = slice;
  const { name: _, namespace: __, resourceVersion: ___, ...versioned } = metadata;
  const content = { ...before, endpoints: sortEndpoints([...kept, ...patch.endpoints]) };
  const resourceVersion = contentVersion([versioned, content]);
  return { apiVersion, kind, metadata: { ...metadata, resourceVersion }, ...content };
}
