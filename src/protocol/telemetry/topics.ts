/** The names of a fleet's public topics, built and parsed here. */

/** The version of the public topics. It changes only for incompatible changes, not for new fields or topics. */
const version = "v1";

/** The prefix of Home Assistant's discovery topics. */
export const discoveryRoot = "homeassistant";

/** One topic below the root, by its subject. */
export type TelemetryTopic =
  | { readonly about: "fleet" }
  | { readonly about: "fleetAvailability" }
  | { readonly about: "node"; readonly node: string; readonly what: NodeTopicName }
  | { readonly about: "pod"; readonly namespace: string; readonly name: string }
  | { readonly about: "workload"; readonly namespace: string; readonly resource: string; readonly name: string }
  | { readonly about: "claim"; readonly namespace: string; readonly name: string }
  | { readonly about: "boardJob"; readonly namespace: string; readonly name: string }
  | { readonly about: "event"; readonly namespace: string }
  | { readonly about: "history"; readonly namespace?: string | undefined }
  | { readonly about: "attention"; readonly id: string };

export const nodeTopicNames = ["availability", "status", "metrics", "mesh", "history", "uplink", "bridges"] as const;
export type NodeTopicName = (typeof nodeTopicNames)[number];

/** Returns the prefix of all public topics of a fleet. */
export function telemetryRoot(fleet: string): string {
  return `bramble/${fleet}/telemetry/${version}`;
}

/** Builds a public topic's name, such as `bramble/home/telemetry/v1/nodes/pi-1/status`. */
export function telemetryTopic(fleet: string, topic: TelemetryTopic): string {
  return `${telemetryRoot(fleet)}/${topicPathOf(topic)}`;
}

function topicPathOf(topic: TelemetryTopic): string {
  switch (topic.about) {
    case "fleet":
      return "fleet";
    case "fleetAvailability":
      return "availability";
    case "node":
      return `nodes/${topic.node}/${topic.what}`;
    case "pod":
      return `namespaces/${topic.namespace}/pods/${topic.name}`;
    case "workload":
      return `namespaces/${topic.namespace}/workloads/${topic.resource}/${topic.name}`;
    case "claim":
      return `namespaces/${topic.namespace}/claims/${topic.name}`;
    case "boardJob":
      return `namespaces/${topic.namespace}/boardjobs/${topic.name}/runs`;
    case "event":
      return `namespaces/${topic.namespace}/events`;
    case "history":
      return topic.namespace === undefined ? "history" : `namespaces/${topic.namespace}/history`;
    case "attention":
      return `attention/${topic.id}`;
  }
}

/** Parses a public topic. Returns undefined for unknown topics, and those of other fleets or versions. */
export function parseTelemetryTopic(fleet: string, text: string): TelemetryTopic | undefined {
  const root = `${telemetryRoot(fleet)}/`;
  if (!text.startsWith(root)) return undefined;
  const levels = text.slice(root.length).split("/");
  if (levels.includes("")) return undefined;
  const [first, second, third, fourth, fifth, ...more] = levels;
  if (more.length > 0) return undefined;
  if (first === "fleet" && second === undefined) return { about: "fleet" };
  if (first === "availability" && second === undefined) return { about: "fleetAvailability" };
  if (first === "history" && second === undefined) return { about: "history" };
  if (first === "attention" && second !== undefined && third === undefined) return { about: "attention", id: second };
  if (first === "nodes" && second !== undefined && fourth === undefined) {
    const what = nodeTopicNames.find((word) => word === third);
    return what === undefined ? undefined : { about: "node", node: second, what };
  }
  if (first !== "namespaces" || second === undefined) return undefined;
  const namespace = second;
  if (third === "events") return fourth === undefined ? { about: "event", namespace } : undefined;
  if (fourth === undefined) return third === "history" ? { about: "history", namespace } : undefined;
  if (third === "workloads") {
    return fifth === undefined ? undefined : { about: "workload", namespace, resource: fourth, name: fifth };
  }
  if (third === "boardjobs" && fifth === "runs") return { about: "boardJob", namespace, name: fourth };
  if (fifth !== undefined) return undefined;
  if (third === "pods") return { about: "pod", namespace, name: fourth };
  return third === "claims" ? { about: "claim", namespace, name: fourth } : undefined;
}
