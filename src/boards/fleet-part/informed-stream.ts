/** Feeds changes from informers into the data that all boards get, such as Services and endpoints. */

import { endpointSliceResource } from "../../api/kinds/discovery/endpoint-slice.ts";
import { serviceResource } from "../../api/kinds/service.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import type { Informer } from "../../client/informer.ts";
import { versionNumber } from "../../client/resource-version.ts";
import type { SharedInformers } from "../../client/shared-informers.ts";
import type { ShareKind, SliceHooks } from "../slice-hooks.ts";
import type { FleetStream } from "./fleet-stream.ts";
import { informPolicyPeers } from "./policy-peers.ts";
import { endpointSliceForBoards, serviceForBoards } from "./reductions.ts";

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
  const share: ShareKind = (resource, reduce) => {
    const informer = informers.for(resource);
    followed.set(resource.kind, informer);
    let latest = 0;
    informer.onChange(({ type, object }) => {
      const { name, namespace = "", resourceVersion } = object.metadata;
      latest = Math.max(latest, versionNumber(resourceVersion));
      stream.setRevision(resource.kind, String(latest));
      const next = type === "deleted" ? undefined : reduce(object);
      if (stream.set(`${resource.kind} ${namespace}/${name}`, next)) onChange();
    });
  };
  share(serviceResource, (service) => serviceForBoards(service, hooks));
  share(endpointSliceResource, endpointSliceForBoards);
  for (const each of hooks) each.shareKinds?.(share);
  const peers = informPolicyPeers(stream, informers, (node) => hooks.some((each) => each.hasProxy?.(node)), onChange);
  return async (revisions, signal) => {
    const all = [...followed, ...peers.followed];
    await Promise.all(all.map(([kind, informer]) => informer.whenCaughtUp(revisions[kind], signal)));
    peers.update();
  };
}
