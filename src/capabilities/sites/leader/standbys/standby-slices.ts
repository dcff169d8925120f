/** Sends each order to the boards of its site, and the pod with all that it refers to only to its standby. */
import { namespaceResource } from "#api/kinds/namespace.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { namespaceForBoard } from "#boards/slice/reductions.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import { contentVersion } from "#lib/content-version.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { type Standby, standbyResource } from "../../contract/standby.ts";
import type { StandbyOrder } from "../../contract/standby-order.ts";
import { standbyReportAnnotation } from "../../contract/standby-report.ts";
import { HeldPods } from "./held-pods.ts";

const bySiteBoard = ({ spec }: Standby): readonly string[] => [...spec.deciders, ...spec.followers];

export const standbySlices: SliceExtension = ({ informers, touch }) => {
  const orders = informers.for(standbyResource);
  const namespaces = informers.for(namespaceResource);
  const ordersByBoard = orders.cache.indexBy(bySiteBoard);
  const held = new HeldPods(informers);
  orders.onChange((change) => touch(oldAndNewObjects(change).flatMap(bySiteBoard)));
  informers.for(podResource).onChange(({ key }) => {
    const order = orders.cache.get(key);
    if (order !== undefined) touch(bySiteBoard(order));
  });
  namespaces.onChange(({ key }) => {
    for (const order of orders.cache.values()) if (order.metadata.namespace === key) touch(bySiteBoard(order));
  });
  return {
    reportedAnnotations: [standbyReportAnnotation],
    // A slice without its order would stop a pod that has been taken over.
    currentKinds: [standbyResource],
    podsHeldReady: (board) => held.listOn(board),
    boardsHoldingPodsOf: (board) =>
      ordersByBoard.get(board).flatMap(({ spec }) => (spec.holder === board ? (spec.standby ?? []) : [])),
    objectsFor: (board) =>
      ordersByBoard.get(board).flatMap((order) => {
        const pod = held.findPod(order);
        const namespace = namespaces.cache.get(order.metadata.namespace ?? "");
        if (pod === undefined) return [];
        return [orderForBoards(order, pod), ...(namespace === undefined ? [] : [namespaceForBoard(namespace)])];
      }),
  };
};

function orderForBoards({ apiVersion, kind, metadata, spec }: Standby, pod: Pod): SliceObject {
  const { name, namespace } = metadata;
  const { hostname, subdomain, hostNetwork, containers, initContainers = [] } = pod.spec;
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === "Always");
  const ports = [...containers, ...sidecars].flatMap((container) => container.ports ?? []);
  const content: Omit<StandbyOrder, "metadata"> = {
    spec,
    pod: { labels: pod.metadata.labels, hostname, subdomain, hostNetwork, ports, podIP: pod.status.podIP },
  };
  return { apiVersion, kind, metadata: { name, namespace, resourceVersion: contentVersion(content) }, ...content };
}
