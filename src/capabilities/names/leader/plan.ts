/** Plans the Service `kube-dns`. Each board's name server answers its own pods at this Service's address. */
import type { Service } from "#api/kinds/service.ts";
import { clusterDnsName as name, clusterDnsNamespace as namespace } from "#api/services/cluster-dns.ts";

export type ClusterDnsPlan =
  | { readonly kind: "nothing" }
  | { readonly kind: "create"; readonly service: Service }
  /** Another Service has the address, and keeps it. */
  | { readonly kind: "complain"; readonly holder: Service };

/** Decides whether to create the Service `kube-dns` at the name server's `address`. */
export function planClusterDns(services: Iterable<Service>, address: string): ClusterDnsPlan {
  let holder: Service | undefined;
  for (const service of services) {
    const { metadata, spec } = service;
    if (metadata.name === name && metadata.namespace === namespace) return { kind: "nothing" };
    if (spec.clusterIP === address) holder = service;
  }
  return holder === undefined ? { kind: "create", service: clusterDnsService(address) } : { kind: "complain", holder };
}

/** The Service has no selector and no endpoints: each board routes its ports to its own name server. */
const clusterDnsService = (address: string): Service => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: {
    name,
    namespace,
    labels: { "k8s-app": "kube-dns", "kubernetes.io/cluster-service": "true", "kubernetes.io/name": "KubeDNS" },
  },
  spec: {
    type: "ClusterIP",
    clusterIP: address,
    clusterIPs: [address],
    ipFamilies: ["IPv4"],
    ipFamilyPolicy: "SingleStack",
    internalTrafficPolicy: "Cluster",
    sessionAffinity: "None",
    ports: [
      { name: "dns", port: 53, protocol: "UDP", targetPort: 53 },
      { name: "dns-tcp", port: 53, protocol: "TCP", targetPort: 53 },
    ],
  },
  status: { loadBalancer: {} },
});
