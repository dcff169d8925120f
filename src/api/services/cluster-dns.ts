/** The name of the cluster DNS Service. */

export const clusterDnsName = "kube-dns";
export const clusterDnsNamespace = "kube-system";
/** The suffix of all DNS names in the fleet. */
export const clusterDomain = "cluster.local";
/** The ConfigMap with further host names and stub domains for all pods. */
export const fleetNamesMap = { namespace: "kube-system", name: "fleet-names" } as const;
