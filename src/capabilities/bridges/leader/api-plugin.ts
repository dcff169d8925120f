/** The additions of this capability to the API server. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { isOfKind } from "#api/resource.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";
import { mqttBridgeResource } from "../contract/mqtt-bridge.ts";
import type { MqttBridgeSpec } from "../contract/mqtt-bridge-spec.ts";
import { messagesSubresource } from "../contract/watched-message.ts";
import { warnOfBacklogs } from "./warn-of-backlogs.ts";
import { warnOfLowerLimits } from "./warn-of-lower-limits.ts";

const hasField = (field: keyof MqttBridgeSpec) => (object: ApiObject) =>
  isOfKind(mqttBridgeResource, object) && mqttBridgeResource.schema.safeParse(object).data?.spec[field] !== undefined;

export const bridgesApiPlugin: ApiPlugin = {
  features: [
    {
      name: "MqttBridges",
      needs: "MqttBridges",
      kinds: [mqttBridgeResource],
      onOlderBoards: "pods there cannot connect to a bridge",
    },
    {
      name: "MqttBridges with maxMessageSize",
      needs: "BridgeMessageSizes",
      isUsedBy: hasField("maxMessageSize"),
      onOlderBoards: "the largest message there has 1 MiB",
    },
    {
      name: "MqttBridges with a stateTopic",
      needs: "BridgeStateTopics",
      isUsedBy: hasField("stateTopic"),
      onOlderBoards: "they publish no state",
    },
  ],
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
