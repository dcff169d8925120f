/** Which topics a change of an object concerns. */
import type { ApiObject } from "../api/meta/object-meta.ts";
import { controllerOf } from "../api/meta/owner.ts";
import { podOwner } from "../api/rules/pod-owner.ts";
import { writtenPathsOf } from "../capabilities/backups/contract/host-paths.ts";
import type { Change, Informer } from "../client/informer.ts";
import type { TelemetryTopic } from "../protocol/telemetry/topics.ts";
import { scaledResource, workloadResources } from "./applications.ts";
import { type FleetTopics, place } from "./fleet-topics.ts";

/** Calls `touch` after each change. The topics are made only if they are read. */
export function followObjects(topics: FleetTopics, touch: (touched: Iterable<TelemetryTopic>) => void): void {
  const { informers, applications } = topics;
  const follow = <T>(informer: Informer<T>, topicsOf: (object: T) => Iterable<TelemetryTopic>) =>
    informer.onChange((change) => touch(versionsOf(change).values().flatMap(topicsOf)));
  const workloadsBeside = ({ metadata }: ApiObject) =>
    Iterator.from(applications.places())
      .filter(({ namespace }) => namespace === metadata.namespace)
      .map((workload) => ({ about: "workload", ...workload }) as const);

  follow(informers.pods, function* (pod) {
    yield* [{ about: "pod", ...place(pod.metadata) }, { about: "fleet" }] as const;
    const owner = podOwner(pod);
    if (owner !== undefined) yield { about: "workload", ...place(pod.metadata), ...owner };
  });
  follow(informers.claims, ({ metadata }) => [{ about: "claim", ...place(metadata) }]);
  follow(informers.backups, function* ({ status: { claims = [], hostPaths = [] } }) {
    for (const claim of claims) yield { about: "claim", ...place(claim) };
    if (hostPaths.length === 0) return;
    // The volume of a claim may be such a path.
    for (const { metadata } of informers.claims.cache.values()) yield { about: "claim", ...place(metadata) };
    for (const pod of informers.pods.cache.values())
      if (writtenPathsOf(pod).length > 0) yield { about: "pod", ...place(pod.metadata) };
  });
  follow(informers.storageClasses, function* () {
    for (const { metadata } of informers.claims.cache.values()) yield { about: "claim", ...place(metadata) };
  });
  follow(informers.volumes, ({ spec: { claimRef } }) =>
    claimRef?.name === undefined ? [] : [{ about: "claim", ...place({ ...claimRef, name: claimRef.name }) }],
  );
  follow(informers.autoscalers, ({ metadata, spec: { scaleTargetRef: target } }) => {
    const resource = scaledResource(target.kind);
    return resource === undefined
      ? []
      : [{ about: "workload", resource, ...place({ ...metadata, name: target.name }) }];
  });
  follow(informers.rolloutStates, (state) => {
    const { kind = "", name = "" } = controllerOf(state) ?? {};
    return [{ about: "workload", resource: `${kind.toLowerCase()}s`, ...place({ ...state.metadata, name }) }];
  });
  follow(informers.services, workloadsBeside);
  follow(informers.ingresses, workloadsBeside);
  for (const resource of workloadResources)
    follow<ApiObject>(informers[resource], ({ metadata }) => [{ about: "workload", resource, ...place(metadata) }]);
  follow(informers.upgrades, () => [{ about: "fleet" }]);
  // They concern only `attention`, which every touch renews.
  follow(informers.devices, () => []);
  follow(informers.sources, () => []);
  follow(informers.reboots, () => []);
  follow(informers.receivers, () => []);
  follow(informers.exports, () => []);
}

/** An object may have concerned other topics before the change. */
function versionsOf<T>(change: Change<T>): readonly T[] {
  return change.type === "updated" ? [change.old, change.object] : [change.object];
}
