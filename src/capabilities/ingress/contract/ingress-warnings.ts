import type { Ingress } from "#api/kinds/networking/ingress.ts";
import { computeIngressRoutes, type ServiceGuards } from "./ingress-routes.ts";
import { readIngressSettings } from "./ingress-settings.ts";
import { warnOfLocalNames } from "./local-names.ts";

/** Warnings about the parts of an Ingress that the boards ignore, if they serve it. */
export function ingressWarnings(ingress: Ingress, serviceGuards: ServiceGuards): readonly string[] {
  const { ignored } = readIngressSettings(ingress.metadata);
  return [
    ...ignored,
    ...warnOfLocalNames(ingress),
    ...new Set(computeIngressRoutes([ingress], serviceGuards).problems.map(({ message }) => message)),
  ];
}
