/** Feeds changes from informers into the data that all boards get, such as Services and endpoints. */

import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { Informer } from "#client/informer.ts";
import { versionNumber } from "#client/resource-version.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import type { SliceHooks } from "../slice-hooks.ts";
import type { Audience } from "./board-view.ts";
import type { FleetStream } from "./fleet-stream.ts";
import { informPolicyPeers } from "./policy-peers.ts";
import { endpointSliceForBoards, isServedLocally, serviceForBoards, serviceNameLabel } from "./reductions.ts";

/**
 * Calls `onChange` after each change of `stream`. Returns a function that resolves once the stream shows the given
 * revisions of each kind, or later ones.
 */
export function feedFromInformers(
  stream: FleetStream,
  informers: SharedInformers,
  hooks: readonly SliceHooks[],
  onChange: () => void,
): (revisions: Readonly<Record<string, string>>, signal: AbortSignal) => Promise<void> {
  const followed = new Map<string, Pick<Informer<ApiObject>, "whenCaughtUp">>();
  const services = informers.for(serviceResource).cache;
  const slicesOf = informers.for(endpointSliceResource).cache.indexBy((slice) => [serviceKeyOf(slice)]);
  const localServicesIn = services.indexBy(({ metadata, spec }) =>
    spec.internalTrafficPolicy === "Local" ? [metadata.namespace ?? ""] : [],
  );
  const publish = (kind: string, { metadata }: ApiObject, entry: SliceObject | undefined, audience?: Audience) => {
    if (stream.set(`${kind} ${metadata.namespace ?? ""}/${metadata.name}`, entry, audience)) onChange();
  };
  const audienceOf = (slice: EndpointSlice): Audience => {
    const service = services.get(serviceKeyOf(slice));
    // Every board's name server answers for an endpoint with a host name.
    const hasNames = slice.endpoints.some(({ hostname }) => hostname !== undefined);
    return service !== undefined && !hasNames && isServedLocally(service, hooks) ? [] : undefined;
  };
  const reviewSlicesOf = ({ metadata }: ApiObject) => {
    for (const slice of slicesOf.get(`${metadata.namespace}/${metadata.name}`))
      publish(endpointSliceResource.kind, slice, endpointSliceForBoards(slice), audienceOf(slice));
  };
  const follow = <T extends ApiObject>(resource: Resource<T>, react: (object: T, isGone: boolean) => void) => {
    const informer = informers.for(resource);
    followed.set(resource.kind, informer);
    let latest = 0;
    informer.onChange(({ type, object }) => {
      latest = Math.max(latest, versionNumber(object.metadata.resourceVersion));
      stream.setRevision(resource.kind, String(latest));
      react(object, type === "deleted");
    });
  };
  follow(serviceResource, (service, isGone) => {
    publish(serviceResource.kind, service, isGone ? undefined : serviceForBoards(service, hooks));
    if (!isGone) reviewSlicesOf(service);
  });
  follow(endpointSliceResource, (slice, isGone) =>
    publish(endpointSliceResource.kind, slice, isGone ? undefined : endpointSliceForBoards(slice), audienceOf(slice)),
  );
  for (const each of hooks) {
    each.shareKinds?.((resource, reduce) =>
      follow(resource, (object, isGone) => {
        publish(resource.kind, object, isGone ? undefined : reduce(object));
        localServicesIn.get(object.metadata.namespace ?? "").forEach(reviewSlicesOf);
      }),
    );
  }
  const peers = informPolicyPeers(stream, informers, hooks, onChange);
  return async (revisions, signal) => {
    const all = [...followed, ...peers.followed];
    await Promise.all(all.map(([kind, informer]) => informer.whenCaughtUp(revisions[kind], signal)));
    peers.update();
  };
}

function serviceKeyOf({ metadata }: EndpointSlice): string {
  return `${metadata.namespace}/${metadata.labels?.[serviceNameLabel]}`;
}
