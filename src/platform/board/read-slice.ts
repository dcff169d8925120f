/**
 * Reads nodes and voters from a board's slice, for the network, the link and measurements. Objects that do not
 * parse are ignored.
 */
import { z } from "zod";
import type { MeshGauge } from "#agent/telemetry/ports.ts";
import { kernelDate } from "#lib/dates.ts";
import type { BoardNetwork } from "#network/board-network.ts";
import type { LanBoard } from "#network/lan-addresses/plan.ts";
import type { MeshNode, MeshVoter } from "#network/render/mesh.ts";
import { isDoorbell } from "#network/render/peer-changes.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { type DismissedVoter, dismissedVoterSchema } from "#protocol/recovery-exchange.ts";
import type { BoardIdentity } from "../host/board-identity.ts";

const meshNodeSchema = z.object({
  kind: z.literal("Node"),
  metadata: z.object({
    name: z.string(),
    creationTimestamp: z.string().optional(),
    labels: z.record(z.string(), z.string()).optional(),
    annotations: z.record(z.string(), z.string()).optional(),
  }),
  spec: z.object({ podCIDR: z.string().optional() }).optional(),
});

const fleetSchema = z.object({
  kind: z.literal("Fleet"),
  spec: z.object({
    voters: z.array(
      z.object({
        node: z.string().default(""),
        address: z.string(),
        isRekeyed: z.boolean().optional(),
        isOffline: z.boolean().optional(),
      }),
    ),
    formerVoters: z.array(z.string()).optional(),
    dismissed: z.array(dismissedVoterSchema).optional(),
  }),
});

export function nodesOfSlice(objects: readonly SliceObject[]): readonly MeshNode[] {
  return objects.flatMap((object) => meshNodeSchema.safeParse(object).data ?? []);
}

export interface SliceVoter extends MeshVoter {
  /** The address of the voter's control broker. */
  readonly address: string;
}

/** Reads the voters from the slice's Fleet object. Returns an empty list if there is none. */
export function votersOfSlice(objects: readonly SliceObject[]): readonly SliceVoter[] {
  return objects.flatMap((object) => fleetSchema.safeParse(object).data?.spec.voters ?? []);
}

/** Reads the ids of the voters that lost their vote in a recovery. */
export function formerVotersOfSlice(objects: readonly SliceObject[]): readonly string[] {
  return objects
    .filter(({ kind }) => kind === "Fleet")
    .flatMap((object) => fleetSchema.safeParse(object).data?.spec.formerVoters ?? []);
}

/** Reads the former voters that may still return with their vote. */
export function dismissedVotersOfSlice(objects: readonly SliceObject[]): readonly DismissedVoter[] {
  return objects
    .filter(({ kind }) => kind === "Fleet")
    .flatMap((object) => fleetSchema.safeParse(object).data?.spec.dismissed ?? []);
}

export function isSliceOfRekeyedFleet(objects: readonly SliceObject[]): boolean {
  return objects
    .filter(({ kind }) => kind === "Fleet")
    .some((object) => fleetSchema.safeParse(object).data?.spec.voters.some(({ isRekeyed }) => isRekeyed));
}

/** This board's own control broker; undefined if it is not a voter. */
export function ownBrokerAddress({ voterId, address, ports }: BoardIdentity): string | undefined {
  return voterId === undefined ? undefined : `${address}:${ports.mqtt}`;
}

const boardSchema = z.object({
  kind: z.literal("Node"),
  metadata: z.object({ name: z.string() }),
  status: z.object({ addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]) }),
});

/** All boards with an address. */
export function boardsOfSlice(objects: readonly SliceObject[]): readonly LanBoard[] {
  return objects
    .flatMap((object) => boardSchema.safeParse(object).data ?? [])
    .flatMap(({ metadata: { name }, status }) =>
      status.addresses.flatMap(({ type, address }) => (type === "InternalIP" ? [{ node: name, address }] : [])),
    );
}

/** Adapts the network's traffic counters to the `MeshGauge` interface. */
export function meshGauge(network: Pick<BoardNetwork, "traffic">): MeshGauge {
  return {
    async peers() {
      return (await network.traffic()).map(({ node, endpoint, handshakeSeconds, receivedBytes, sentBytes }) => ({
        node,
        ...(endpoint !== undefined && !isDoorbell(endpoint) && { endpoint }),
        ...(handshakeSeconds !== undefined && { handshakeMs: kernelDate(handshakeSeconds * 1000) }),
        receivedBytes,
        sentBytes,
      }));
    },
  };
}
