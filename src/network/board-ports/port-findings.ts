/** Describes the conflicts over a board's ports, for the Services and pods concerned and for the board. Pure. */
import { formatPorts, portTakenRemedy, type TakenPort } from "#api/services/taken-ports.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { RefusalSubject } from "../kernel-support/ports.ts";
import type { PortClaim } from "../services/port-claims.ts";
import { allAddresses, isIpv6, isLoopback, overlaps, type PortConflict, portKey } from "./plan.ts";

export interface PortFinding extends Fault {
  readonly subject: RefusalSubject;
}

/** Limits the size of the Node. */
const takenPortsMax = 200;

const portTaken = { reason: "PortTaken", remedy: portTakenRemedy };
const programCutOff = {
  reason: "ProgramCutOff",
  remedy: "give one of the two another port, or stop that program or container",
};

/** One finding for each Service or pod and each of its rivals. `nameOf` returns texts such as `Service home/web`. */
export function describeConflicts(
  claims: readonly PortClaim[],
  conflicts: readonly PortConflict[],
  nameOf: (subject: RefusalSubject) => string,
): readonly PortFinding[] {
  const byPort = Map.groupBy(conflicts, portKey);
  const pairs = claims.flatMap((claim) => {
    // A program on loopback, such as a stub resolver, takes nothing from a port on all addresses.
    const rivals = (byPort.get(portKey(claim)) ?? []).filter(
      (each) => overlaps(claim, each) && (claim.address !== undefined || !isLoopback(each.address)),
    );
    const conflict = rivals.find((each) => !isIpv6(each)) ?? rivals[0];
    return conflict === undefined ? [] : [{ claim, conflict }];
  });
  const groups = Map.groupBy(pairs, ({ claim, conflict }) =>
    [nameOf(claim.subject), conflict.name, conflict.address, conflict.isForwarded].join("\0"),
  );
  return Array.from(groups.values()).flatMap((group) =>
    group.slice(0, 1).map(({ claim: { subject }, conflict }): PortFinding => {
      const ports = `${formatPorts(group.map(({ claim }) => claim))}${describePlace(conflict)}`;
      const message = conflict.isForwarded
        ? `${nameOf(subject)} has ${ports}, and gets the clients of ${conflict.name}`
        : `${conflict.name} has ${ports}, so ${nameOf(subject)} does not answer there`;
      return { subject, message, ...(conflict.isForwarded ? programCutOff : portTaken), condition: "Degraded" };
    }),
  );
}

/** One fault for each reason. */
export function toFaults(findings: readonly PortFinding[]): readonly Fault[] {
  return [portTaken, programCutOff].flatMap((kind): readonly Fault[] => {
    const messages = findings.filter(({ reason }) => reason === kind.reason).map(({ message }) => message);
    return messages.length === 0 ? [] : [{ ...kind, message: messages.sort().join("; "), condition: "Degraded" }];
  });
}

/** The claimed ports that other programs keep at the board's address. */
export function listTakenPorts(
  claims: readonly PortClaim[],
  conflicts: readonly PortConflict[],
  boardAddress: string,
): readonly TakenPort[] {
  const claimed = new Set(claims.filter(({ address = boardAddress }) => address === boardAddress).map(portKey));
  return conflicts
    .filter((each) => !each.isForwarded && [allAddresses, boardAddress].includes(each.address))
    .filter((each) => claimed.has(portKey(each)))
    .slice(0, takenPortsMax)
    .map(({ port, protocol, name }) => ({ port, protocol, holder: name }));
}

function describePlace(conflict: PortConflict): string {
  if (isIpv6(conflict)) return " for IPv6";
  return conflict.address === allAddresses ? "" : ` at ${conflict.address}`;
}
