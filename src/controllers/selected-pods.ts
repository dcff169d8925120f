/** Finds the pods that a Service selects, and the Services that select a pod. Both use indexes by label. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { selectsPod } from "#api/services/service-endpoint.ts";
import { oldAndNewObjects, type Watch, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";

export interface SelectedPods {
  /** The pods that the Service selects. */
  podsOf(service: Service): readonly Pod[];
  /** Watches that wake a Service when it changes, or when a pod that it selects or selected changes. */
  readonly watches: readonly Watch[];
}

/** Indexes the pods that Services select. `gatherMs` is the delay between a change and the reconcile. */
export function followSelectedPods(informers: SharedInformers, gatherMs = 0): SelectedPods {
  const services = informers.for(serviceResource);
  const pods = informers.for(podResource);
  const podsByLabel = pods.cache.indexBy(labelIndexKeys);
  const servicesByLabel = services.cache.indexBy(indexByFirstLabel);
  const keysOfServices = (pod: Pod) =>
    labelIndexKeys(pod)
      .flatMap((label) => servicesByLabel.get(label))
      .filter(({ spec }) => selectsPod(spec, pod))
      .map(objectKey);
  const podsOf = (service: Service) =>
    indexByFirstLabel(service)
      .flatMap((label) => podsByLabel.get(label))
      .filter((pod) => selectsPod(service.spec, pod));
  const watches = [
    watch(services, ({ key }) => [key], gatherMs),
    watch(pods, (change) => oldAndNewObjects(change).flatMap(keysOfServices), gatherMs),
  ];
  return { podsOf, watches };
}

function labelIndexKeys({ metadata: { namespace = "", labels = {} } }: ApiObject): readonly string[] {
  return Object.entries(labels).map(([key, value]) => `${namespace}/${key}=${value}`);
}

/** Indexes a Service by the first label of its selector. That is enough, because every selected pod has that label. */
function indexByFirstLabel({ metadata: { namespace = "" }, spec: { selector = {} } }: Service): readonly string[] {
  return Object.entries(selector)
    .slice(0, 1)
    .map(([key, value]) => `${namespace}/${key}=${value}`);
}
