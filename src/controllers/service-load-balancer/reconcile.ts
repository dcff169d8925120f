/**
 * Writes the addresses of every LoadBalancer Service into its status: one from the fleet's range of the LAN, if the
 * ConfigMap `kube-system/load-balancer` names a range, or else those of the boards.
 */

import { type ConfigMap, configMapResource } from "#api/kinds/config-map.ts";
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { formatTime } from "#api/meta/time.ts";
import { findFixedLanAddress } from "#api/services/fixed-addresses.ts";
import { ingressPortsAnnotation } from "#api/services/ingress-ports.ts";
import { serviceNameLabel } from "#api/services/service-endpoint.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Change } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { LastingEvents } from "../lasting-events.ts";
import { StatusWriter } from "../status-writer.ts";
import { parseRanges } from "./address-ranges.ts";
import { requestedAddress } from "./address-wishes.ts";
import { type Assignment, assignAddresses } from "./assign-addresses.ts";
import { findPortConflicts, type PortConflict } from "./board-ports.ts";
import { balancerAddresses, isBrambleLoadBalancer, planLoadBalancer, takenPortsOf, withTakenPorts } from "./plan.ts";

/** Delay after changes of nodes: boards that start together cause one write for each Service. */
const gatherMs = 1000;
const settingsKey = "kube-system/load-balancer";
/** How long an Ingress Service waits before it takes a freed address: the last holder may be created again. */
const leftToHolderMs = 60_000;
const adviceWithoutRange = `the fleet has no addresses for Services, so the boards' own are used: create the ConfigMap ${settingsKey}, with a range of your LAN under the key addresses`;

/** Creates the controller for LoadBalancer Services. Boards do not forward `keptPorts` on their own addresses. */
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
  /** For each Ingress Service that was refused an address: since when an address has been free. */
  const freeSinceMs = new Map<string, number | undefined>();
  const loadBalancerServices = () => Array.from(services.cache.values()).filter(isBrambleLoadBalancer);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const service = services.cache.get(key);
    if (service === undefined || service.metadata.deletionTimestamp !== undefined) return done;
    events.report(service, { type: "Normal", reason: "HasExternalIPs" }, describeExternalIps(service));
    const ranges = readAddressRanges(configMaps.cache.get(settingsKey));
    if (ranges === "invalid") return done;
    const conflict = ranges === undefined ? findPortConflict(service) : undefined;
    events.report(service, { type: "Warning", reason: "PortTaken" }, conflict?.reason);
    const boards = conflict?.isServed === false ? [] : balancerAddresses(boardsServing(service));
    const assignment = ranges === undefined ? undefined : assignAddressTo(service, ranges);
    const refusal = explainAddressRefusal(service, assignment);
    events.report(service, { type: "Warning", reason: "AllocationFailed" }, refusal);
    const yields = isProxyService(service) && requestedAddress(service) === undefined;
    const leftMs = yields ? freedAddressWaitMs(service, assignment) : 0;
    if (leftMs > 0) return { kind: "after", delayMs: leftMs };
    const next = planLoadBalancer(service, boards, assignment, formatTime(clock.now()), isProxyService);
    return status.write(service, withTakenPorts(next, service, nodes.cache.values()), undefined, signal);
  }

  function findPortConflict(service: Service): PortConflict | undefined {
    if (!isBrambleLoadBalancer(service)) return undefined;
    const rivals = loadBalancerServices().filter((each) => !isProxyService(each));
    const held = {
      ingress: new Set(Array.from(nodes.cache.values()).flatMap(ingressPortsOf)),
      kept: new Set(keptPorts),
    };
    return findPortConflicts(rivals, held).get(service.metadata.uid ?? "");
  }

  /** Returns the boards that may serve the Service. With the policy `Local`, one without its pod would drop traffic. */
  function boardsServing(service: Service): Iterable<Node> {
    if (!isBrambleLoadBalancer(service) || !hasLocalTrafficPolicy(service)) return nodes.cache.values();
    const own = Array.from(slices.cache.values()).filter((slice) => serviceKeyOf(slice) === objectKey(service));
    const serving = own
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter(({ conditions }) => (conditions?.serving ?? conditions?.ready) !== false);
    return serving.flatMap(({ nodeName = "" }) => nodes.cache.get(nodeName) ?? []);
  }

  /** Returns how long the Service must still wait before it takes an address that has become free. */
  function freedAddressWaitMs({ metadata: { uid = "" } }: Service, assignment: Assignment | undefined): number {
    if (assignment?.kind === "refused") freeSinceMs.set(uid, undefined);
    if (assignment?.kind !== "assigned" || !freeSinceMs.has(uid)) return 0;
    const nowMs = clock.monotonicMs();
    const sinceMs = freeSinceMs.get(uid) ?? nowMs;
    const leftMs = sinceMs + leftToHolderMs - nowMs;
    if (leftMs > 0) freeSinceMs.set(uid, sinceMs);
    else freeSinceMs.delete(uid);
    return leftMs;
  }

  /** Reads the address ranges; undefined if there are none. Reports invalid ranges in an Event. */
  function readAddressRanges(settings: ConfigMap | undefined) {
    const ranges = parseRanges(settings?.data?.["addresses"] ?? "");
    const isInvalid = typeof ranges === "string";
    if (settings !== undefined) {
      const advice = isInvalid ? `${ranges}: correct data.addresses` : undefined;
      events.report(settings, { type: "Warning", reason: "InvalidAddressRange" }, advice);
    }
    if (isInvalid) return "invalid";
    return ranges.length === 0 ? undefined : ranges;
  }

  function assignAddressTo(service: Service, ranges: Parameters<typeof assignAddresses>[1]): Assignment | undefined {
    if (!isBrambleLoadBalancer(service)) return undefined;
    const boards = Array.from(nodes.cache.values()).flatMap((node) => node.status.addresses ?? []);
    const fixed = Array.from(services.cache.values()).flatMap((each) => findFixedLanAddress(each) ?? []);
    const taken = new Set(boards.map(({ address }) => address));
    const assignments = assignAddresses(loadBalancerServices(), ranges, taken, isProxyService, new Set(fixed));
    return assignments.get(service.metadata.uid ?? "");
  }

  const loadBalancerKeys = () => loadBalancerServices().map(objectKey);
  return defineController(context, {
    name: "service-load-balancer",
    // Reconcile one Service at a time, because each assignment depends on the earlier ones.
    concurrency: 1,
    for: serviceResource,
    watches: [
      watch(nodes, (change) => (changesAddresses(change) ? loadBalancerKeys() : []), gatherMs),
      watch(configMaps, ({ key }) => (key === settingsKey ? loadBalancerKeys() : [])),
      watch(slices, ({ object }) =>
        hasLocalTrafficPolicy(services.cache.get(serviceKeyOf(object))) ? [serviceKeyOf(object)] : [],
      ),
      // Reconcile all load balancers when one changes: it may have freed an address that another waits for.
      watch(services, (change) =>
        change.type !== "added" && oldAndNewObjects(change).some(isBrambleLoadBalancer) ? loadBalancerKeys() : [],
      ),
    ],
    reconcile,
  });
}

