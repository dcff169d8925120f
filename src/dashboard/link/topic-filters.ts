/** The topics to subscribe to: everything, or the parts that the user may see. Pure. */
import { telemetryRoot } from "#protocol/telemetry/topics.ts";

/** The topic filters that the broker has granted and refused to this user. */
export interface Scope {
  readonly granted: readonly string[];
  readonly refused: readonly string[];
}

export function allTopicsFilter(fleet: string): readonly string[] {
  return [`${telemetryRoot(fleet)}/#`];
}

/** The workload resources that have MQTT topics. Roles grant access to each separately. */
const workloads = ["daemonsets", "deployments", "statefulsets", "jobs", "cronjobs"];
const anyNamespace = "/namespaces/+/";

/** Returns one topic filter for each kind that a role may grant, covering all namespaces. */
export function filtersPerKind(fleet: string): readonly string[] {
  const root = telemetryRoot(fleet);
  const ofWorkloads = [...workloads, "projects"].map((resource) => `workloads/${resource}/+`);
  const kinds = ["pods/+", ...ofWorkloads, "claims/+", "events", "history"];
  return [
    `${root}/fleet`,
    `${root}/nodes/+/+`,
    `${root}/attention/+`,
    `${root}/history`,
    ...kinds.map((kind) => `${root}${anyNamespace}${kind}`),
  ];
}

/** Returns the refused all-namespace filters, rewritten for these namespaces. */
export function filtersForNamespaces({ refused }: Scope, namespaces: readonly string[]): readonly string[] {
  const open = refused.filter((filter) => filter.includes(anyNamespace));
  return namespaces.flatMap((name) => open.map((filter) => filter.replace(anyNamespace, `/namespaces/${name}/`)));
}

const words: readonly (readonly [subject: string, words: string])[] = [
  ["nodes", "boards"],
  ["fleet", "the fleet summary"],
  ["attention", "attention"],
  ["pods", "pods"],
  ...workloads.map((resource) => [resource, resource] as const),
  ["claims", "claims"],
  ["events", "events"],
];

/** Returns the resources that the user may not see in any namespace, such as `nodes` or `daemonsets`. */
export function hiddenSubjects({ granted, refused }: Scope): ReadonlySet<string> {
  return new Set(refused.map(filterSubject)).difference(new Set(granted.map(filterSubject)));
}

export function subjectLabels(subjects: ReadonlySet<string>): readonly string[] {
  return words.flatMap(([subject, word]) => (subjects.has(subject) ? [word] : []));
}

/** The namespaces with at least one granted filter; undefined for all. */
export function subscribedNamespaces({ granted, refused }: Scope): readonly string[] | undefined {
  if (!refused.some((filter) => filter.includes(anyNamespace))) return undefined;
  const named = granted.flatMap((filter) => {
    const [level, name] = levelsBelowRoot(filter);
    return level === "namespaces" && name !== undefined && name !== "+" ? [name] : [];
  });
  return [...new Set(named)].sort();
}

function filterSubject(filter: string): string {
  const [first = "", , kind = "", resource = ""] = levelsBelowRoot(filter);
  if (first !== "namespaces") return first;
  return kind === "workloads" ? resource : kind;
}

/** Returns the topic levels after `bramble/<fleet>/telemetry/v1`. */
function levelsBelowRoot(filter: string): readonly string[] {
  return filter.split("/").slice(4);
}
