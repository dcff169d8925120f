/** The location of the OIDC settings. Their parser is separate, so that only fleets with a provider load it. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { objectKey } from "../../storage/object-key.ts";

export const settingsNamespace = "kube-system";
export const settingsName = "authentication";
/** The key in the ConfigMap's `data`. */
export const settingsKey = "configuration";
export const settingsStoreKey = objectKey(configMapResource, { namespace: settingsNamespace, name: settingsName });
