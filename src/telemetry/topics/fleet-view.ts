/** The fleet as one voter sees it at one moment: the input of all topics. */
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Availability } from "#protocol/telemetry/node-telemetry.ts";
import type { PodPorts } from "#protocol/telemetry/open-ports.ts";

export interface FleetVoter {
  readonly id?: string;
  readonly node: string;
  /** The address of the voter's control broker, such as `10.99.0.1:8883`. */
  readonly address: string;
  readonly role: "voter" | "learner";
}

export interface FleetLeadership {
  /** The leader's node name; absent while no leader is known. */
  readonly node?: string;
  readonly term: number;
}

/** When something has happened, by this voter's monotonic clock. */
export interface Sighting {
  readonly ms: number;
  /** The voter could not watch, so this is only the latest possible time. */
  readonly mayBeEarlier: boolean;
}

/** Whether a board is connected to the fleet, and since when, if this voter saw the change. */
export interface BoardPresence {
  readonly state: Availability;
  readonly since?: string;
  readonly change?: Sighting;
}

/** An offline board that may still run its pods, such as one whose whole site is away. */
export interface UnknownBoard {
  readonly since: string;
  readonly reason: string;
}

export interface FleetView {
  readonly name: string;
  readonly version: string;
  readonly leadership: FleetLeadership;
  readonly voters: readonly FleetVoter[];
  readonly nodes: readonly Node[];
  readonly presence: (node: string) => BoardPresence;
  readonly findUnknownBoard?: (node: string) => UnknownBoard | undefined;
  /** The ports at which a pod listens; undefined if its board has not reported them. */
  readonly findPorts?: (pod: Pod) => PodPorts | undefined;
  /** The current time by this voter's clock, in milliseconds since 1970. */
  readonly nowMs: number;
}

export function isOfflineIn({ presence }: Pick<FleetView, "presence">): (node: string) => boolean {
  return (node) => presence(node).state === "offline";
}
