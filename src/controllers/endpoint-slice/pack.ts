/** Distributes endpoints over EndpointSlices so that a change touches few slices: each endpoint stays in its slice. */
import type { Endpoint } from "#api/kinds/discovery/endpoint.ts";
import type { EndpointSlice } from "#api/kinds/discovery/endpoint-slice.ts";
import { sameJson } from "#lib/same-json.ts";

export type SliceContent = Pick<EndpointSlice, "addressType" | "ports" | "endpoints">;

export interface PackedSlice extends SliceContent {
  /** The existing slice to update; undefined if a new slice is needed. */
  readonly slice: EndpointSlice | undefined;
}

/**
 * Distributes the endpoints over EndpointSlices; each of `groups` has the same ports. Reuses empty slices before it
 * creates new ones. The caller must delete existing slices that are not in the result.
 */
export function packSlices(
  groups: readonly SliceContent[],
  current: readonly EndpointSlice[],
  endpointsMax: number,
): readonly PackedSlice[] {
  const packed = groups.flatMap((group) => packGroup(group, current.filter(matchesTypeAndPorts(group)), endpointsMax));
  const used = new Set(packed.map(({ slice }) => slice));
  const spare = current.filter((slice) => !used.has(slice));
  return packed.map((content) => {
    if (content.slice !== undefined) return content;
    const index = spare.findIndex(({ addressType }) => addressType === content.addressType);
    return index < 0 ? content : { ...content, slice: spare.splice(index, 1)[0] };
  });
}

function matchesTypeAndPorts({ addressType, ports }: SliceContent): (slice: EndpointSlice) => boolean {
  return (slice) => slice.addressType === addressType && sameJson(slice.ports, ports);
}

interface Place {
  readonly slice: EndpointSlice | undefined;
  readonly endpoints: Endpoint[];
}

function packGroup(group: SliceContent, slices: readonly EndpointSlice[], endpointsMax: number): PackedSlice[] {
  const left = new Map(group.endpoints.map((endpoint) => [endpointKey(endpoint), endpoint]));
  const places = slices.map((slice): Place => {
    const endpoints = slice.endpoints.flatMap((old) => {
      const wanted = left.get(endpointKey(old));
      left.delete(endpointKey(old));
      return wanted ?? [];
    });
    return { slice, endpoints };
  });
  const filled = places.filter(({ endpoints }) => endpoints.length > 0);
  distributeEndpoints(filled, Array.from(left.values()), endpointsMax);
  return filled.map((place) => ({ ...group, ...place }));
}

/** Adds endpoints first to slices that change anyway, then to one slice with enough space, then to new slices. */
function distributeEndpoints(places: Place[], endpoints: Endpoint[], endpointsMax: number): void {
  const isWritten = ({ slice, endpoints }: Place) => !sameJson(slice?.endpoints, endpoints);
  for (const place of places.filter(isWritten))
    place.endpoints.push(...endpoints.splice(0, endpointsMax - place.endpoints.length));
  if (endpoints.length === 0) return;
  const roomy = places.find((place) => place.endpoints.length + endpoints.length <= endpointsMax);
  if (roomy !== undefined) roomy.endpoints.push(...endpoints.splice(0));
  while (endpoints.length > 0) places.push({ slice: undefined, endpoints: endpoints.splice(0, endpointsMax) });
}

function endpointKey({ addresses, targetRef }: Endpoint): string {
  return `${targetRef?.uid ?? ""} ${addresses.join()}`;
}
