/** The Service under which every pod finds the fleet's names. */

export const clusterDnsName = "kube-dns";
export const clusterDnsNamespace = "kube-system";
/** Every name of the fleet ends in it. */
export const clusterDomain = "cluster.local";
/** The ConfigMap with further host names and stub domains for all pods. */
export const fleetNamesMap = { namespace: "kube-system", name: "fleet-names" } as const;
