/** What capabilities leave on a board, for `reset`, `leave` and `uninstall` to remove. */

import { ingressDirectory } from "../../capabilities/ingress/linux/ingress-part.ts";
import { removeIngressProxy } from "../../capabilities/ingress/linux/ingress-proxy.ts";
import { removeUplinkTable } from "../../capabilities/monitoring/linux/uplink-counters.ts";
import { removeNames } from "../../capabilities/names/linux/start-names.ts";
import { programDirectory } from "../../capabilities/upgrades/linux/program-directory.ts";
import { runCommand } from "../../platform/host/run-command.ts";

/** Each ends something that serves pods also while bramble is stopped. They run before the pods' network is removed. */
export const serverRemovals: readonly (() => Promise<void>)[] = [
  () => removeIngressProxy(ingressDirectory),
  () => removeNames(),
  () => removeUplinkTable(runCommand),
];

/** Directories of the service, outside its data directory. */
export const serviceDirectories: readonly string[] = [programDirectory];
