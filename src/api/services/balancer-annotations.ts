/** The annotations of LoadBalancer Services that Bramble obeys: its own, and those of MetalLB, kube-vip and Cilium. */

export const kubeVipAnnotation = "kube-vip.io/loadbalancerIPs";

/** Annotations that request a specific address, like `spec.loadBalancerIP`. */
export const requestAnnotations: readonly string[] = [
  "bramble.io/load-balancer-ip",
  "metallb.io/loadBalancerIPs",
  "metallb.universe.tf/loadBalancerIPs",
  kubeVipAnnotation,
  "lbipam.cilium.io/ips",
  "io.cilium/lb-ipam-ips",
];

/** On LoadBalancer Services: those with the same value and different ports share one address of the LAN. */
export const shareAddressAnnotation = "bramble.io/share-address";

/** Annotations that let Services share one address, if they have the same value and different ports. */
export const sharingAnnotations: readonly string[] = [
  shareAddressAnnotation,
  "metallb.io/allow-shared-ip",
  "metallb.universe.tf/allow-shared-ip",
  "lbipam.cilium.io/sharing-key",
  "io.cilium/lb-ipam-sharing-key",
];
