/** The problem of a LoadBalancer with a port that no board serves. The users of its namespace do not see the boards' faults. Pure. */
import type { Service } from "#api/kinds/service.ts";
import { listUnservedPorts } from "#api/services/outside-urls.ts";
import { formatPorts } from "#api/services/taken-ports.ts";
import type { Trouble } from "./trouble.ts";

export function takenPortTrouble(service: Service): Trouble | undefined {
  const { namespace = "", name } = service.metadata;
  const taken = listUnservedPorts(service);
  if (taken.length === 0) return undefined;
  const command = `bramble describe -n ${namespace} service ${name}`;
  return {
    severity: "warning",
    title: `No board serves ${formatPorts(taken)} of the Service ${namespace}/${name}`,
    advice: `Another program or container was there first. Stop it, or publish another port. See which: ${command}`,
    command,
    namespace,
    kind: "Service",
    name,
  };
}
