/** The additions of this capability to the API server. */
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";

export const upgradesApiPlugin: ApiPlugin = {
  clusterRoles: [
    // This role may not write `releasetrusts`, because their keys decide which programs the boards run as root.
    clusterRole("bramble:upgrader", [
      rule([...readVerbs, ...writeVerbs], "bramble.io", "upgrades"),
      rule(readVerbs, "bramble.io", "releasetrusts rolloutpolicies"),
      rule(["list"], "", "nodes"),
    ]),
    clusterRole("bramble:rebooter", [
      rule([...readVerbs, ...writeVerbs], "bramble.io", "reboots"),
      rule(readVerbs, "bramble.io", "rolloutpolicies"),
      rule(["list"], "", "nodes"),
    ]),
  ],
};
