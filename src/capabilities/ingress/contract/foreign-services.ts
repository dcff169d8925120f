/**
 * Finds the Services of other namespaces that the proxy calls for an Ingress. Such calls bypass the passwords of those
 * Services' own Ingresses, and NetworkPolicies that admit the proxy.
 */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Service } from "#api/kinds/service.ts";
import { parseAddress } from "#lib/ipv4.ts";
import { followExternalNames, type ServiceName, serviceOfHost } from "./external-names.ts";
import { computeIngressRoutes, type IngressRoute } from "./ingress-routes.ts";
import { type ForeignUse, isSharedWith, sharedWithAnnotation } from "./sharing.ts";
import { findSignInService } from "./sign-in-service.ts";

/** Returns the Service `<namespace>/<name>`. */
export type Services = (key: string) => Service | undefined;

/** Lists unshared Services of other namespaces that backends reach by ExternalName, even on overridden paths. */
export function findForeignBackends(ingress: Ingress, services: Services): readonly ForeignUse[] {
  const { namespace = "" } = ingress.metadata;
  const backends = new Set(computeIngressRoutes([ingress]).routes.map(({ service }) => service.name));
  return Array.from(backends).flatMap((name) =>
    followAliases({ namespace, name }, services).flatMap((reached) =>
      reportUnshared(ingress, `the ExternalName of the backend ${name}`, reached, services),
    ),
  );
}

/** Lists unshared Services of other namespaces that `auth-url` reaches. `routes` are those of all Ingresses. */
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
  // A name with `.svc` is treated as a Service even if that Service does not exist yet.
  const hasService = (key: string) => /\.svc(\.|$)/.test(host) || services(key) !== undefined;
  const reachedFrom = (route: IngressRoute): readonly ServiceName[] => {
    const asked = findSignInService(url, route, routes, hasService);
    if (typeof asked === "string") return [];
    const first =
      "external" in asked
        ? serviceOfHost(asked.external.host)
        : { namespace: asked.namespace, name: asked.service.name };
    return first === undefined ? [] : [first, ...followAliases(first, services)];
  };
  // Check each host once: the URL differs between routes only if it contains `$host`.
  const distinct = new Map(own.map((route) => [url.host ?? route.host, route]));
  return Array.from(distinct.values())
    .flatMap(reachedFrom)
    .flatMap((reached) =>
      reportUnshared(ingress, "auth-url", reached, services).map((use) => ({
        ...use,
        trustedIn: reached.namespace,
      })),
    );
}

function followAliases({ namespace, name }: ServiceName, services: Services): readonly ServiceName[] {
  const externalNames = (key: string) => externalNameOf(services(key));
  const host = externalNames(`${namespace}/${name}`);
  return host === undefined
    ? []
    : followExternalNames(host, externalNames).flatMap((each) => serviceOfHost(each) ?? []);
}

export function externalNameOf(service: Service | undefined): string | undefined {
  return service?.spec.type === "ExternalName" ? service.spec.externalName : undefined;
}

function reportUnshared(
  ingress: Ingress,
  way: string,
  reached: ServiceName,
  services: Services,
): readonly ForeignUse[] {
  const { namespace = "" } = ingress.metadata;
  const key = `${reached.namespace}/${reached.name}`;
  if (reached.namespace === namespace || isSharedWith(services(key), namespace)) return [];
  const message = `${way} leads to the Service ${key} of another namespace: ask its owner to annotate that Service with ${sharedWithAnnotation}=${namespace}`;
  return [{ ingress, reason: "ServiceNotShared", target: `${way} ${key}`, message }];
}