/** Returns an event message if the Service has `externalIPs`. It is unknown who has set them, so all are reported. */
function describeExternalIps({ spec: { externalIPs = [] } }: Service): string | undefined {
  if (externalIPs.length === 0) return undefined;
  return `it asks every board for the traffic of ${externalIPs.join(", ")}, which needs the right to use externalips.bramble.io: remove spec.externalIPs if no administrator has agreed`;
}

/** Why the Service has no address of its own, or not the one that it asks for. */
function explainAddressRefusal(service: Service, assignment: Assignment | undefined): string | undefined {
  if (assignment !== undefined) return assignment.kind === "refused" ? assignment.reason : undefined;
  return isBrambleLoadBalancer(service) && requestedAddress(service) !== undefined ? adviceWithoutRange : undefined;
}

function changesAddresses(change: Change<Node>): boolean {
  const offerOf = (node: Node) => [...balancerAddresses([node]), ...ingressPortsOf(node), ...takenPortsOf(node)];
  const before = change.type === "added" ? [] : offerOf(change.type === "updated" ? change.old : change.object);
  return !sameJson(before, change.type === "deleted" ? [] : offerOf(change.object));
}

function hasLocalTrafficPolicy(service: Service | undefined): boolean {
  return service?.spec.externalTrafficPolicy === "Local";
}

function serviceKeyOf({ metadata }: EndpointSlice): string {
  return `${metadata.namespace}/${metadata.labels?.[serviceNameLabel]}`;
}

function ingressPortsOf({ metadata }: Node): readonly number[] {
  return metadata.annotations?.[ingressPortsAnnotation]?.split(",").map(Number).filter(Boolean) ?? [];
}
