/**
 * Finds the Services of other namespaces that the proxy calls for an Ingress. Such calls bypass the passwords of those
 * Services' own Ingresses, and NetworkPolicies that admit the proxy.
 */
import type { Ingress } from "../../../api/kinds/networking/ingress.ts";
import type { Service } from "../../../api/kinds/service.ts";
import { parseAddress } from "../../../lib/ipv4.ts";
import { followExternalNames, type ServiceName, serviceOfHost } from "./external-names.ts";
import { computeIngressRoutes, type IngressRoute } from "./ingress-routes.ts";
import { type ForeignUse, isSharedWith, sharedWithAnnotation } from "./sharing.ts";
import { findSignInService } from "./sign-in-service.ts";

/** Returns the Service `<namespace>/<name>`. */
export type Services = (key: string) => Service | undefined;

/** The Services that the Ingress's backends lead to by an ExternalName. Paths that another Ingress holds count, too. */
export function foreignBackends(ingress: Ingress, services: Services): readonly ForeignUse[] {
  const { namespace = "" } = ingress.metadata;
  const backends = new Set(computeIngressRoutes([ingress]).routes.map(({ service }) => service.name));
  return Array.from(backends).flatMap((name) =>
    servicesBehind({ namespace, name }, services).flatMap((reached) =>
      unlessShared(ingress, `the ExternalName of the backend ${name}`, reached, services),
    ),
  );
}

/** The Services that the Ingress's `auth-url` leads to. `routes` are those of all Ingresses. */
export function foreignSignInServices(
  ingress: Ingress,
  routes: readonly IngressRoute[],
  services: Services,
): readonly ForeignUse[] {
  const own = computeIngressRoutes([ingress]).routes;
  const url = own[0]?.settings.access.signIn?.url;
  if (url === undefined) return [];
  const { host = "" } = url;
  if (parseAddress(host) !== undefined) {
    const message = `auth-url has the address ${host}, which may belong to another namespace or to a board: use a name`;
    return [{ ingress, reason: "ServiceNotShared", target: `auth-url ${host}`, message, trustedIn: "" }];
  }
  // A Service that is named in full counts before it exists.
  const hasService = (key: string) => /\.svc(\.|$)/.test(host) || services(key) !== undefined;
  const reachedFrom = (route: IngressRoute): readonly ServiceName[] => {
    const asked = findSignInService(url, route, routes, hasService);
    if (typeof asked === "string") return [];
    const first =
      "external" in asked
        ? serviceOfHost(asked.external.host)
        : { namespace: asked.namespace, name: asked.service.name };
    return first === undefined ? [] : [first, ...servicesBehind(first, services)];
  };
  // Only an address with `$host` differs between the routes.
  const distinct = new Map(own.map((route) => [url.host ?? route.host, route]));
  return Array.from(distinct.values())
    .flatMap(reachedFrom)
    .flatMap((reached) =>
      unlessShared(ingress, "auth-url", reached, services).map((use) => ({ ...use, trustedIn: reached.namespace })),
    );
}

function servicesBehind({ namespace, name }: ServiceName, services: Services): readonly ServiceName[] {
  const externalNames = (key: string) => externalNameOf(services(key));
  const host = externalNames(`${namespace}/${name}`);
  return host === undefined
    ? []
    : followExternalNames(host, externalNames).flatMap((each) => serviceOfHost(each) ?? []);
}

export function externalNameOf(service: Service | undefined): string | undefined {
  return service?.spec.type === "ExternalName" ? service.spec.externalName : undefined;
}

function unlessShared(ingress: Ingress, way: string, reached: ServiceName, services: Services): readonly ForeignUse[] {
  const { namespace = "" } = ingress.metadata;
  const key = `${reached.namespace}/${reached.name}`;
  if (reached.namespace === namespace || isSharedWith(services(key), namespace)) return [];
  const message = `${way} leads to the Service ${key} of another namespace: ask its owner to annotate that Service with ${sharedWithAnnotation}=${namespace}`;
  return [{ ingress, reason: "ServiceNotShared", target: `${way} ${key}`, message }];
}
