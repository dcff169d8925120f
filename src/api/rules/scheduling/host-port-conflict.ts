/** Finds pods that cannot run on one board because they ask for the same of its ports. */
import { memoize } from "#lib/memoize.ts";
import { type HostPort, hostPortsOf } from "../../kinds/host-ports.ts";
import type { Pod } from "../../kinds/pod.ts";

/** Memoized, because the scheduler needs a pod's host ports once for each board. */
const portsOf = memoize(hostPortsOf);

/** Whether one of the other pods has a host port that the pod asks for. */
export function hasHostPortConflict(pod: Pod, others: readonly Pod[]): boolean {
  const wanted = portsOf(pod);
  return wanted.length > 0 && others.flatMap(portsOf).some((held) => wanted.some((port) => portsConflict(port, held)));
}

function portsConflict(a: HostPort, b: HostPort): boolean {
  if (a.port !== b.port || a.protocol !== b.protocol) return false;
  return a.address === b.address || a.address === undefined || b.address === undefined;
}
