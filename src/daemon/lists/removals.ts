/** The capabilities' servers and directories that `reset`, `leave` and `uninstall` remove. */

import { ingressDirectory } from "#capabilities/ingress/linux/ingress-part.ts";
import { removeIngressProxy } from "#capabilities/ingress/linux/ingress-proxy.ts";
import { removeUplinkTable } from "#capabilities/monitoring/linux/uplink-counters.ts";
import { removeNameServers } from "#capabilities/names/linux/start-names.ts";
import { programDirectory } from "#capabilities/upgrades/linux/program-directory.ts";
import { runCommand } from "#platform/host/run-command.ts";

/** Functions that stop the servers that keep running without bramble. Called before the pod network is removed. */
export const serverRemovals: readonly (() => Promise<void>)[] = [
  () => removeIngressProxy(ingressDirectory),
  () => removeNameServers(),
  () => removeUplinkTable(runCommand),
];

/** Directories of the service, outside its data directory. */
export const serviceDirectories: readonly string[] = [programDirectory];

/** Services of other packages that a drop-in keeps from starting, because Bramble runs these programs itself. */
export const blockedUnits: readonly string[] = ["unbound", "unbound-resolvconf", "haproxy"];
