/**
 * Adds the bridges of its namespace to the `/etc/hosts` of a pod on the host network. Such a pod usually asks the board's
 * resolvers, which have no names of Services.
 */
import type { AgentContext } from "#agent/agent-context.ts";
import type { AgentExtension } from "#agent/extension.ts";
import { writeHostsFile } from "#agent/pod/pod-steps.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { messageOf } from "#lib/errors.ts";
import { bridgeOrderKind, bridgeOrderSchema } from "../contract/bridge-order.ts";

export function hostNetworkNames(context: AgentContext): AgentExtension {
  /** The aliases last written for each pod, by uid. Only a change rewrites the file, because containers may edit it. */
  const written = new Map<string, string>();

  function listAliases({ metadata, spec }: Pod) {
    if (spec.hostNetwork !== true || spec.dnsPolicy === "ClusterFirstWithHostNet") return [];
    const orders = context.slice().list(bridgeOrderSchema, bridgeOrderKind);
    return orders.flatMap(({ metadata: { namespace, name }, clusterIP }) =>
      namespace === metadata.namespace && clusterIP !== undefined ? { ip: clusterIP, hostnames: [name] } : [],
    );
  }

  return {
    changeNames(pod) {
      const added = listAliases(pod);
      const hostAliases = [...(pod.spec.hostAliases ?? []), ...added];
      return added.length === 0 ? undefined : { ...pod, spec: { ...pod.spec, hostAliases } };
    },
    fingerprint: (pod) => listAliases(pod).map(({ ip }) => ip),
    // A bridge that is created again has another address.
    async podObserved(pod, { uid, sandboxes }) {
      const aliases = JSON.stringify(listAliases(pod));
      if (sandboxes.length === 0 || aliases === (written.get(uid) ?? "[]")) return;
      try {
        await writeHostsFile(pod, context);
        written.set(uid, aliases);
      } catch (error) {
        context.events.record(pod, "Warning", "DNSConfigForming", `cannot update /etc/hosts: ${messageOf(error)}`);
      }
    },
    podGone: (uid) => void written.delete(uid),
  };
}
