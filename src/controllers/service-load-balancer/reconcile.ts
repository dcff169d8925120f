/**
 * Writes the addresses of every LoadBalancer Service into its status: one from the fleet's range of the LAN, if the
 * ConfigMap `kube-system/load-balancer` names a range, or else those of the boards.
 */

import { type ConfigMap, configMapResource } from "../../api/kinds/config-map.ts";
import { type EndpointSlice, endpointSliceResource } from "../../api/kinds/discovery/endpoint-slice.ts";
import { type Node, nodeResource } from "../../api/kinds/node.ts";
import { type Service, serviceResource } from "../../api/kinds/service.ts";
import { formatTime } from "../../api/meta/time.ts";
import { ingressPortsAnnotation } from "../../api/services/ingress-ports.ts";
import { serviceNameLabel } from "../../api/services/service-endpoint.ts";
import { type Controller, done, type Outcome } from "../../client/controller.ts";
import type { ControllerContext } from "../../client/controller-context.ts";
import { defineController, versionsOf, watch } from "../../client/define-controller.ts";
import { EventRecorder } from "../../client/event-recorder.ts";
import type { Change } from "../../client/informer.ts";
import { objectKey } from "../../client/object-cache.ts";
import { sameJson } from "../../lib/same-json.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { LastingEvents } from "../lasting-events.ts";
import { StatusWriter } from "../status-writer.ts";
import { parseRanges } from "./address-ranges.ts";
import { requestedAddress } from "./address-wishes.ts";
import { type Assignment, assignAddresses } from "./assign-addresses.ts";
import { type PortConflict, portConflicts } from "./board-ports.ts";
import { balancerAddresses, isBalanced, planLoadBalancer } from "./plan.ts";

/** Delay after changes of nodes: boards that start together cause one write for each Service. */
const gatherMs = 1000;
const settingsKey = "kube-system/load-balancer";
/** For so long, the Ingresses leave an address that becomes free to its last holder, which may only be created again. */
const leftToHolderMs = 60_000;
const adviceWithoutRange = `the fleet has no addresses for Services, so the boards' own are used: create the ConfigMap ${settingsKey}, with a range of your LAN under the key addresses`;

