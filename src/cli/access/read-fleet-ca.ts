import { configMapResource } from "#api/kinds/config-map.ts";
import { rootCaName } from "#api/root-ca-name.ts";
import type { ApiClient } from "#client/api-client.ts";

/** Reads the certificate of the fleet's CA, as PEM. Throws `ApiError`. */
export async function readFleetCa(client: ApiClient): Promise<string> {
  const { data } = await client.get(configMapResource, { namespace: "kube-system", name: rootCaName });
  // Take only the first certificate, the current CA. An earlier CA may follow, and its key may have been stolen.
  const [caPem = ""] = (data?.["ca.crt"] ?? "").split(/(?=-----BEGIN )/);
  return caPem;
}
