/** Finds the routes that lack a Service, a port, passwords or a sign-in service. Pure. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Secret } from "#api/kinds/secret.ts";
import type { Service } from "#api/kinds/service.ts";
import { isComposeName } from "#api/services/compose-name.ts";
import { hasBackendPort } from "#api/services/ingress-backend.ts";
import { parseAddress } from "#lib/ipv4.ts";
import { serviceRestrictionKeys } from "../../contract/foreign-guards.ts";
import {
  computeIngressRoutes,
  type IngressProblem,
  type IngressRoute,
  type IngressRoutes,
} from "../../contract/ingress-routes.ts";
import { readPasswords } from "../../contract/password-file.ts";
import { findSignInService } from "../../contract/sign-in-service.ts";

/** The keys are `<namespace>/<name>`. */
export interface RouteInputs {
  service(key: string): Service | undefined;
  secret(key: string): Secret | undefined;
}

/** Computes the routes with all their problems. `ingresses` must be sorted oldest first. */
export function findRouteProblems(ingresses: readonly Ingress[], world: RouteInputs): IngressRoutes {
  const { routes, problems } = computeIngressRoutes(ingresses, ({ metadata }, name) =>
    serviceRestrictionKeys(world.service(`${metadata.namespace ?? ""}/${name}`)?.metadata.annotations),
  );
  return {
    routes,
    problems: [
      ...problems,
      ...routes.flatMap((route) => findServiceProblem(route, world) ?? []),
      ...routes.flatMap((route) => findAccessProblems(route, routes, world)),
    ],
  };
}

function findAccessProblems(
  route: IngressRoute,
  routes: readonly IngressRoute[],
  world: RouteInputs,
): readonly IngressProblem[] {
  const { ingress, settings } = route;
  const { password, signIn } = settings.access;
  const secret = password && world.secret(`${ingress.metadata.namespace ?? ""}/${password.secretName}`);
  const passwords = password && readPasswords(secret && (secret.data ?? {}), password);
  const asked = signIn && findSignInService(signIn.url, route, routes, (key) => world.service(key) !== undefined);
  const problem = (reason: string, why: string) => [{ ingress, reason, message: `requests get 503, because ${why}` }];
  if (typeof passwords === "string") return problem("PasswordsUnusable", passwords);
  if (typeof asked === "string") return problem("SignInUnusable", `auth-url cannot be asked: ${asked}`);
  if (asked === undefined || "external" in asked) return [];
  const inNamespace = { ...ingress, metadata: { ...ingress.metadata, namespace: asked.namespace } };
  const found = findServiceProblem({ ...route, ingress: inNamespace, service: asked.service }, world);
  return found === undefined
    ? []
    : [{ ingress, reason: "SignInUnusable", message: `${found.message} (auth-url names it)` }];
}

function findServiceProblem({ ingress, service }: IngressRoute, world: RouteInputs): IngressProblem | undefined {
  const key = `${ingress.metadata.namespace ?? ""}/${service.name}`;
  const found = world.service(key);
  const problem = (reason: string, why: string) => ({ ingress, reason, message: `requests get 503, because ${why}` });
  if (found === undefined)
    return problem("ServiceNotFound", `there is no Service ${key}: create it, or name another one in the Ingress`);
  const { type, externalName = "" } = found.spec;
  if (type === "ExternalName" && parseAddress(externalName) !== undefined)
    return problem(
      "ServiceNotSupported",
      `the externalName of Service ${key} is the address ${externalName}, and must be a name: for an address, create a Service without a selector and an EndpointSlice`,
    );
  if (hasBackendPort(found, service.port)) return undefined;
  const port = service.port.name ?? service.port.number;
  return problem("ServicePortNotFound", `Service ${key} has no port ${port}: ${adviseOnPort(found)}`);
}

function adviseOnPort(service: Service): string {
  if (isComposeName(service)) return "give the Ingress the number of the container's port";
  const ports = (service.spec.ports ?? []).map(({ port }) => port);
  return ports.length === 0 ? "add it to the Service" : `give the Ingress one that it has (${ports.join(", ")})`;
}