/** `keptPorts` are the ports that boards do not forward on their own addresses. */
export function serviceLoadBalancerController(
  context: ControllerContext,
  keptPorts: readonly number[] = [],
  { isProxyService = () => false }: ControllerHooks = {},
): Controller {
  const { clock, informers } = context;
  const services = informers.for(serviceResource);
  const nodes = informers.for(nodeResource);
  const configMaps = informers.for(configMapResource);
  const slices = informers.for(endpointSliceResource);
  const status = new StatusWriter(context, serviceResource);
  const events = new LastingEvents(new EventRecorder(context, "service-load-balancer"));
  /** The Services of Ingresses that were refused an address, and since when one is free. */
  const freeSinceMs = new Map<string, number | undefined>();
  const balanced = () => Array.from(services.cache.values()).filter(isBalanced);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const service = services.cache.get(key);
    if (service === undefined || service.metadata.deletionTimestamp !== undefined) return done;
    const ranges = rangesOf(configMaps.cache.get(settingsKey));
    if (ranges === "invalid") return done;
    const conflict = ranges === undefined ? conflictOf(service) : undefined;
    events.report(service, { type: "Warning", reason: "PortTaken" }, conflict?.reason);
    const boards = conflict?.isServed === false ? [] : balancerAddresses(boardsFor(service));
    const assignment = ranges === undefined ? undefined : assignmentOf(service, ranges);
    const refusal = refusalOf(service, assignment);
    events.report(service, { type: "Warning", reason: "AllocationFailed" }, refusal);
    const yields = isProxyService(service) && requestedAddress(service) === undefined;
    const leftMs = yields ? untilFree(service, assignment) : 0;
    if (leftMs > 0) return { kind: "after", delayMs: leftMs };
    const next = planLoadBalancer(service, boards, assignment, formatTime(clock.nowMs()), isProxyService);
    return status.write(service, next, undefined, signal);
  }

  function conflictOf(service: Service): PortConflict | undefined {
    if (!isBalanced(service)) return undefined;
    const rivals = balanced().filter((each) => !isProxyService(each));
    const held = {
      ingress: new Set(Array.from(nodes.cache.values()).flatMap(ingressPortsOf)),
      kept: new Set(keptPorts),
    };
    return portConflicts(rivals, held).get(service.metadata.uid ?? "");
  }

  /** With the policy `Local`, a board without a pod of the Service would drop its traffic. */
  function boardsFor(service: Service): Iterable<Node> {
    if (!isBalanced(service) || !isLocal(service)) return nodes.cache.values();
    const own = Array.from(slices.cache.values()).filter((slice) => serviceKeyOf(slice) === objectKey(service));
    const serving = own
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter(({ conditions }) => (conditions?.serving ?? conditions?.ready) !== false);
    return serving.flatMap(({ nodeName = "" }) => nodes.cache.get(nodeName) ?? []);
  }

  /** Milliseconds for which the address that the Service would get is left to others. */
  function untilFree({ metadata: { uid = "" } }: Service, assignment: Assignment | undefined): number {
    if (assignment?.kind === "refused") freeSinceMs.set(uid, undefined);
    if (assignment?.kind !== "assigned" || !freeSinceMs.has(uid)) return 0;
    const nowMs = clock.monotonicMs();
    const sinceMs = freeSinceMs.get(uid) ?? nowMs;
    const leftMs = sinceMs + leftToHolderMs - nowMs;
    if (leftMs > 0) freeSinceMs.set(uid, sinceMs);
    else freeSinceMs.delete(uid);
    return leftMs;
  }

  /** Undefined if the fleet has no range. An invalid one is reported, and changes nothing. */
  function rangesOf(settings: ConfigMap | undefined) {
    const ranges = parseRanges(settings?.data?.["addresses"] ?? "");
    const isInvalid = typeof ranges === "string";
    if (settings !== undefined) {
      const advice = isInvalid ? `${ranges}: correct data.addresses` : undefined;
      events.report(settings, { type: "Warning", reason: "InvalidAddressRange" }, advice);
    }
    if (isInvalid) return "invalid";
    return ranges.length === 0 ? undefined : ranges;
  }

  function assignmentOf(service: Service, ranges: Parameters<typeof assignAddresses>[1]): Assignment | undefined {
    if (!isBalanced(service)) return undefined;
    const boards = Array.from(nodes.cache.values()).flatMap((node) => node.status.addresses ?? []);
    const taken = new Set(boards.map(({ address }) => address));
    return assignAddresses(balanced(), ranges, taken, isProxyService).get(service.metadata.uid ?? "");
  }

  const all = () => balanced().map(objectKey);
  return defineController(context, {
    name: "service-load-balancer",
    // One by one: each assignment depends on those before it.
    concurrency: 1,
    for: serviceResource,
    watches: [
      watch(nodes, (change) => (changesAddresses(change) ? all() : []), gatherMs),
      watch(configMaps, ({ key }) => (key === settingsKey ? all() : [])),
      watch(slices, ({ object }) => (isLocal(services.cache.get(serviceKeyOf(object))) ? [serviceKeyOf(object)] : [])),
      // An address that another Service waits for may be free now.
      watch(services, (change) => (change.type !== "added" && versionsOf(change).some(isBalanced) ? all() : [])),
    ],
    reconcile,
  });
}

/** Why the Service has no address of its own, or not the one that it asks for. */
function refusalOf(service: Service, assignment: Assignment | undefined): string | undefined {
  if (assignment !== undefined) return assignment.kind === "refused" ? assignment.reason : undefined;
  return isBalanced(service) && requestedAddress(service) !== undefined ? adviceWithoutRange : undefined;
}

function changesAddresses(change: Change<Node>): boolean {
  const offerOf = (node: Node) => [...balancerAddresses([node]), ...ingressPortsOf(node)];
  const before = change.type === "added" ? [] : offerOf(change.type === "updated" ? change.old : change.object);
  return !sameJson(before, change.type === "deleted" ? [] : offerOf(change.object));
}

function isLocal(service: Service | undefined): boolean {
  return service?.spec.externalTrafficPolicy === "Local";
}

function serviceKeyOf({ metadata }: EndpointSlice): string {
  return `${metadata.namespace}/${metadata.labels?.[serviceNameLabel]}`;
}

function ingressPortsOf({ metadata }: Node): readonly number[] {
  return metadata.annotations?.[ingressPortsAnnotation]?.split(",").map(Number).filter(Boolean) ?? [];
}
