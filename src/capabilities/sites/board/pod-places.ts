/** Turns the site's decisions into the pods that this board lays over the fleet's endpoints. */
import type { NeighbourPod } from "#agent/services/neighbour-pod.ts";
import type { Node } from "#api/kinds/node.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import { includesAddress, parsePrefix } from "#lib/ipv4.ts";
import type { StandbyOrder } from "../contract/standby-order.ts";
import type { PodEndpoint } from "./decision/messages.ts";

/** After an adoption, the fleet needs a moment to get the pod's status and to send its endpoint to every board. */
const afterAdoptionMs = 15_000;

export interface PlacedOrder {
  readonly order: StandbyOrder;
  /** The board that runs the pod. */
  readonly runner: string;
  /** The runner's word; undefined while it is unknown, as when its bramble restarts. */
  readonly endpoint: PodEndpoint | undefined;
}

export interface PlaceFacts {
  /** The name of this board. */
  readonly node: string;
  readonly findNode: (name: string) => Node | undefined;
  /** Whether the fleet keeps this board's endpoints up to date. */
  readonly isLinked: boolean;
  readonly nowMs: number;
}

interface Place extends PlacedOrder {
  readonly replaces: NeighbourPod["replaces"];
  /** Set once the fleet has adopted the takeover: the time from which its own endpoint counts again. */
  readonly untilMs?: number;
}

export class PodPlaces {
  /** The pods that a standby has taken over, by uid. */
  #moved: ReadonlyMap<string, Place> = new Map();

  /** Whether the result of `update` will change with time alone. */
  get isExpiring(): boolean {
    return this.#moved.values().some(({ untilMs }) => untilMs !== undefined);
  }

  update(placed: readonly PlacedOrder[], facts: PlaceFacts): readonly NeighbourPod[] {
    const moved = new Map<string, Place>();
    const unmoved: Place[] = [];
    for (const { order, runner, endpoint: claimed } of placed) {
      const isOwnAddress = claimed !== undefined && isAddressOf(facts.findNode(runner), claimed.address, order);
      const endpoint = isOwnAddress && runner !== facts.node ? claimed : undefined;
      const place = { order, runner, endpoint, replaces: { node: order.spec.holder, address: order.pod.podIP } };
      const move = this.#followMove(place, facts.nowMs);
      if (move !== undefined) moved.set(order.spec.podUid, move);
      else if (endpoint !== undefined && !facts.isLinked) unmoved.push(place);
    }
    this.#moved = moved;
    return [...moved.values(), ...unmoved].map((place) => ({ pod: buildPod(place), replaces: place.replaces }));
  }

  #followMove(place: Place, nowMs: number): Place | undefined {
    const { order, runner } = place;
    const known = this.#moved.get(order.spec.podUid);
    const before = known?.runner === runner ? known : undefined;
    const endpoint = place.endpoint ?? before?.endpoint;
    if (runner !== order.spec.holder) return { ...place, endpoint };
    if (before === undefined) return undefined;
    const { untilMs = nowMs + afterAdoptionMs } = before;
    return nowMs < untilMs ? { ...before, order, endpoint, untilMs } : undefined;
  }
}

/** A board may name only an address of its own, so that it cannot send the pod's clients anywhere else. */
function isAddressOf(board: Node | undefined, address: string, { pod }: StandbyOrder): boolean {
  if (pod.hostNetwork === true) return board?.status.addresses?.some((one) => one.address === address) === true;
  const range = parsePrefix(board?.spec.podCIDR ?? "");
  return range !== undefined && includesAddress(range, address);
}

function buildPod({ order, runner, endpoint }: Place): Pod {
  const { labels, ports, podIP: _, ...spec } = order.pod;
  const ready = { type: "Ready", status: endpoint?.isReady === true ? "True" : "False" };
  return podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...order.metadata, labels },
    spec: { ...spec, nodeName: runner, containers: [{ name: "all", ports }] },
    status: { phase: "Running", conditions: [ready], ...(endpoint !== undefined && { podIP: endpoint.address }) },
  });
}
