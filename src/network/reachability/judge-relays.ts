/** Decides whether a board lacks a relay that it needs. */
import type { Fault } from "#lib/parts/fault.ts";
import type { MeshPeer } from "../render/mesh.ts";
import { withRetryAdvice } from "./judge-tunnel.ts";
import type { QuietFindings } from "./quiet-paths.ts";

const noRelay: Fault = {
  reason: "RelayUnreachable",
  message: "pods cannot reach some boards: their packets need a voter as a relay, and voter-only machines do not relay",
  remedy: "give a vote to a board that all sites reach: bramble voters add NAME",
  condition: "Degraded",
};

/** Call it only while the board is connected to the fleet. The message names no plain board, so it stays as those come and go. */
export function judgeRelays(
  peers: readonly MeshPeer[],
  { silentVoters, hasSilentCaller }: QuietFindings,
  isMetered: boolean,
): Fault | undefined {
  const voters = peers.filter(({ quiet }) => quiet.isVoter);
  if (voters.length === 0) return hasSilentCaller ? noRelay : undefined;
  const areAllSilent = silentVoters.length === voters.length;
  const isStranded = ({ quiet }: MeshPeer) => !quiet.isDirect && (areAllSilent || !quiet.hasRelay);
  if (silentVoters.length === 0 || !peers.some(isStranded)) return undefined;
  const names = silentVoters.join(", ");
  const ports = new Set(voters.flatMap(({ endpoint }) => endpoint?.split(":")[1] ?? []));
  return {
    reason: "RelayUnreachable",
    message: `pods cannot reach boards in other networks: their packets need a voter as a relay, and the WireGuard tunnel gets no answer from ${names}`,
    remedy: withRetryAdvice(
      `let this board send to UDP port ${Array.from(ports).join(", ")} of ${names}: open it in the site's firewall, and forward it at the voter's router`,
      isMetered,
    ),
    condition: "Degraded",
  };
}
