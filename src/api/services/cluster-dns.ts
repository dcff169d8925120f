/** The name of the cluster DNS Service. */

export const clusterDnsName = "kube-dns";
export const clusterDnsNamespace = "kube-system";
/** The suffix of all DNS names in the fleet. */
export const clusterDomain = "cluster.local";
/** The ConfigMap with further host names and stub domains for all pods. */
export const fleetNamesMap = { namespace: "kube-system", name: "fleet-names" } as const;

/** On a pod, added by a voter: comma-separated domains that replace the namespace's domain in its search list. */
export const searchDomainsAnnotation = "bramble.io/search-domains";
/** On a pod, added by a voter: comma-separated names for the pod's own address in its `/etc/hosts`. */
export const ownNamesAnnotation = "bramble.io/own-names";
