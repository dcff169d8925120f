/** Computes the addresses and the problems of Ingresses. */

import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { IngressClass } from "#api/kinds/networking/ingress-class.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Secret } from "#api/kinds/secret.ts";
import { lacksNetwork } from "#api/rules/scheduling/board-taints.ts";
import { ingressPortsAnnotation } from "#api/services/ingress-ports.ts";
import { lanAddressOf } from "#api/services/lan-address.ts";
import { balancerAddresses } from "#controllers/service-load-balancer/plan.ts";
import { sameJson } from "#lib/same-json.ts";
import { withoutYieldedHosts } from "../../contract/board-hosts.ts";
import { findForeignBackends, foreignSignInServices } from "../../contract/foreign-services.ts";
import { HostOwners } from "../../contract/host-owners.ts";
import {
  compareOldestFirst,
  explainMissingClass,
  findIngressClass,
  ingressServiceKey,
  isOwnClass,
  servesClass,
} from "../../contract/ingress-class.ts";
import {
  certificateSecrets,
  computeIngressRoutes,
  type IngressProblem,
  ingressKey,
} from "../../contract/ingress-routes.ts";
import { orderedCertificates } from "../../contract/ordered-certificates.ts";
import { type ForeignUse, sharedWithAnnotation } from "../../contract/sharing.ts";
import { classOfService } from "../address/plan.ts";
import { findRouteProblems, type RouteInputs } from "./route-problems.ts";
import { findRefusedNames, findTakenNames } from "./taken-names.ts";

const noticedUsesMax = 3;

export interface IngressInputs extends RouteInputs {
  readonly ingresses: readonly Ingress[];
  readonly classes: readonly IngressClass[];
  readonly nodes: readonly Node[];
  /** Returns why browsers would distrust the Secret's certificate for these hosts, or undefined. */
  certificateFault(secret: Secret, hosts: readonly string[]): string | undefined;
}

export interface IngressPlan {
  /** The Ingresses whose status changes. */
  readonly statuses: readonly { readonly ingress: Ingress; readonly status: Ingress["status"] }[];
  readonly problems: readonly IngressProblem[];
  /** Cross-namespace uses that only trusted authors may make. They are not problems, as the author is unknown here. */
  readonly notices: readonly IngressProblem[];
}

/** Plans the status and lists the problems of each Ingress, except those of other Ingress controllers. */
export function planIngresses(world: IngressInputs): IngressPlan {
  const byClass = Map.groupBy(world.ingresses, (ingress) => findIngressClass(ingress, world.classes));
  const own = Array.from(byClass).flatMap(([ingressClass, ingresses]) =>
    isOwnClass(ingressClass) ? [{ ingressClass, ingresses: ingresses.toSorted(compareOldestFirst) }] : [],
  );
  const statuses = own.flatMap(({ ingressClass, ingresses }) => {
    const serving = boardsServing(ingressClass, world.nodes);
    const service = world.service(ingressServiceKey(ingressClass.metadata.name));
    // Check the Service's label, because a user may have created an unrelated Service with the same name.
    const isForIngresses = service !== undefined && classOfService(service) !== undefined;
    const own = isForIngresses && serving.length > 0 ? lanAddressOf(service) : undefined;
    const statusForBoards = (boards: readonly Node[]) => {
      const addresses = chooseStatusAddresses(own, balancerAddresses(boards)).map((ip) => ({ ip }));
      return { loadBalancer: addresses.length === 0 ? {} : { ingress: addresses } };
    };
    const withTls = statusForBoards(serving);
    const plain = statusForBoards(
      serving.filter(({ metadata }) => metadata.annotations?.[ingressPortsAnnotation] !== "443"),
    );
    return ingresses.flatMap((ingress) => {
      const status = (ingress.spec.tls ?? []).length > 0 ? withTls : plain;
      return sameJson(ingress.status, status) ? [] : [{ ingress, status }];
    });
  });
  const served = own.flatMap(({ ingresses }) => ingresses).sort(compareOldestFirst);
  const uses = findForeignUses(served.map(asServed(world)), world);
  const problems = [
    ...own.flatMap(({ ingresses }) => findIngressProblems(ingresses, world)),
    ...findRefusedNames(served, world.nodes),
    ...uses.filter(({ trustedIn }) => trustedIn === undefined).flatMap(reportUseWithoutConsent),
  ];
  return {
    statuses,
    problems: [...problems, ...(byClass.get(undefined) ?? []).flatMap((each) => findClassProblem(each, world))],
    notices: reportTrustedUses(uses.filter(({ trustedIn }) => trustedIn !== undefined)),
  };
}

/**
 * The class's own LAN address replaces the boards' addresses. If no board seems to be on that LAN, it may be
 * unreachable, so the boards' addresses follow it. The LAN's size is unknown here, and assumed to be 256 addresses.
 */
