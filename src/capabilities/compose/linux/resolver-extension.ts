/** Gives the pods of Compose services a resolver at 127.0.0.11. A board without such pods loads and opens nothing. */
import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import { messageOf } from "#lib/errors.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { SharedContext } from "#platform/board/board-part.ts";
import { findServiceAddresses } from "../board/change-pod-names.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";
import type { DockerResolver } from "./docker-resolver.ts";

export function resolverExtension({ context }: ExtensionHost, { board }: SharedContext): AgentExtension {
  /** The uids of the pods that may ask, by address. */
  const clients = new Map<string, string>();
  let resolver: Promise<DockerResolver> | undefined;

  function findAddresses(podAddress: string, name: string): readonly string[] | undefined {
    const pod = context.slice().pods.get(clients.get(podAddress) ?? "");
    return pod && findServiceAddresses(pod, name, { podAddress, listServices: () => context.services() });
  }

  async function open(): Promise<DockerResolver> {
    try {
      const { DockerResolver, resolverPort } = await import("./docker-resolver.ts");
      const { address } = gatewayOf(context.slice().node(context.node)?.spec.podCIDR ?? "");
      return await DockerResolver.open({
        listener: { address, port: resolverPort },
        nameServer: { address: serviceRangeOf(board.identity.serviceCidr).dnsAddress, port: 53 },
        findAddresses,
      });
    } catch (error) {
      // The next pod tries again.
      resolver = undefined;
      throw error;
    }
  }

  return {
    async networkAttached(pod, network) {
      if (pod.metadata.annotations?.[lifecycleAnnotation.key] === undefined) return;
      clients.set(network.address, network.uid);
      try {
        resolver ??= open();
        await (await resolver).attach(network);
      } catch (error) {
        const message = `127.0.0.11 does not answer in this pod: ${messageOf(error)}. Use the name server of /etc/resolv.conf, or remove the cause and delete the pod`;
        context.events.record(pod, "Warning", "DNSConfigForming", message);
      }
    },
    podGone(uid) {
      for (const [address, client] of clients) if (client === uid) clients.delete(address);
    },
    async stop() {
      (await resolver?.catch(() => undefined))?.close();
    },
  };
}
