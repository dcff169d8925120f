/** Keeps a pod with `network_mode: container:` on the board of its host: the pod whose network it uses. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { toOneLine } from "#lib/one-line.ts";
import { isPending } from "#scheduler/scheduler.ts";
import type { SchedulerPlugin } from "#scheduler/scheduler-plugin.ts";
import { networkOfAnnotation } from "../../contract/annotations.ts";
import { isPodOfMember, listMembers } from "./members.ts";

const readHostName = ({ metadata }: Pod) => metadata.annotations?.[networkOfAnnotation];
const byNamespace = ({ metadata }: ApiObject): readonly string[] => [metadata.namespace ?? ""];

export function followNetworkHosts(context: ControllerContext): {
  controller: Controller;
  scheduling: SchedulerPlugin;
} {
  const { client, informers } = context;
  const pods = informers.for(podResource);
  const services = informers.for(serviceResource);
  const guests = pods.cache.indexBy((pod) => (readHostName(pod) === undefined ? [] : ["all"]));

  /** Returns the board of the pod's host; undefined while the host has none. */
  function findHostBoard(pod: Pod): string | undefined {
    const listMembersIn = (namespace = "") => listMembers(services.cache.indexBy(byNamespace).get(namespace));
    const own = listMembersIn(pod.metadata.namespace).find((member) => isPodOfMember(pod, member));
    const { networkOf, containerIn } = own ?? {};
    if (networkOf === undefined || containerIn === undefined) return undefined;
    const host = listMembersIn(containerIn).find(({ containers }) => containers?.includes(networkOf));
    const boards = pods.cache
      .indexBy(byNamespace)
      .get(containerIn)
      .filter(
        (other) => host !== undefined && isPodOfMember(other, host) && !isTerminating(other) && !isPodFinished(other),
      )
      .flatMap(({ spec }) => spec.nodeName ?? []);
    return boards.find((board) => board === pod.spec.nodeName) ?? boards[0];
  }

  /** Deletes a pod whose host has moved to another board, so that its workload creates one there. */
  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    if (pod?.spec.nodeName === undefined || isTerminating(pod) || isPodFinished(pod)) return done;
    const board = findHostBoard(pod);
    const isMovable = controllerOf(pod)?.kind === "ReplicaSet";
    if (isMovable && board !== undefined && board !== pod.spec.nodeName)
      await client.remove(podResource, pod, {}, signal);
    return done;
  }

  const watchHosts = (isConcerned: (pod: Pod) => boolean) => {
    const listKeys = () => guests.get("all").filter(isConcerned).map(objectKey);
    return [watch(pods, ({ object }) => (isPending(object) ? [] : listKeys())), watch(services, listKeys)];
  };
  return {
    controller: defineController(context, {
      name: "network-hosts",
      watches: watchHosts((pod) => !isPending(pod)),
      reconcile,
    }),
    scheduling: {
      watches: watchHosts(isPending),
      whyWaits(pod) {
        const name = readHostName(pod);
        if (name === undefined || findHostBoard(pod) !== undefined) return undefined;
        return `waiting for the container ${toOneLine(name, 63)}, whose network this pod uses: apply its project, and then this one again.`;
      },
      filterFor(pod) {
        const name = readHostName(pod);
        if (name === undefined) return undefined;
        const board = findHostBoard(pod);
        return {
          name: "NetworkOf",
          check: (_, { node }) => node.metadata.name === board,
          explain: () => [`node(s) didn't run the container ${toOneLine(name, 63)}, whose network this pod uses`],
        };
      },
    },
  };
}
