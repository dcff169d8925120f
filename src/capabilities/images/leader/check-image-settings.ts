/** Refuses mirrors and rates that the boards could not use. */

import { ApiError } from "../../../api/api-error.ts";
import type { ConfigMap } from "../../../api/kinds/config-map.ts";
import { isConfigMap } from "../../../api/kinds/kind-guards.ts";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { forbidden } from "../../../api/validation/cause.ts";
import { forKind } from "../../../apiserver/admission/admission.ts";
import { variantBaseName } from "../../rollouts/contract/values/variant.ts";
import { imageSettingsMap, readImageSettings } from "../contract/image-settings.ts";

function isImageSettings(object: ApiObject): object is ConfigMap {
  const { namespace, name } = object.metadata;
  return (
    (variantBaseName(object) ?? name) === imageSettingsMap.name &&
    namespace === imageSettingsMap.namespace &&
    isConfigMap(object)
  );
}

export const checkImageSettings = forKind(isImageSettings, (_, { resource, name }, { data, binaryData = {} }) => {
  const causes = [
    ...readImageSettings(data).faults.map(({ key, why }) => forbidden(`data[${key}]`, why)),
    ...Object.keys(binaryData).map((key) => forbidden(`binaryData[${key}]`, "it is not text: save the file as UTF-8")),
  ];
  if (causes.length > 0) throw ApiError.invalid(resource, name, causes);
  return undefined;
});
