/** The additions of this capability to the API server. */

import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import type { ApiPlugin, FirstObject, StartingFleet } from "#apiserver/api-plugin.ts";
import { alsoServesAnnotation, ipv6Annotation, validateClassSettings } from "../contract/class-settings.ts";
import {
  defaultClassAnnotation,
  defaultIngressClass,
  ownClassName,
  ownController,
  usualOtherClasses,
} from "../contract/ingress-class.ts";
import { setDefaultIngressClass } from "./class-of-ingress.ts";
import { guardClassChanges } from "./guard-class-changes.ts";
import { recordYieldingHosts } from "./guard-names.ts";
import { refuseForeignUsesOfIngress, refuseForeignUsesOfService } from "./refuse-foreign-uses.ts";
import { warnAboutIgnoredSettings } from "./warn-of-ingresses.ts";

export const ingressApiPlugin: ApiPlugin = {
  kindRules: [{ resource: ingressClassResource, validateSubmitted: validateClassSettings, causesBefore: "spec." }],
  admission: {
    beforeDefaults: [setDefaultIngressClass, warnAboutIgnoredSettings],
    afterDefaults: [recordYieldingHosts],
    authorize: [refuseForeignUsesOfIngress, refuseForeignUsesOfService, guardClassChanges],
  },
  firstObjects: initialIngressClass,
};

/** Builds the fleet's own IngressClass. It becomes the default unless the fleet already has a default class. */
async function initialIngressClass(fleet: StartingFleet): Promise<readonly FirstObject[]> {
  const isDefault = defaultIngressClass(await fleet.list(ingressClassResource)) === undefined;
  const reach = { [alsoServesAnnotation]: usualOtherClasses.join(","), [ipv6Annotation]: "true" };
  const annotations = { [defaultClassAnnotation]: String(isDefault), ...(fleet.isNew && reach) };
  const body = { metadata: { name: ownClassName, annotations }, spec: { controller: ownController } };
  return [{ resource: ingressClassResource, body }];
}
