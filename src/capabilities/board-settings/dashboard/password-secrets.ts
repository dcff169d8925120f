/**
 * The Secrets of the Wi-Fi passwords that are entered in the form. Each password gets a new Secret. So the page never
 * reads a stored one, and a password takes effect together with the rest of the form.
 */
import { apiPath } from "#api/api-path.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { errorMessage, showNotice } from "#dashboard/parts/actions.tsx";
import { defaultPasswordKey, passwordNamespace } from "../contract/settings.ts";
import { fetchAllSettings } from "./settings-requests.ts";

/** The type of the Secrets in which the dashboard stores Wi-Fi passwords for BoardSettings. */
const secretType = "bramble.io/wifi-password";
const secrets = { resource: "secrets", namespace: passwordNamespace };
const namesOnly = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io";

/** Tells one entered password from all others. */
export function newPasswordId(): string {
  return crypto.randomUUID().slice(0, 8);
}

export function nameSecret(settings: string, passwordId: string): string {
  return `${settings}.wifi.${passwordId}`;
}

export function buildSecret(name: string, password: string): object {
  const metadata = { namespace: passwordNamespace, name };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata,
    type: secretType,
    stringData: { [defaultPasswordKey]: password },
  };
}

/** Deletes the form's Secrets for these settings that no BoardSettings names. A failure is shown, and harms nothing. */
export async function forgetUnusedPasswords(api: KubeApi, settings: string): Promise<void> {
  try {
    const query = { fieldSelector: `type=${secretType}` };
    const { items } = parsePlainList(
      await api.send({ method: "GET", path: apiPath(secrets), query, accept: namesOnly }),
    );
    const used = (await fetchAllSettings(api)).flatMap(({ spec: { wifi = [] } }) =>
      wifi.map((each) => each.secretName),
    );
    for (const { name = "" } of items.map(({ metadata }) => metadata)) {
      if (!name.startsWith(nameSecret(settings, "")) || used.includes(name)) continue;
      await api
        .send({ method: "DELETE", path: apiPath({ ...secrets, name }) })
        .catch(ignoreStatus(httpStatus.notFound));
    }
  } catch (error) {
    showNotice(
      "warning",
      `Unused Wi-Fi passwords may be left among the Secrets of ${passwordNamespace}. ${errorMessage(error)}`,
    );
  }
}