function chooseStatusAddresses(own: string | undefined, boards: readonly string[]): readonly string[] {
  if (own === undefined) return boards;
  const lan = own.slice(0, own.lastIndexOf(".") + 1);
  return boards.some((address) => address.startsWith(lan)) ? [own] : [own, ...boards];
}

function asServed({ nodes }: IngressInputs): (ingress: Ingress) => Ingress {
  const boards = nodes.map(({ metadata }) => metadata.name);
  return (ingress) => withoutYieldedHosts(ingress, boards);
}

function findClassProblem(ingress: Ingress, { classes }: IngressInputs): readonly IngressProblem[] {
  const message = explainMissingClass(ingress, classes);
  return message === undefined ? [] : [{ ingress, reason: "IngressClassNotFound", message }];
}

/** The boards whose proxies listen for Ingresses of this class, and can reach pods. */
export function boardsServing(ingressClass: IngressClass, nodes: Iterable<Node>): readonly Node[] {
  return Array.from(nodes).filter((node) => {
    const { labels, annotations } = node.metadata;
    const isListening = (annotations?.[ingressPortsAnnotation] ?? "") !== "";
    return isListening && !lacksNetwork(node) && servesClass(labels, ingressClass);
  });
}

function findIngressProblems(ingresses: readonly Ingress[], world: IngressInputs): readonly IngressProblem[] {
  return [
    ...findRouteProblems(ingresses.map(asServed(world)), world).problems,
    ...findTakenNames(ingresses, world.nodes.filter(isNodeReady)),
    ...ingresses.flatMap((ingress) =>
      certificateSecrets(ingress).flatMap((key) => findCertificateProblem(ingress, key, world) ?? []),
    ),
  ];
}

function findForeignUses(ingresses: readonly Ingress[], world: IngressInputs): readonly ForeignUse[] {
  const owners = new HostOwners(ingresses);
  const { routes } = computeIngressRoutes(ingresses);
  const services = (key: string) => world.service(key);
  return ingresses.flatMap((ingress) => [
    ...owners.foreignHosts(ingress),
    ...findForeignBackends(ingress, services),
    ...foreignSignInServices(ingress, routes, services),
    ...owners.overlaps(ingress),
  ]);
}

/** Reports an unshared host or Service that is still in use, as after its sharing has ended. */
function reportUseWithoutConsent({ ingress, reason, message, hostOwner }: ForeignUse): readonly IngressProblem[] {
  return [
    { ingress, reason, message: `it is still served, but ${message}` },
    ...(hostOwner === undefined ? [] : [reportToOwner(hostOwner, ingress)]),
  ];
}

/** Makes one notice per Ingress, with only its first few uses: a rule without a host may overlap every host. */
function reportTrustedUses(uses: readonly ForeignUse[]): readonly IngressProblem[] {
  return Array.from(
    Map.groupBy(uses, ({ ingress }) => ingress),
    ([ingress, own]) => {
      const messages = own.slice(0, noticedUsesMax).map(({ message }) => message);
      const message = `it is served, but to create it again you need consent or rights outside this namespace, because ${messages.join("; ")}`;
      return { ingress, reason: "UsesOtherNamespace", message };
    },
  );
}

function reportToOwner(owner: Ingress, user: Ingress): IngressProblem {
  const message = `the Ingress ${ingressKey(user)} of another namespace serves a host of this one: have it removed, or allow it with the annotation ${sharedWithAnnotation}=${user.metadata.namespace}`;
  return { ingress: owner, reason: "HostUsedElsewhere", message };
}

function findCertificateProblem(ingress: Ingress, key: string, world: IngressInputs): IngressProblem | undefined {
  const secret = world.secret(key);
  const instead = "browsers get a certificate that they do not trust, because";
  // Do not report a missing certificate that Bramble orders, because the order has its own events.
  const isOrdered = orderedCertificates(ingress).length > 0;
  if (secret === undefined)
    return isOrdered
      ? undefined
      : { ingress, reason: "SecretNotFound", message: `${instead} there is no Secret ${key}` };
  const fault = world.certificateFault(secret, isOrdered ? [] : hostsOfSecret(ingress, secret.metadata.name));
  if (fault === undefined) return undefined;
  return {
    ingress,
    reason: "CertificateUnusable",
    message: `${instead} the certificate in Secret ${key} is unusable: ${fault}`,
  };
}

function hostsOfSecret({ spec: { tls = [], rules = [] } }: Ingress, name: string): readonly string[] {
  return tls
    .filter(({ secretName }) => secretName === name)
    .flatMap(({ hosts }) => hosts ?? rules.flatMap(({ host }) => host ?? []));
}
