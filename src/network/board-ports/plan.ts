/** Decides who gets a port of the board that both the fleet and another program want: whoever had it first. Pure. */
import { z } from "zod";
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import type { BoardPort, PortClaim, PortGrant } from "../services/port-claims.ts";

/** The address of a holder that listens on all IPv4 addresses. */
export const allAddresses = "0.0.0.0";

/** A holder keeps its port for this long after it has ended, so that a restart does not cost it the port. */
const restartMs = 60_000;
/** The same after Bramble's own start: at a boot, the holder may start much later. */
export const bootMs = 300_000;
/** A decision outlasts its claim for this long, so that the next pod of a workload inherits it. */
const unclaimedMs = 600_000;

const holderSchema = z.object({
  protocol: z.enum(["TCP", "UDP"]),
  port: z.number(),
  /** An IPv4 address, or an IPv6 address if the holder has the port only for IPv6. */
  address: z.string(),
  /** Such as `the program nginx`. */
  name: z.string(),
});
export type PortHolder = z.infer<typeof holderSchema>;

export const conflictSchema = holderSchema.extend({
  /** Whether the fleet had the port first, and keeps it. */
  isForwarded: z.boolean(),
});
export type PortConflict = z.infer<typeof conflictSchema>;

export interface TimedConflict extends PortConflict {
  /** When the conflict ends; set while the holder is missing. */
  readonly freeAtMs: number | undefined;
  /** When the conflict is forgotten; set while nothing claims the port. */
  readonly forgetAtMs: number | undefined;
}

export interface PortFacts {
  readonly claims: readonly PortClaim[];
  readonly holders: readonly PortHolder[];
  /** The result of the previous plan, or the conflicts that an earlier process has stored. */
  readonly conflicts: readonly TimedConflict[];
  /** Whether the board has forwarded this claim until now. */
  readonly wasForwarded: (claim: PortClaim) => boolean;
  readonly nowMs: number;
}

export function planConflicts({
  claims,
  holders,
  conflicts,
  wasForwarded,
  nowMs,
}: PortFacts): readonly TimedConflict[] {
  const claimsByPort = Map.groupBy(claims, portKey);
  const rivalsOf = (holder: PortHolder) =>
    (claimsByPort.get(portKey(holder)) ?? []).filter((claim) => overlaps(claim, holder));
  const present = new Map(holders.map((holder) => [holderKey(holder), holder]));
  const next = new Map<string, TimedConflict>();
  for (const conflict of conflicts) {
    const holder = present.get(holderKey(conflict));
    const freeAtMs = holder === undefined ? (conflict.freeAtMs ?? nowMs + restartMs) : undefined;
    const forgetAtMs = rivalsOf(conflict).length === 0 ? (conflict.forgetAtMs ?? nowMs + unclaimedMs) : undefined;
    if ([freeAtMs, forgetAtMs].some((endMs) => endMs !== undefined && endMs <= nowMs)) continue;
    next.set(holderKey(conflict), { ...conflict, ...holder, freeAtMs, forgetAtMs });
  }
  for (const [key, holder] of present) {
    const rivals = rivalsOf(holder);
    if (next.has(key) || rivals.length === 0) continue;
    const isForwarded = !isIpv6(holder) && rivals.some(wasForwarded);
    next.set(key, { ...holder, isForwarded, freeAtMs: undefined, forgetAtMs: undefined });
  }
  return [...next.values()];
}

/** `conflicts` are those of the claim's port. */
export function planGrant(claim: PortClaim, conflicts: readonly PortConflict[]): PortGrant | undefined {
  const left = conflicts.filter((each) => !each.isForwarded && !isIpv6(each) && overlaps(claim, each));
  if (left.some(({ address }) => address === allAddresses || address === claim.address)) return undefined;
  return { spared: left.map(({ address }) => address) };
}

/**
 * The ports to relay from IPv6. The relay hides the client's address, so it serves only ports that admit every client.
 * It also stays away from a port that another program uses, whose next start would fail otherwise.
 */
export function planIpv6Ports(
  claims: readonly PortClaim[],
  conflicts: readonly PortConflict[],
  isolatedPods: readonly IsolatedPod[],
  boardAddress: string,
): readonly BoardPort[] {
  const contested = new Set(conflicts.filter((each) => !isLoopback(each.address)).map(portKey));
  const admitsAll = ({ isOpen, protocol, targets }: PortClaim) =>
    isOpen && targets.every((target) => admitsAnyClient(isolatedPods, protocol, target));
  const atBoard = claims.filter(({ address = boardAddress }) => address === boardAddress);
  return Array.from(Map.groupBy(atBoard, portKey)).flatMap(([key, ofPort]) => {
    const published = ofPort.find(({ subject, address }) => subject.kind === "Service" || address === undefined);
    if (published === undefined || contested.has(key) || !ofPort.every(admitsAll)) return [];
    const { protocol, port, isPublic } = published;
    return [{ protocol, port, ...(isPublic && { isPublic }) }];
  });
}

function admitsAnyClient(
  pods: readonly IsolatedPod[],
  protocol: BoardPort["protocol"],
  { address, port }: PortClaim["targets"][number],
): boolean {
  const rules = pods.find((pod) => pod.address === address)?.ingress;
  if (rules === undefined) return true;
  return rules.some(({ peers, ports }) => {
    const isForAll = peers?.blocks.some(({ cidr, except }) => cidr === "0.0.0.0/0" && except.length === 0) ?? true;
    const hasPort = ports?.some(
      (each) => each.protocol === protocol && "first" in each && each.first <= port && port <= each.last,
    );
    return isForAll && hasPort !== false;
  });
}

/** Whether both want the same clients. They must have the same port. */
export function overlaps({ subject, address }: PortClaim, holder: PortHolder): boolean {
  if (isIpv6(holder)) return !isLoopback(holder.address) && (subject.kind === "Service" || address === undefined);
  return address === undefined || holder.address === allAddresses || holder.address === address;
}

export function isIpv6({ address }: PortHolder): boolean {
  return address.includes(":");
}

export function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === "::1";
}

export function portKey({ protocol, port }: BoardPort): string {
  return `${port}/${protocol}`;
}

function holderKey(holder: PortHolder): string {
  return `${holder.address} ${portKey(holder)}`;
}
