/** Computes where Ingresses are reached, and what is wrong with them. */
import type { Ingress } from "../../api/kinds/networking/ingress.ts";
import type { IngressClass } from "../../api/kinds/networking/ingress-class.ts";
import type { Node } from "../../api/kinds/node.ts";
import type { Secret } from "../../api/kinds/secret.ts";
import type { Service } from "../../api/kinds/service.ts";
import { guardsOfService } from "../../api/rules/ingress/foreign-guards.ts";
import {
  byAge,
  classOf,
  ingressPortsAnnotation,
  isOwnClass,
  servesClass,
} from "../../api/rules/ingress/ingress-class.ts";
import {
  type IngressProblem,
  type IngressRoute,
  ingressRoutes,
  secretsOfIngress,
} from "../../api/rules/ingress/ingress-routes.ts";
import { orderedCertificates } from "../../api/rules/ingress/ordered-certificates.ts";
import { externalServer, findServicePort } from "../../api/rules/ingress/service-port.ts";
import { lacksNetwork } from "../../api/rules/scheduling/board-taints.ts";
import { lanAddressOf } from "../../api/services/lan-address.ts";
import { parseAddress } from "../../lib/ipv4.ts";
import { sameJson } from "../../lib/same-json.ts";
import { classOfService, ingressServiceKey } from "../ingress-address/plan.ts";
import { balancerAddresses } from "../service-load-balancer/plan.ts";

export interface IngressWorld {
  readonly ingresses: readonly Ingress[];
  readonly classes: readonly IngressClass[];
  readonly nodes: readonly Node[];
  service(key: string): Service | undefined;
  secret(key: string): Secret | undefined;
  /** Why browsers do not trust the Secret's certificate for these hosts; undefined if they may. */
  certificateFault(secret: Secret, hosts: readonly string[]): string | undefined;
}

export interface IngressPlan {
  /** Those whose status changes. */
  readonly statuses: readonly { readonly ingress: Ingress; readonly status: Ingress["status"] }[];
  readonly problems: readonly IngressProblem[];
}

/** Ingresses of other controllers are left to them. */
export function planIngresses(world: IngressWorld): IngressPlan {
  const byClass = Map.groupBy(world.ingresses, (ingress) => classOf(ingress, world.classes));
  const own = Array.from(byClass).flatMap(([ingressClass, ingresses]) =>
    isOwnClass(ingressClass) ? [{ ingressClass, ingresses: ingresses.toSorted(byAge) }] : [],
  );
  const statuses = own.flatMap(({ ingressClass, ingresses }) => {
    const boards = balancerAddresses(boardsServing(ingressClass, world.nodes));
    const service = world.service(ingressServiceKey(ingressClass.metadata.name));
    // A person may have a Service of that name.
    const isForIngresses = service !== undefined && classOfService(service) !== undefined;
    const own = isForIngresses && boards.length > 0 ? lanAddressOf(service) : undefined;
    const addresses = addressesOf(own, boards).map((ip) => ({ ip }));
    const status = { loadBalancer: addresses.length === 0 ? {} : { ingress: addresses } };
    return ingresses.flatMap((ingress) => (sameJson(ingress.status, status) ? [] : [{ ingress, status }]));
  });
  const problems = own.flatMap(({ ingresses }) => problemsOf(ingresses, world));
  return {
    statuses,
    problems: [...problems, ...(byClass.get(undefined) ?? []).flatMap((each) => classProblem(each, world))],
  };
}

/**
 * The class's own address on the LAN in place of the boards', which follow it if none of them seems to be on that LAN: then
 * nobody may answer for it. The leader does not know the LAN's size; most have 256 addresses.
 */
function addressesOf(own: string | undefined, boards: readonly string[]): readonly string[] {
  if (own === undefined) return boards;
  const lan = own.slice(0, own.lastIndexOf(".") + 1);
  return boards.some((address) => address.startsWith(lan)) ? [own] : [own, ...boards];
}

