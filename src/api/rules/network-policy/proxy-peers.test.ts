import { expect, it } from "vitest";
import { makePolicy } from "#test/support/client/objects.ts";
import type { NetworkPolicyPeer } from "../../kinds/networking/network-policy.ts";
import { collectAllPeers } from "./policy-peers.ts";
import { groupsOfProxies } from "./proxy-peers.ts";

const named = (name: string) => ({ matchLabels: { "kubernetes.io/metadata.name": name } });
const app = (value: string) => ({ matchLabels: { "app.kubernetes.io/name": value } });
const oneOf = (...values: string[]) => ({
  matchExpressions: [{ key: "kubernetes.io/metadata.name", operator: "In" as const, values }],
});

it.each<[string, NetworkPolicyPeer, boolean]>([
  ["their own namespace", { namespaceSelector: named("bramble-ingress") }, true],
  ["that of most manifests", { namespaceSelector: named("ingress-nginx") }, true],
  ["one of several namespaces", { namespaceSelector: oneOf("monitoring", "ingress-nginx") }, true],
  ["the controller in it", { namespaceSelector: named("ingress-nginx"), podSelector: app("ingress-nginx") }, true],
  ["the Traefik of k3s", { namespaceSelector: named("kube-system"), podSelector: app("traefik") }, true],
  ["all of kube-system", { namespaceSelector: named("kube-system") }, false],
  ["other pods in it", { namespaceSelector: named("ingress-nginx"), podSelector: app("web") }, false],
  ["another namespace", { namespaceSelector: named("monitoring") }, false],
  ["all namespaces", { namespaceSelector: {} }, false],
  [
    "all but one namespace",
    { namespaceSelector: { matchExpressions: [{ key: "team", operator: "NotIn", values: ["a"] }] } },
    false,
  ],
  ["pods of its own namespace", { podSelector: {} }, false],
])("a policy that allows %s", (_, peer, areMeant) => {
  expect(groupsOfProxies(collectAllPeers([makePolicy("p", { ingress: [{ from: [peer] }] })]))).toHaveLength(
    areMeant ? 1 : 0,
  );
});
