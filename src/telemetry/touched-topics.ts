/** Finds the topics that a change of an object affects. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { takenPortsAnnotation } from "#api/services/taken-ports.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";
import { scaledResource, workloadResources } from "./applications.ts";
import type { Follow } from "./extension.ts";
import type { FleetTopics } from "./fleet-topics.ts";
import { claimTopic, namespacedName, podTopic } from "./topics/topic-of.ts";

type Touch = (touched: Iterable<TelemetryTopic>) => void;
type TopicsOf<T> = (object: T) => Iterable<TelemetryTopic>;

/** Passes the topics of each changed object to `touch`. They are computed only if `touch` iterates them. */
function touchOnChange<T>(informer: Informer<T>, topicsOf: TopicsOf<T>, touch: Touch): void {
  informer.onChange((change) => touch(oldAndNewObjects(change).values().flatMap(topicsOf)));
}

/** Creates the function with which extensions watch their own kinds. */
export function createFollow(informers: SharedInformers, touch: Touch): Follow {
  return (resource, topicsOf = () => []) => {
    const informer = informers.for(resource);
    touchOnChange(informer, topicsOf, touch);
    return informer.cache;
  };
}

/** Calls `touch` after each change of one of Kubernetes' own kinds. */
export function followObjects({ informers, applications }: FleetTopics, touch: Touch): void {
  const follow = <T>(informer: Informer<T>, topicsOf: TopicsOf<T>) => touchOnChange(informer, topicsOf, touch);
  const allWorkloads = () =>
    Iterator.from(applications.workloadRefs()).map((workload) => ({ about: "workload", ...workload }) as const);
  const workloadsBeside = ({ metadata }: ApiObject) =>
    allWorkloads().filter(({ namespace }) => namespace === metadata.namespace);

  follow(informers.pods, function* (pod) {
    yield* [podTopic(pod.metadata), { about: "fleet" }] as const;
    const owner = podOwner(pod);
    if (owner !== undefined) yield { about: "workload", ...namespacedName(pod.metadata), ...owner };
  });
  follow(informers.replicaSets, (set) => {
    const name = controllerOf(set)?.name;
    return name === undefined
      ? []
      : [{ about: "workload", resource: "deployments", ...namespacedName({ ...set.metadata, name }) }];
  });
  follow(informers.claims, function* (claim) {
    yield* [claimTopic(claim.metadata), { about: "fleet" }] as const;
    yield* workloadsBeside(claim);
  });
  follow(informers.storageClasses, function* () {
    for (const { metadata } of informers.claims.cache.values()) yield claimTopic(metadata);
  });
  follow(informers.volumes, ({ spec: { claimRef } }) =>
    claimRef?.name === undefined ? [] : [claimTopic({ ...claimRef, name: claimRef.name })],
  );
  follow(informers.autoscalers, ({ metadata, spec: { scaleTargetRef: target } }) => {
    const resource = scaledResource(target.kind);
    return resource === undefined
      ? []
      : [{ about: "workload", resource, ...namespacedName({ ...metadata, name: target.name }) }];
  });
  follow(informers.services, workloadsBeside);
  follow(informers.ingresses, workloadsBeside);
  // A host port that its board leaves to another program is no address.
  informers.nodes.onChange((change) => {
    const reports = oldAndNewObjects(change).map(({ metadata }) => metadata.annotations?.[takenPortsAnnotation]);
    if (new Set(reports).size > 1) touch(allWorkloads());
  });
  for (const resource of workloadResources)
    follow<ApiObject>(informers[resource], ({ metadata }) => [
      { about: "workload", resource, ...namespacedName(metadata) },
    ]);
}
