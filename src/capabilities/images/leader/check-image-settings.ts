/** Refuses mirrors and rates that the boards could not use. */

import { ApiError } from "#api/api-error.ts";
import type { ConfigMap } from "#api/kinds/config-map.ts";
import { isConfigMap } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { forbidden } from "#api/validation/cause.ts";
import { forKind } from "#apiserver/admission/admission.ts";
import { imageSettingsMap, readImageSettings } from "../contract/image-settings.ts";

/** Returns the name of the ConfigMap whose keys this one replaces on some boards, if it does. */
export type FindBaseName = (object: ApiObject) => string | undefined;

function isImageSettings(object: ApiObject, findBaseName: FindBaseName): object is ConfigMap {
  const { namespace, name } = object.metadata;
  return (
    (findBaseName(object) ?? name) === imageSettingsMap.name &&
    namespace === imageSettingsMap.namespace &&
    isConfigMap(object)
  );
}

export function checkImageSettings(findBaseName: FindBaseName) {
  const isChecked = (object: ApiObject) => isImageSettings(object, findBaseName);
  return forKind(isChecked, (_, { resource, name }, { data, binaryData = {} }) => {
    const causes = [
      ...readImageSettings(data).faults.map(({ key, why }) => forbidden(`data[${key}]`, why)),
      ...Object.keys(binaryData).map((key) =>
        forbidden(`binaryData[${key}]`, "it is not text: save the file as UTF-8"),
      ),
    ];
    if (causes.length > 0) throw ApiError.invalid(resource, name, causes);
    return undefined;
  });
}
