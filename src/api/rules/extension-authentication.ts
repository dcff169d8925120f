/**
 * The ConfigMap that extension servers use to authenticate the API server. They trust the user named in the request
 * headers if the client certificate has the listed CA and name.
 */
import type { ConfigMap } from "../kinds/config-map.ts";

/** The common name in the client certificate that the API server presents to extension servers. */
export const frontProxyName = "front-proxy-client";

/** Builds the ConfigMap. `caPem` is the fleet's CA, which signs the certificates of clients and of the API server. */
export function extensionAuthenticationConfigMap(caPem: string): ConfigMap {
  const certificate = `${caPem.trim()}\n`;
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "extension-apiserver-authentication", namespace: "kube-system" },
    data: {
      "client-ca-file": certificate,
      "requestheader-allowed-names": JSON.stringify([frontProxyName]),
      "requestheader-client-ca-file": certificate,
      "requestheader-extra-headers-prefix": JSON.stringify(["X-Remote-Extra-"]),
      "requestheader-group-headers": JSON.stringify(["X-Remote-Group"]),
      "requestheader-uid-headers": JSON.stringify(["X-Remote-Uid"]),
      "requestheader-username-headers": JSON.stringify(["X-Remote-User"]),
    },
  };
}
