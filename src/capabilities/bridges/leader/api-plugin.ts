/** The additions of this capability to the API server. */

import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";
import { mqttBridgeResource } from "../contract/mqtt-bridge.ts";
import { messagesSubresource } from "../contract/watched-message.ts";
import { warnOfBacklogs } from "./warn-of-backlogs.ts";
import { warnOfLowerLimits } from "./warn-of-lower-limits.ts";

export const bridgesApiPlugin: ApiPlugin = {
  clusterRoles: [
    clusterRole("bramble:mqtt-bridge-reader", [rule(readVerbs, "bramble.io", "mqttbridges")], ["view"]),
    clusterRole("bramble:mqtt-bridge-writer", [rule(writeVerbs, "bramble.io", "mqttbridges")], ["edit"]),
    // Payloads may be as private as Secrets, so `view` does not include this role.
    clusterRole(
      "bramble:mqtt-bridge-watcher",
      [rule(["get"], "bramble.io", `mqttbridges/${messagesSubresource}`)],
      ["edit"],
    ),
  ],
  admission: { validate: [warnOfLowerLimits, warnOfBacklogs] },
  streamedSubresources: [
    {
      resource: mqttBridgeResource,
      name: messagesSubresource,
      open: async (...given) => (await import("./relay-messages.ts")).openMessageRelay(...given),
    },
  ],
};
