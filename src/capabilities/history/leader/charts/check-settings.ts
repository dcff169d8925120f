/** Refuses a setting of the history that would silently do nothing. */
import { ApiError } from "#api/api-error.ts";
import type { ConfigMap } from "#api/kinds/config-map.ts";
import { isConfigMap } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { forbidden } from "#api/validation/cause.ts";
import { forKind } from "#apiserver/admission/admission.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { historySettingsMap, savesHourlyKey } from "../../contract/chart-settings.ts";

function isSettings(object: ApiObject): object is ConfigMap {
  const { namespace, name } = object.metadata;
  return name === historySettingsMap.name && namespace === historySettingsMap.namespace && isConfigMap(object);
}

const checkSettings = forKind(isSettings, async (_, { resource, name }, { data = {} }) => {
  const causes = Object.entries(data)
    .filter(([key, value]) => key !== savesHourlyKey || (value !== "true" && value !== "false"))
    .map(([key]) => forbidden(`data[${key}]`, `write ${savesHourlyKey}=true or ${savesHourlyKey}=false`));
  if (causes.length > 0) throw ApiError.invalid(resource, name, causes);
});

export const chartSettingsApiPlugin: ApiPlugin = { admission: { validate: [checkSettings] } };
