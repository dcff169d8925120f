/** Refuses host names and stub domains that the boards could not serve. */

import { ApiError } from "#api/api-error.ts";
import type { ConfigMap } from "#api/kinds/config-map.ts";
import { isConfigMap, isService } from "#api/kinds/kind-guards.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { clusterDnsName, clusterDnsNamespace, fleetNamesMap } from "#api/services/cluster-dns.ts";
import { defaultServiceRange } from "#api/services/service-range.ts";
import { forbidden } from "#api/validation/cause.ts";
import { forKind } from "#apiserver/admission/admission.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { variantBaseName } from "#capabilities/rollouts/contract/values/variant.ts";
import { sameJson } from "#lib/same-json.ts";
import { readFleetNames } from "../contract/fleet-names.ts";

function isFleetNames(object: ApiObject): object is ConfigMap {
  const { namespace, name } = object.metadata;
  return (
    (variantBaseName(object) ?? name) === fleetNamesMap.name &&
    namespace === fleetNamesMap.namespace &&
    isConfigMap(object)
  );
}

export const checkFleetNames = forKind(
  isFleetNames,
  async ({ fleet }, { resource, name, oldObject }, { data, binaryData = {} }) => {
    const isSame =
      oldObject !== undefined &&
      isConfigMap(oldObject) &&
      sameJson([oldObject.data, oldObject.binaryData ?? {}], [data, binaryData]);
    if (isSame) return;
    const found = await fleet.get(objectKey(serviceResource, { namespace: clusterDnsNamespace, name: clusterDnsName }));
    const own = found !== undefined && isService(found.object) ? found.object.spec.clusterIP : undefined;
    const causes = [
      ...readFleetNames(data, [own ?? defaultServiceRange.dnsAddress]).faults.map(({ key, why }) =>
        forbidden(`data[${key}]`, why),
      ),
      ...Object.keys(binaryData).map((key) =>
        forbidden(`binaryData[${key}]`, "it is not text: save the file as UTF-8"),
      ),
    ];
    if (causes.length > 0) throw ApiError.invalid(resource, name, causes);
  },
);
