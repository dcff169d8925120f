/** The additions of this capability to the API server. */
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";
import { rebootResource } from "../contract/reboot.ts";
import { releaseTrustResource } from "../contract/release-trust.ts";
import { upgradeResource } from "../contract/upgrade.ts";

export const upgradesApiPlugin: ApiPlugin = {
  features: [
    {
      name: "upgrades and reboots by the fleet",
      needs: "Upgrades",
      kinds: [upgradeResource, rebootResource, releaseTrustResource],
    },
  ],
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