/** An Ingress with the older annotation may belong to a controller that has no IngressClass. */
function classProblem(ingress: Ingress, { classes }: IngressWorld): readonly IngressProblem[] {
  const { ingressClassName } = ingress.spec;
  if (ingressClassName === undefined) return [];
  const names = classes.map(({ metadata }) => metadata.name).join(", ");
  const message = `nobody serves this Ingress, because there is no IngressClass ${ingressClassName}: set spec.ingressClassName to one of ${names}, or install the controller of that class`;
  return [{ ingress, reason: "IngressClassNotFound", message }];
}

/** Those whose proxies listen for Ingresses of this class, and can reach pods. */
export function boardsServing(ingressClass: IngressClass, nodes: Iterable<Node>): readonly Node[] {
  return Array.from(nodes).filter((node) => {
    const { labels, annotations } = node.metadata;
    const isListening = (annotations?.[ingressPortsAnnotation] ?? "") !== "";
    return isListening && !lacksNetwork(node) && servesClass(labels, ingressClass);
  });
}

function problemsOf(ingresses: readonly Ingress[], world: IngressWorld): readonly IngressProblem[] {
  const { routes, problems } = ingressRoutes(ingresses, ({ metadata }, name) =>
    guardsOfService(world.service(`${metadata.namespace ?? ""}/${name}`)?.metadata.annotations),
  );
  return [
    ...problems,
    ...routes.flatMap((route) => serviceProblem(route, world) ?? []),
    ...ingresses.flatMap((ingress) =>
      secretsOfIngress(ingress).flatMap((key) => certificateProblem(ingress, key, world) ?? []),
    ),
  ];
}

function serviceProblem({ ingress, service }: IngressRoute, world: IngressWorld): IngressProblem | undefined {
  const key = `${ingress.metadata.namespace ?? ""}/${service.name}`;
  const found = world.service(key);
  if (found === undefined)
    return { ingress, reason: "ServiceNotFound", message: `requests get 503, because there is no Service ${key}` };
  const { type, externalName = "", ports = [] } = found.spec;
  if (type === "ExternalName" && parseAddress(externalName) !== undefined)
    return {
      ingress,
      reason: "ServiceNotSupported",
      message: `requests get 503, because the externalName of Service ${key} is the address ${externalName}, and must be a name: for an address, create a Service without a selector and an EndpointSlice`,
    };
  const isThere =
    type === "ExternalName"
      ? externalServer(externalName, ports, service.port) !== undefined
      : findServicePort(ports, service.port) !== undefined;
  if (isThere) return undefined;
  const port = service.port.name ?? service.port.number;
  return {
    ingress,
    reason: "ServicePortNotFound",
    message: `requests get 503, because Service ${key} has no port ${port}`,
  };
}

function certificateProblem(ingress: Ingress, key: string, world: IngressWorld): IngressProblem | undefined {
  const secret = world.secret(key);
  const instead = "browsers get a certificate that they do not trust, because";
  // While it is ordered, there are events about that.
  const isOrdered = orderedCertificates(ingress).length > 0;
  if (secret === undefined)
    return isOrdered
      ? undefined
      : { ingress, reason: "SecretNotFound", message: `${instead} there is no Secret ${key}` };
  const fault = world.certificateFault(secret, isOrdered ? [] : hostsOfSecret(ingress, secret.metadata.name));
  if (fault === undefined) return undefined;
  return { ingress, reason: "CertificateUnusable", message: `${instead} that of Secret ${key} is unusable: ${fault}` };
}

function hostsOfSecret({ spec: { tls = [], rules = [] } }: Ingress, name: string): readonly string[] {
  return tls
    .filter(({ secretName }) => secretName === name)
    .flatMap(({ hosts }) => hosts ?? rules.flatMap(({ host }) => host ?? []));
}
