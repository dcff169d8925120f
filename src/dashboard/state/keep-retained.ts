/** After an interruption, removes objects without a retained message: they were deleted meanwhile. */
import { parseTelemetryTopic } from "#protocol/telemetry/topics.ts";
import type { FleetState } from "./fleet-state.ts";

/** Keeps only the objects of `topics`: the topics on which a message has arrived since connecting. */
export function keepRetained(state: FleetState, fleet: string, topics: ReadonlySet<string>): FleetState {
  const retained = { node: new Set(), pod: new Set(), workload: new Set(), claim: new Set(), attention: new Set() };
  for (const text of topics) {
    const topic = parseTelemetryTopic(fleet, text);
    switch (topic?.about) {
      case "node":
        retained.node.add(topic.node);
        break;
      case "pod":
        retained.pod.add(`${topic.namespace}/${topic.name}`);
        break;
      case "workload":
        retained.workload.add(`${topic.namespace}/${topic.resource}/${topic.name}`);
        break;
      case "claim":
        retained.claim.add(`${topic.namespace}/${topic.name}`);
        break;
      case "attention":
        retained.attention.add(topic.id);
        break;
      default:
    }
  }
  return {
    ...state,
    boards: keepOnlyKeys(state.boards, retained.node),
    pods: keepOnlyKeys(state.pods, retained.pod),
    workloads: keepOnlyKeys(state.workloads, retained.workload),
    claims: keepOnlyKeys(state.claims, retained.claim),
    attention: keepOnlyKeys(state.attention, retained.attention),
  };
}

function keepOnlyKeys<V>(map: ReadonlyMap<string, V>, keys: ReadonlySet<unknown>): ReadonlyMap<string, V> {
  const kept = [...map].filter(([key]) => keys.has(key));
  return kept.length === map.size ? map : new Map(kept);
}
