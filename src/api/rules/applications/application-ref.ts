/** Tells to which application a workload belongs: to a Compose project, to a Helm release, or to none but itself. */
import { UsageError } from "#lib/errors.ts";

/** On every object of a Compose project; an apply prunes by it. */
export const composeProjectLabel = "bramble.io/compose-project";

/** Set by the fleet on a pod of a global service: the name of its Project. */
export const podProjectLabel = "bramble.io/project";

export const workloadResourceNames = ["deployments", "daemonsets", "statefulsets", "jobs", "cronjobs"] as const;

export interface ApplicationGroup {
  readonly type: "compose" | "helm";
  readonly name: string;
}

export interface ApplicationRef {
  readonly namespace: string;
  readonly name: string;
  /** `compose`, `helm`, or the resource of a workload that is an application by itself, such as `deployments`. */
  readonly type: string;
}

interface Marked {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

/** `key` is a value of `composeProjectLabel`. It begins with the namespace, unless that has the project's name. */
export function projectNameFromKey(key: string): string {
  return key.slice(key.indexOf(".") + 1);
}

/** Returns the project or release that has made an object. The output of `helm template` belongs to no release. */
export function findGroup({ labels, annotations }: Marked): ApplicationGroup | undefined {
  const release = annotations?.["meta.helm.sh/release-name"];
  // Helm gives a release no other name, and the name becomes a word of the commands that the fleet advises.
  if (release !== undefined && /^\w[\w.-]*$/.test(release)) return { type: "helm", name: release };
  const key = labels?.[composeProjectLabel];
  return key ? { type: "compose", name: projectNameFromKey(key) } : undefined;
}

export function applicationKey({ namespace, name, type }: ApplicationRef): string {
  return `${namespace} ${name} ${type}`;
}

interface WorkloadEntry {
  readonly namespace: string;
  readonly resource: string;
  readonly name: string;
  readonly application?: ApplicationGroup | undefined;
}

export function applicationOfWorkload({ namespace, resource, name, application }: WorkloadEntry): ApplicationRef {
  return { namespace, name: application?.name ?? name, type: application?.type ?? resource };
}

/** Groups the workloads' topics, or the entries of the overview. The result is sorted by namespace and name. */
export function groupWorkloads<T extends WorkloadEntry>(
  entries: readonly T[],
): (ApplicationRef & { readonly workloads: readonly T[] })[] {
  const groups = new Map<string, ApplicationRef & { workloads: T[] }>();
  for (const entry of entries) {
    const ref = applicationOfWorkload(entry);
    const group = groups.get(applicationKey(ref)) ?? { ...ref, workloads: [] };
    group.workloads.push(entry);
    groups.set(applicationKey(ref), group);
  }
  return [...groups.values()].sort(compareApplications);
}

export function compareApplications(one: ApplicationRef, other: ApplicationRef): number {
  return applicationKey(one).localeCompare(applicationKey(other));
}

/** Chooses among the applications of one namespace, by `web` or `deployments:web`. Throws `UsageError` if two match. */
export function chooseByName<T extends ApplicationRef>(applications: readonly T[], name: string): T | undefined {
  const qualify = (each: T) => `${each.type}:${each.name}`;
  const found = applications.filter((each) => each.name === name || qualify(each) === name);
  if (found.length > 1)
    throw new UsageError(`several applications have the name ${name}: write ${found.map(qualify).join(" or ")}`);
  return found[0];
}
