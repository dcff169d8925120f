/** Gives boards the names and networks of Compose services. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { allPortsAnnotation } from "#api/services/all-ports.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import { sameJson } from "#lib/same-json.ts";
import { aliasesAnnotation } from "../contract/annotations.ts";
import { networkGrant, networkRequest, readMembership } from "../contract/networks.ts";
import { readSiblingGroups, siblingNames } from "../contract/siblings.ts";
import { planPodNames } from "./networks/pod-names.ts";

const byNamespace = ({ metadata }: ApiObject): readonly string[] => [metadata.namespace ?? ""];
const byNamespaceIfMember = (service: ApiObject) =>
  readMembership(service.metadata) || readSiblingGroups(service.metadata).length > 0 ? byNamespace(service) : [];

export const composeSlices: SliceExtension = ({ informers, touch }) => {
  const services = informers.for(serviceResource);
  const servicesIn = services.cache.indexBy(byNamespace);
  const membersIn = services.cache.indexBy(byNamespaceIfMember);
  const podsIn = informers.for(podResource).cache.indexBy(byNamespace);
  /** The last result for each pod. It is reused while it is unchanged, because slices cache by identity. */
  const adapted = new WeakMap<Pod, Pod>();
  services.onChange((change) => {
    const { namespace = "" } = change.object.metadata;
    if (membersIn.get(namespace).length > 0 || oldAndNewObjects(change).flatMap(byNamespaceIfMember).length > 0)
      touch(podsIn.get(namespace).flatMap(({ spec }) => spec.nodeName ?? []));
  });
  return {
    serviceAnnotations: () => [
      aliasesAnnotation,
      allPortsAnnotation,
      networkRequest.key,
      networkGrant.key,
      siblingNames.key,
    ],
    adaptPod(pod) {
      const { namespace = "" } = pod.metadata;
      const added = membersIn.get(namespace).length > 0 ? planPodNames(pod, servicesIn.get(namespace)) : undefined;
      if (added === undefined) return pod;
      const annotations = { ...pod.metadata.annotations, ...added };
      const before = adapted.get(pod);
      if (before !== undefined && sameJson(before.metadata.annotations, annotations)) return before;
      const changed = { ...pod, metadata: { ...pod.metadata, annotations } };
      adapted.set(pod, changed);
      return changed;
    },
  };
};
