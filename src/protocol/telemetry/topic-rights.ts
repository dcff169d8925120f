/** The rights that a topic filter needs: readers of a topic must be allowed to list its objects. */
import { reportedWorkloads } from "./reported-workloads.ts";
import { filtersOverlap, parseTopicFilter } from "./topic-filter.ts";
import { discoveryRoot, telemetryRoot } from "./topics.ts";

/** The permission to list the objects of one resource. */
export interface TopicRight {
  /** Empty for the core group. */
  readonly group: string;
  readonly resource: string;
  /** Empty for all namespaces, and for cluster-scoped resources. */
  readonly namespace: string;
}

interface Family {
  /** The topic's levels below the root, with `+` in place of names. */
  readonly pattern: readonly string[];
  readonly group: string;
  readonly resource: string;
  readonly isNamespaced: boolean;
}

const topicFamily = (pattern: string, group: string, resource: string): Family => ({
  pattern: pattern.split("/"),
  group,
  resource,
  isNamespaced: pattern.startsWith("namespaces/"),
});

const families: readonly Family[] = [
  topicFamily("fleet", "", "nodes"),
  topicFamily("availability", "", "nodes"),
  topicFamily("attention/+", "", "nodes"),
  topicFamily("nodes/+/+", "", "nodes"),
  topicFamily("namespaces/+/pods/+", "", "pods"),
  ...reportedWorkloads.map(({ workload, right }) =>
    topicFamily(`namespaces/+/workloads/${workload.plural}/+`, right.group, right.plural),
  ),
  topicFamily("namespaces/+/claims/+", "", "persistentvolumeclaims"),
  // It has the depth and the right of a Job's topic, so that a filter for those topics needs no further right.
  topicFamily("namespaces/+/boardjobs/+/runs", "batch", "jobs"),
  topicFamily("namespaces/+/events", "", "events"),
  topicFamily("history", "", "nodes"),
  topicFamily("namespaces/+/history", "", "events"),
];

/** The rights that a subscription to this filter requires. Undefined if it matches none of the fleet's public topics. */
export function rightsToSubscribe(fleet: string, filter: string): readonly TopicRight[] | undefined {
  const levels = parseTopicFilter(filter);
  if (levels === undefined) return undefined;
  if (levels[0] === discoveryRoot) return [{ group: "", resource: "nodes", namespace: "" }];
  const root = telemetryRoot(fleet).split("/");
  // Refuse wildcards in the root, because they would also match roots that are added later.
  if (!root.every((level, index) => levels[index] === level)) return undefined;
  const below = levels.slice(root.length);
  const met = families.filter(({ pattern }) => filtersOverlap(below, pattern));
  if (met.length === 0) return undefined;
  return met.map(({ group, resource, isNamespaced }) => ({
    group,
    resource,
    namespace: isNamespaced ? literalLevelOrEmpty(below[1]) : "",
  }));
}

function literalLevelOrEmpty(level: string | undefined): string {
  return level === undefined || level === "+" || level === "#" ? "" : level;
}
