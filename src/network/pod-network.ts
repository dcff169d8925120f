import type { HostPort } from "#api/kinds/host-ports.ts";
import type { Netns, PodLinks } from "./ports.ts";
import { planPodLink, podLinkName, podLinkPrefix, renderBridgePort } from "./render/pod-link.ts";

export interface AttachedPod {
  readonly uid: string;
  /** Without a namespace, the pod reaches no fixed addresses of Services. */
  readonly namespace?: string | undefined;
  readonly netns: Netns;
  /** The pod's address, such as `10.42.1.7`. */
  readonly address: string;
  readonly hostPorts: readonly HostPort[];
}

/** The pod network for the agent, and a method to remove it. */
export interface PodNetwork {
  /**
   * Gives the sandbox's network namespace an `eth0` with `address`, and forwards host ports to it.
   * Idempotent. Resolves with the host ports that are reserved for the board.
   */
  attach(pod: AttachedPod): Promise<readonly number[]>;
  /** Keeps the host ports and fixed addresses of a pod that an earlier process attached, until it is attached again. */
  adopt(pod: AttachedPod): void;
  /** False if the pod's link is gone, down or off the bridge. */
  isAttached(podUid: string): boolean;
  /** Removes the pod's link, host ports and other packet rules. Idempotent. */
  detach(podUid: string): Promise<void>;
  detachAll(): Promise<void>;
}

/**
 * Connects sandboxes to the board's bridge with two processes for each pod. `ownCidr` returns the board's prefix. While
 * that is undefined `attach` throws, and the agent tries again. `setRules` updates the rules of Services for a pod, and
 * returns the host ports that are reserved for the board.
 */
export function createPodNetwork(
  links: PodLinks,
  ownCidr: (pod: AttachedPod) => Promise<string | undefined>,
  setRules: (podUid: string, pod: AttachedPod | undefined) => readonly number[],
): PodNetwork {
  return {
    async attach(pod) {
      const { uid, netns, address } = pod;
      const podCidr = await ownCidr(pod);
      if (podCidr === undefined) throw new Error("the board has no range of pod addresses yet");
      const hostLink = podLinkName(uid);
      const state = await links.state(hostLink, netns);
      const { outside, inside } = planPodLink({ hostLink, netns, address, podCidr }, state);
      if (outside.length > 0) await links.batch(outside);
      else if (!links.isOnBridge(hostLink)) await links.batch(renderBridgePort(hostLink));
      if (inside.length > 0) await links.batchInside(netns, inside);
      return setRules(uid, pod);
    },

    adopt: (pod) => void setRules(pod.uid, pod),

    isAttached: (podUid) => links.isOnBridge(podLinkName(podUid)),

    async detach(podUid) {
      setRules(podUid, undefined);
      await deleteLinks(links, await links.linksNamed(podLinkName(podUid)));
    },

    async detachAll() {
      await deleteLinks(links, await links.linksNamed(podLinkPrefix));
    },
  };
}

async function deleteLinks(links: PodLinks, names: readonly string[]): Promise<void> {
  for (const name of names) {
    try {
      await links.batch([`link del ${name}`]);
    } catch (error) {
      // Ignores the error if the link is gone: it was deleted together with its sandbox.
      if ((await links.linksNamed(name)).length > 0) throw error;
    }
  }
}
