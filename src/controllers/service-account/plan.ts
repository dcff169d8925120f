/**
 * Plans the objects that every namespace has for its pods: a default service account, and the certificate of the API
 * server.
 */
import type { ConfigMap } from "#api/kinds/config-map.ts";
import type { Namespace } from "#api/kinds/namespace.ts";
import type { ServiceAccount } from "#api/kinds/service-account.ts";
import { rootCaName } from "#api/root-ca-name.ts";

export const defaultAccountName = "default";

export interface NamespaceAccess {
  readonly namespace: Namespace | undefined;
  readonly account: ServiceAccount | undefined;
  readonly rootCa: ConfigMap | undefined;
}

export type AccessStep =
  | { readonly type: "createAccount"; readonly account: ServiceAccount }
  | { readonly type: "createRootCa"; readonly rootCa: ConfigMap }
  | { readonly type: "replaceRootCa"; readonly rootCa: ConfigMap };

/** Plans the default ServiceAccount and the CA ConfigMap. Returns no steps for a namespace that is being deleted. */
export function planNamespaceDefaults(
  { namespace, account, rootCa }: NamespaceAccess,
  caPem: string,
): readonly AccessStep[] {
  if (namespace === undefined || namespace.metadata.deletionTimestamp !== undefined) return [];
  const steps: AccessStep[] = [];
  const { name } = namespace.metadata;
  if (account === undefined) {
    const metadata = { name: defaultAccountName, namespace: name };
    steps.push({ type: "createAccount", account: { apiVersion: "v1", kind: "ServiceAccount", metadata } });
  }
  // Voters may store the same certificate with different white space, which must not cause a write when the leader
  // changes.
  const certificate = `${caPem.trim()}\n`;
  const data = { "ca.crt": certificate };
  if (rootCa === undefined) {
    const metadata = { name: rootCaName, namespace: name, annotations: { "kubernetes.io/description": description } };
    steps.push({ type: "createRootCa", rootCa: { apiVersion: "v1", kind: "ConfigMap", metadata, data } });
  } else if (rootCa.data?.["ca.crt"] !== certificate || Object.keys(rootCa.data).length !== 1) {
    steps.push({ type: "replaceRootCa", rootCa: { ...rootCa, data } });
  }
  return steps;
}

const description = "The certificate authority that vouches for the API server; pods find it beside their token.";
