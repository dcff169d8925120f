/** Translates topics between the pods and the destination. */
import { filtersOverlap } from "#protocol/telemetry/topic-filter.ts";
import type { Route } from "./forwarder.ts";

function matchesFilter(filter: string, topic: string): boolean {
  // Wildcards do not match the topics that begin with `$` (MQTT 5 §4.7.2), and a route never names one.
  return !topic.startsWith("$") && filtersOverlap(filter.split("/"), topic.split("/"));
}

/** Returns the first route for a topic of the pods. */
export function findRoute(routes: readonly Route[], topic: string): Route | undefined {
  return routes.find((route) => matchesFilter(route.topic, topic));
}

/** Returns a stored message's topic at the destination. Its own prefix applies if its route has been removed. */
export function toRemoteTopic(
  routes: readonly Route[],
  { topic, prefix }: { readonly topic: string; readonly prefix: string },
): string {
  return (findRoute(routes, topic)?.prefix ?? prefix) + topic;
}

/** Returns the pods' topic for a topic of the destination, or undefined if no route has it. */
export function toLocalTopic(routes: readonly Route[], remoteTopic: string): string | undefined {
  for (const { topic, prefix } of routes) {
    const local = remoteTopic.slice(prefix.length);
    if (remoteTopic.startsWith(prefix) && local !== "" && matchesFilter(topic, local)) return local;
  }
  return undefined;
}

/** Returns the filters to subscribe to at the destination. */
export function listRemoteFilters(routes: readonly Route[]): string[] {
  const filters = routes.map(({ topic, prefix }) => {
    // A wildcard must be a whole level, so it takes the last part of such a prefix with it. `toLocalTopic` checks that part.
    const isInsideLevel = /^[+#]/.test(topic) && prefix !== "" && !prefix.endsWith("/");
    return (isInsideLevel ? prefix.slice(0, prefix.lastIndexOf("/") + 1) : prefix) + topic;
  });
  return [...new Set(filters)];
}

/** Whether a topic of the pods can be in both lists of routes. */
export function shareTopics(ones: readonly Route[], others: readonly Route[]): boolean {
  const overlap = (one: Route, other: Route) => filtersOverlap(one.topic.split("/"), other.topic.split("/"));
  return ones.some((one) => others.some((other) => overlap(one, other) || overlap(other, one)));
}
