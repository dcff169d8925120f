/** Warns about settings that the boards ignore in their Ingresses, and in the Services behind them. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { isIngress, isIngressClass, isService } from "#api/kinds/kind-guards.ts";
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { MutatingStep } from "#apiserver/admission/admission.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { type ObjectStore, readCollection } from "#apiserver/storage/object-store.ts";
import { serviceRestrictionKeys } from "../contract/foreign-guards.ts";
import { explainMissingClass, findIngressClass, isOwnClass } from "../contract/ingress-class.ts";
import { ingressKey } from "../contract/ingress-routes.ts";
import { readIngressSettings } from "../contract/ingress-settings.ts";
import { ingressWarnings } from "../contract/ingress-warnings.ts";
import { issuerNamespace } from "./certificates/read-issuer.ts";

/** Admission step that warns of settings that the boards ignore. An update gets only the new warnings. */
export const warnAboutIgnoredSettings: MutatingStep = (
  context,
  { subresource, namespace, object, oldObject, warn },
) => {
  const isGuarded = isService(object) && serviceRestrictionKeys(object.metadata.annotations).length > 0;
  if (subresource !== undefined || !(isIngress(object) || isGuarded)) return object;
  return findNewWarnings(context.fleet, namespace, object, oldObject).then((warnings) => {
    for (const text of warnings) warn(text);
    return object;
  });
};

async function findNewWarnings(
  fleet: ObjectStore,
  namespace: string | undefined,
  object: ApiObject,
  oldObject: ApiObject | undefined,
): Promise<readonly string[]> {
  const read = async (resource: AnyResource, within: string | undefined) =>
    (await readCollection(fleet, resource, within)).map((found) => found.object);
  const classes = (await read(ingressClassResource, undefined)).filter(isIngressClass);
  const stored = await read(serviceResource, namespace);
  const listWarnings = (ingress: Ingress, services: readonly ApiObject[]) => {
    const serviceRestrictions = (_: Ingress, name: string) =>
      serviceRestrictionKeys(services.find(({ metadata }) => metadata.name === name)?.metadata.annotations);
    if (isOwnClass(findIngressClass(ingress, classes))) return ingressWarnings(ingress, serviceRestrictions);
    return [explainMissingClass(ingress, classes) ?? []].flat();
  };
  const onlyNewWarnings = (now: readonly string[], before: readonly string[]) =>
    now.filter((text) => !before.includes(text));
  if (isIngress(object)) {
    const before = oldObject !== undefined && isIngress(oldObject) ? listWarnings(oldObject, stored) : [];
    const isServed = isOwnClass(findIngressClass(object, classes));
    const ofIssuer = isServed ? await warnOfMissingIssuer(fleet, object, oldObject) : [];
    return [...onlyNewWarnings(listWarnings(object, stored), before), ...ofIssuer];
  }
  return (await read(ingressResource, namespace))
    .filter(isIngress)
    .flatMap((ingress) =>
      onlyNewWarnings(listWarnings(ingress, [object, ...stored]), listWarnings(ingress, stored)).map(
        (text) => `Ingress ${ingressKey(ingress)}: ${text}`,
      ),
    );
}

async function warnOfMissingIssuer(
  fleet: ObjectStore,
  ingress: Ingress,
  old: ApiObject | undefined,
): Promise<string[]> {
  const [name, before] = [ingress, old].map(
    (each) => each && readIngressSettings(each.metadata).settings.certificateIssuer,
  );
  if (name === undefined || name === before) return [];
  if ((await fleet.get(objectKey(configMapResource, { namespace: issuerNamespace, name }))) !== undefined) return [];
  return [
    `no certificate is ordered yet, because there is no ConfigMap ${issuerNamespace}/${name}: create it with directory, email and terms-agreed`,
  ];
}
