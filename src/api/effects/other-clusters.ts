/** Settings for k3s, MetalLB, kube-vip and CoreDNS that have no effect here, and their replacements. */
import { ownValue } from "#lib/own-value.ts";
import { isConfigMap, isService } from "../kinds/kind-guards.ts";
import type { ApiObject } from "../meta/object-meta.ts";
import { voterRolesAnnotation, voterRolesNamespace, voterRoleWarnings } from "../rules/voter-roles.ts";
import { requestAnnotations, sharingAnnotations } from "../services/balancer-annotations.ts";
import { fleetNamesMap } from "../services/cluster-dns.ts";

const range =
  "the fleet has one range of addresses, under the key addresses of the ConfigMap kube-system/load-balancer";
const names = `boards run no CoreDNS: put host names under the key hosts, and stub domains under the key forward, of the ConfigMap ${fleetNamesMap.namespace}/${fleetNamesMap.name}`;

const configMaps: Readonly<Record<string, string>> = {
  "kube-system/coredns": names,
  "kube-system/coredns-custom": names,
  "kube-system/kube-dns": names,
  "kube-system/kubevip": range,
  "metallb-system/config": range,
  "kube-system/local-path-config":
    "to keep volumes elsewhere, create a StorageClass with the provisioner bramble.io/local and the parameter path",
};

const ofBalancers = /^(metallb\.(io|universe\.tf)|kube-vip\.io|svccontroller\.k3s\.cattle\.io)\//;

export function otherClusterWarnings(object: ApiObject): readonly string[] {
  const { namespace, name, annotations = {}, labels = {} } = object.metadata;
  const instead = isConfigMap(object) ? ownValue(configMaps, `${namespace}/${name}`) : undefined;
  if (instead !== undefined) return [`Bramble does not read this ConfigMap: ${instead}`];
  if (object.kind === "Namespace" && name === voterRolesNamespace) return voterRoleWarnings(object.metadata);
  if (!isService(object)) return [];
  const vain = Object.keys({ ...annotations, ...labels })
    .filter((key) => ofBalancers.test(key) && !requestAnnotations.includes(key) && !sharingAnnotations.includes(key))
    .map((key) => `${key} has no effect: ${range}; ask for one of them with ${requestAnnotations[0]}`);
  const { loadBalancerClass = "" } = object.spec;
  if (!/metallb|kube-vip/i.test(loadBalancerClass)) return vain;
  return [
    ...vain,
    `spec.loadBalancerClass: the Service waits for ${loadBalancerClass}; without this field, Bramble gives it an address`,
  ];
}

const giveToVoters = (role: string) =>
  `select node-role.kubernetes.io/voter, or give the voters this role: bramble annotate --overwrite namespace ${voterRolesNamespace} ${voterRolesAnnotation}=${role}`;
const byHand = "label the boards that you mean: bramble label board BOARD KEY=VALUE";

/** Node labels that other Kubernetes distributions set and Bramble does not, each with advice for the user. */
export const missingNodeLabels: Readonly<Record<string, string>> = {
  "node-role.kubernetes.io/control-plane": giveToVoters("control-plane"),
  "node-role.kubernetes.io/master": giveToVoters("control-plane,master"),
  "node-role.kubernetes.io/etcd": giveToVoters("control-plane,etcd"),
  "node-role.kubernetes.io/worker": `every board runs pods, so leave it out, or ${byHand}`,
  "node.kubernetes.io/instance-type": `leave it out, or ${byHand}`,
  "beta.kubernetes.io/instance-type": `leave it out, or ${byHand}`,
  "k3s.io/hostname": "write kubernetes.io/hostname",
};
