/** Runs the containers of a pod with `network_mode: container:` in the network of another pod, its host. */

import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { stoppedByOrder } from "#api/kinds/pod-disruption.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { networkOfAnnotation } from "../contract/annotations.ts";
import type { Sandboxes } from "./guest-containers.ts";

const isGuest = ({ metadata }: Pod): boolean => metadata.annotations?.[networkOfAnnotation] !== undefined;
const load = () => import("./guest-containers.ts");

export function networkExtension({ board, context, wake }: ExtensionHost): AgentExtension {
  const sandboxes: Sandboxes = { running: new Map(), ready: new Set() };
  const guests = new Set<string>();
  const wakeGuests = () => {
    for (const uid of guests) wake(uid);
  };
  board.desired.services.subscribe(wakeGuests);
  return {
    judge(pod, observed) {
      if (!isGuest(pod)) return undefined;
      guests.add(observed.uid);
      return load().then(({ judgeGuest }) => judgeGuest(pod, observed, sandboxes, context));
    },
    async changeMounts(start) {
      return isGuest(start.pod) ? (await load()).mountHostFiles(start, sandboxes) : undefined;
    },
    async prepareContainer(start) {
      return isGuest(start.pod) ? (await load()).joinHostNetwork(start, sandboxes) : undefined;
    },
    async podObserved(_, { uid, sandboxes: own }) {
      const id = own.find(({ state }) => state === "running")?.id;
      if (id === sandboxes.running.get(uid)) return;
      sandboxes.ready.delete(uid);
      if (id === undefined) sandboxes.running.delete(uid);
      else sandboxes.running.set(uid, id);
      wakeGuests();
    },
    sliceChanged: wakeGuests,
    podSeen({ metadata: { uid = "" } }, status) {
      // A stopped pod stays Ready, also between the order to start and its first run.
      const isStopped = status?.containerStatuses?.some(
        ({ state }) => (state.terminated ?? state.waiting)?.reason === stoppedByOrder,
      );
      const isReady = status !== undefined && isPodReady({ status }) && !isStopped;
      if (isReady === sandboxes.ready.has(uid)) return;
      if (isReady) sandboxes.ready.add(uid);
      else sandboxes.ready.delete(uid);
      wakeGuests();
    },
    podGone(uid) {
      guests.delete(uid);
      sandboxes.running.delete(uid);
      sandboxes.ready.delete(uid);
    },
  };
}
