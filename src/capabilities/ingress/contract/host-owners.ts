/** A host belongs to the namespace of the oldest Ingress that names it. Finds the Ingresses that use others' hosts. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import { anyHost, computeIngressRoutes, ingressKey } from "./ingress-routes.ts";
import { type ForeignUse, isSharedWith, sharedWithAnnotation } from "./sharing.ts";

/** The hosts of the Ingress's rules and certificates. */
export function ingressHosts({ spec: { rules = [], tls = [] } }: Ingress): readonly string[] {
  return [...rules.flatMap(({ host }) => host ?? []), ...tls.flatMap(({ hosts }) => hosts ?? [])];
}

export class HostOwners {
  readonly #ingresses: readonly Ingress[];
  /** The Ingresses that name each host, the oldest first. Rules without a host are under `anyHost`. */
  readonly #byHost = new Map<string, Ingress[]>();
  #completeHosts: ReadonlySet<string> | undefined;

  /** `ingresses` must be sorted oldest first. */
  constructor(ingresses: readonly Ingress[]) {
    this.#ingresses = ingresses;
    for (const ingress of ingresses) {
      for (const host of new Set([...ingressHosts(ingress), ...(hasRuleWithoutHost(ingress) ? [anyHost] : [])])) {
        const naming = this.#byHost.getOrInsert(host, []);
        naming.push(ingress);
      }
    }
  }

  /** The hosts that the Ingress names although they belong to another namespace. */
  foreignHosts(ingress: Ingress): readonly ForeignUse[] {
    return Array.from(new Set(ingressHosts(ingress))).flatMap((host): ForeignUse | [] => {
      const owner = this.#findForeignOwner(host, ingress);
      if (owner === undefined) return [];
      const message = `the host ${host} belongs to the older Ingress ${ingressKey(owner)}: choose another host, or ${formatSharingAdvice(ingress)}`;
      const use: ForeignUse = { ingress, reason: "HostNotShared", target: host, message, hostOwner: owner };
      // A wildcard that is only listed for a certificate takes no requests. Helm charts often list one in many
      // namespaces.
      const isCertificateOnly = host.startsWith("*.") && !hasRuleFor(ingress, host);
      if (!isCertificateOnly) return use;
      return { ...use, target: `certificate of ${host}`, trustedIn: owner.metadata.namespace ?? "" };
    });
  }

  /** The hosts of other namespaces whose requests the Ingress would get through a wildcard, or without naming a host. */
  overlaps(ingress: Ingress): readonly ForeignUse[] {
    const hosts = new Set(ingressHosts(ingress));
    const hasAllHosts = hasRuleWithoutHost(ingress) || ingress.spec.defaultBackend !== undefined;
    // The proxy tries wildcards, and then rules without a host, for the paths that a host does not route.
    const covered = Array.from(this.#byHost.keys()).filter(
      (host) => host !== anyHost && !hosts.has(host) && (hasAllHosts || hasRuleFor(ingress, wildcardOf(host))),
    );
    // These hosts take requests from a wildcard rule, because the proxy prefers an exact host to a wildcard.
    const belowWildcards = Array.from(hosts).filter(
      (host) => !hasRuleFor(ingress, wildcardOf(host)) && this.#isTakenFromWildcard(host, ingress),
    );
    return [
      ...belowWildcards.flatMap((host) => this.#findOverlap(ingress, host, wildcardOf(host))),
      ...(hasRuleWithoutHost(ingress) ? this.#findOverlap(ingress, "paths", anyHost) : []),
      ...this.#withUnroutedPaths(covered).flatMap((host) => this.#findOverlap(ingress, "unrouted paths", host)),
    ];
  }

  /** Whether a wildcard rule serves the host so far, because no Ingress other than `user` names the host. */
  #isTakenFromWildcard(host: string, user: Ingress): boolean {
    const wildcard = wildcardOf(host);
    const isNew = (this.#byHost.get(host) ?? []).every((each) => each === user);
    return isNew && (this.#byHost.get(wildcard) ?? []).some((each) => hasRuleFor(each, wildcard));
  }

  #findOverlap(ingress: Ingress, part: string, host: string): readonly ForeignUse[] {
    const owner = this.#findForeignOwner(host, ingress);
    if (owner === undefined) return [];
    const message = `it would get requests for ${host === anyHost ? "any host" : host}, which the Ingress ${ingressKey(owner)} serves: give each rule a host of your own and use no default backend, or ${formatSharingAdvice(ingress)}`;
    const trustedIn = owner.metadata.namespace ?? "";
    return [{ ingress, reason: "HostNotShared", target: `${part} of ${host}`, message, trustedIn }];
  }

  #withUnroutedPaths(hosts: readonly string[]): readonly string[] {
    if (hosts.length === 0) return hosts;
    this.#completeHosts ??= hostsWithAllPaths(this.#ingresses);
    return hosts.filter((host) => !this.#completeHosts?.has(host));
  }

  /** Returns the Ingress that owns the host; undefined if its namespace is `user`'s or shares the host with it. */
  #findForeignOwner(host: string, user: Ingress): Ingress | undefined {
    const { namespace = "" } = user.metadata;
    const naming = this.#byHost.get(host) ?? [];
    const [owner] = naming;
    const isShared = naming.some(
      (each) => each.metadata.namespace === owner?.metadata.namespace && isSharedWith(each, namespace),
    );
    return isShared || owner?.metadata.namespace === namespace ? undefined : owner;
  }
}

function hostsWithAllPaths(ingresses: readonly Ingress[]): ReadonlySet<string> {
  const { routes } = computeIngressRoutes(ingresses);
  const forAllPaths = routes.filter(({ path }) => path === undefined || (path.kind === "prefix" && path.key === ""));
  return new Set(forAllPaths.map(({ host }) => host));
}

function hasRuleFor({ spec: { rules = [] } }: Ingress, host: string | undefined): boolean {
  return rules.some((rule) => rule.host === host);
}

function hasRuleWithoutHost(ingress: Ingress): boolean {
  return hasRuleFor(ingress, undefined);
}

/** The wildcard that matches the host: `*.example.org` for `a.example.org`. */
function wildcardOf(host: string): string {
  return host.replace(/^[^.]+\./, "*.");
}

function formatSharingAdvice({ metadata }: Ingress): string {
  return `ask its owner to annotate that Ingress with ${sharedWithAnnotation}=${metadata.namespace}`;
}
