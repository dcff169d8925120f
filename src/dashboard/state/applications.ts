/** The applications that the workloads' topics form. Pure. */
import { type ApplicationRef, applicationKey, groupWorkloads } from "#api/rules/applications/application-ref.ts";
import { compareNames } from "#lib/by-name.ts";
import { combineVerdicts, compareVerdicts, type Verdict } from "#protocol/telemetry/verdict.ts";
import type { Route } from "../routes.ts";
import type { WorkloadState } from "./fleet-state.ts";

export interface ApplicationState extends ApplicationRef {
  readonly key: string;
  /** Sorted by name. The Jobs of a CronJob are not among them. */
  readonly workloads: readonly WorkloadState[];
  /** The revision and the rollout of a Compose application. */
  readonly project?: WorkloadState | undefined;
  readonly verdict: Verdict;
  readonly addresses: readonly string[];
}

export function groupApplications(all: Iterable<WorkloadState>): ReadonlyMap<string, ApplicationState> {
  const unowned = Array.from(all).filter(({ owner }) => owner === undefined);
  const groups = groupWorkloads(unowned.sort((one, other) => compareNames(one.name, other.name)));
  const built = groups.map((group) => {
    const project = group.workloads.find(({ resource }) => resource === "projects");
    const workloads = group.workloads.filter((each) => each !== project);
    return buildApplication(group, workloads, project);
  });
  return new Map(built.filter(({ workloads }) => workloads.length > 0).map((each) => [each.key, each]));
}

/** Presents one service of an application, or one Job of a CronJob, like an application. */
export function presentAlone(workload: WorkloadState): ApplicationState {
  const { namespace, resource, name } = workload;
  return buildApplication({ namespace, type: resource, name }, [workload]);
}

function buildApplication(
  ref: ApplicationRef,
  workloads: readonly WorkloadState[],
  project?: WorkloadState,
): ApplicationState {
  const addresses = Array.from(new Set(workloads.flatMap(({ addresses = [] }) => addresses)));
  const verdict = project?.verdict ?? combineVerdicts(workloads);
  return { ...ref, key: applicationKey(ref), workloads, project, verdict, addresses };
}

/** The Project whose revisions a page shows. A page with one service of `whole` has them only for a global one. */
export function findProject(shown: ApplicationState, whole: ApplicationState | undefined): WorkloadState | undefined {
  return shown.project ?? (shown.workloads[0]?.project === undefined ? undefined : whole?.project);
}

export function routeToApplication({ namespace, type, name }: ApplicationRef): Route {
  return type === "compose" || type === "helm"
    ? { view: "application", namespace, type, name }
    : { view: "workload", namespace, resource: type, name };
}

export function sortWorstFirst(applications: Iterable<ApplicationState>): readonly ApplicationState[] {
  return Array.from(applications).sort(
    (one, other) => compareVerdicts(one.verdict, other.verdict) || compareNames(one.key, other.key),
  );
}

const kinds: Readonly<Record<string, string>> = {
  compose: "Compose",
  helm: "Helm",
  daemonsets: "DaemonSet",
  deployments: "Deployment",
  statefulsets: "StatefulSet",
  replicasets: "ReplicaSet",
  jobs: "Job",
  cronjobs: "CronJob",
};

/** `type` is that of an application, or the resource of a workload. */
export function nameKind(type: string): string {
  return kinds[type] ?? type;
}
