/** Turns sites that can only answer 503, or whose name is taken, into problems of `attention`, one for each cause. Pure. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { Service } from "#api/kinds/service.ts";
import { parseTime } from "#api/meta/time.ts";
import { findServicePort } from "#api/services/ingress-backend.ts";
import { hasSelector, lacksTargetPort, selectsPod } from "#api/services/service-endpoint.ts";
import { isFromFuture } from "#lib/dates.ts";
import { hashName } from "#lib/hash-name.ts";
import type { Findings, Trouble } from "#telemetry/attention/trouble.ts";
import type { IngressProblem, IngressRoute } from "../../contract/ingress-routes.ts";
import { findRouteProblems, type RouteInputs } from "./route-problems.ts";
import { findRefusedNames, findTakenNames } from "./taken-names.ts";

export interface SiteInputs extends RouteInputs {
  readonly pods: readonly Pod[];
  /** The boards that are online. */
  readonly boards: readonly Node[];
  /** Whether an EndpointSlice has an address for the Service `<namespace>/<name>`. */
  hasEndpoints(key: string): boolean;
  readonly nowMs: number;
}

/** The time for a new Ingress's Service and Secret to follow it. */
const graceMs = 10_000;
/** The reasons of the problems with which the proxy refuses every request of a route. */
const refusals: ReadonlySet<string> = new Set([
  "AccessNotRestricted",
  "NoEndpoints",
  "PasswordsUnusable",
  "ServiceNotFound",
  "ServiceNotSupported",
  "ServicePortNotFound",
  "SignInUnusable",
]);

/** A workload that is stopped or starting has no entry here, and a failing one has its own. */
export function findBrokenSites(found: Findings, ingresses: readonly Ingress[], world: SiteInputs): void {
  const { routes, problems } = findRouteProblems(ingresses, world);
  const all = [...problems, ...routes.flatMap((route) => findEndpointProblem(route, world) ?? [])];
  const causes = Map.groupBy(
    [
      ...all.filter(({ reason }) => refusals.has(reason)),
      ...findTakenNames(ingresses, world.boards),
      ...findRefusedNames(ingresses, world.boards),
    ],
    ({ ingress, message }) => `site.${ingress.metadata.namespace}.${hashName(message)}`,
  );
  for (const [id, group] of causes) {
    const [first] = group;
    if (first === undefined) continue;
    const fromMs = (parseTime(first.ingress.metadata.creationTimestamp ?? "") ?? 0) + graceMs;
    found.addFrom(id, describeSites(first, group), isFromFuture(fromMs, world.nowMs) ? 0 : fromMs);
  }
  for (const route of routes) addSiteToEmptyService(found, route);
}

/** Describes one cause. `group` has its problem on each Ingress, and `first` names the Ingress to show. */
function describeSites(first: IngressProblem, group: readonly IngressProblem[]): Trouble {
  const { namespace = "", name } = first.ingress.metadata;
  const command = `bramble edit ingress ${name} -n ${namespace}`;
  return {
    severity: "warning",
    title: `The web site ${namespace}/${name} ${refusals.has(first.reason) ? "answers 503" : "cannot have its name"}`,
    advice: `${first.message.charAt(0).toUpperCase()}${first.message.slice(1)}. To change the Ingress: ${command}`,
    command,
    namespace,
    kind: "Ingress",
    name,
    ingresses: [...new Set(group.map(({ ingress }) => ingress.metadata.name))],
  };
}

/** A Service whose selector matches nothing is a problem already, which then names its sites. */
function addSiteToEmptyService(found: Findings, { ingress: { metadata }, service }: IngressRoute): void {
  const id = `service.${metadata.namespace}.${service.name}`;
  const trouble = found.troubles.get(id);
  if (trouble === undefined || trouble.ingresses?.includes(metadata.name)) return;
  const { title, ingresses } = trouble;
  found.add(id, {
    ...trouble,
    title: ingresses === undefined ? `${title}, so the web site ${metadata.name} answers 503` : title,
    ingresses: [...(ingresses ?? []), metadata.name],
  });
}

function findEndpointProblem({ ingress, service: backend }: IngressRoute, world: SiteInputs) {
  const key = `${ingress.metadata.namespace ?? ""}/${backend.name}`;
  const service = world.service(key);
  const port = findServicePort(service?.spec.ports ?? [], backend.port);
  if (service === undefined || port === undefined || service.spec.type === "ExternalName") return undefined;
  const problem = (why: string): IngressProblem => ({
    ingress,
    reason: "NoEndpoints",
    message: `requests get 503, because ${why}`,
  });
  if (!hasSelector(service.spec))
    return world.hasEndpoints(key)
      ? undefined
      : problem(`Service ${key} has neither a selector nor an EndpointSlice with an address: add one of them`);
  if (typeof port.targetPort !== "string" || !lacksTargetPort(port, listPods(service, world.pods))) return undefined;
  return problem(`no pod of Service ${key} has a port named ${port.targetPort}: correct the Service's targetPort`);
}

function listPods({ metadata, spec }: Service, pods: readonly Pod[]): readonly Pod[] {
  return pods.filter(
    (pod) => pod.metadata.namespace === metadata.namespace && !isPodFinished(pod) && selectsPod(spec, pod),
  );
}
