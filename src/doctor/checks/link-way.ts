/** Which way the board's link takes. */
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";

/** `way` describes that of the last connection; it is undefined for a voter's MQTT port. */
export function checkLinkWay(way: string | undefined, health: HostFacts["health"]): readonly Finding[] {
  if (way === undefined || health.some(({ reason }) => reason === "NoWayToVoter")) return [];
  return [
    {
      check: "link-way",
      severity: "note",
      what: `this board reaches the fleet at ${way}`,
      why: "no voter answers at its MQTT port from here",
      fix: "nothing, if this site allows only one port; the board returns to the MQTT port by itself once that is open",
    },
  ];
}
