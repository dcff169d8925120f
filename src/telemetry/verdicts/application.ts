/** A workload or a Project with its verdict, and the facts behind the verdict. */

import { quote } from "shlex";
import type { SkippedRuns } from "#api/kinds/batch/cron-job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { nameWorkload } from "#api/rules/applications/application-name.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import type { RolloutTelemetry, RunningVersion } from "#protocol/telemetry/workload-telemetry.ts";
import type { FailedRun } from "./failed-run.ts";
import type { Judgement } from "./judge.ts";

export interface Application extends Judgement {
  readonly resource: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** Whether its Compose project or Helm release has further workloads. Only the list of all workloads tells. */
  readonly hasSiblings?: boolean;
  readonly metadata: ApiObject["metadata"];
  readonly rollout: RolloutTelemetry;
  readonly pods: readonly Pod[];
  /** The labels of the workload's pod template. */
  readonly podLabels: Readonly<Record<string, string>>;
  /** Only for a Project: its global services. */
  readonly services?: readonly PodGroup[] | undefined;
  /** Only for a Project: the revisions that its boards run. */
  readonly versions?: RunningVersion[] | undefined;
  /** Whether there is an earlier revision to return to. */
  readonly canUndo: boolean;
  /** The workload's conditions. Those of a Deployment show when its rollout makes no progress. */
  readonly conditions: readonly {
    readonly type: string;
    readonly status: string;
    readonly reason?: string | undefined;
    readonly message?: string | undefined;
  }[];
  readonly failedRun?: FailedRun | undefined;
  readonly skippedRuns?: SkippedRuns | undefined;
}

export type PodGroup = Pick<Application, "podLabels" | "pods">;

/** Whether the workload counts as an application. A CronJob's Job does not: it is only one run of the CronJob. */
export function isOwnApplication({ rollout }: Pick<Application, "rollout">): boolean {
  return rollout.owner === undefined;
}

/** Whether a Project's failed revision is still on boards. Its problem then explains those of the services. */
export function hasFailedRevision(application: Application | undefined): boolean {
  const result = application?.resource === "projects" && application.rollout.outcome?.result;
  return result === "Stopped" || result === "Undoing";
}

/** The name in the titles of problems. */
export function formatApplication(application: Application): string {
  return nameWorkload(
    { ...application, application: application.rollout.application },
    application.hasSiblings === true,
  );
}

/** The words for a command: `-n kiosk app/kiosk`, or the workload if it is not its application's only one. */
export function formatCommandTarget({ namespace, resource, name, rollout, hasSiblings }: Application): string {
  const group = hasSiblings === false ? rollout.application : undefined;
  return `-n ${namespace} ${group === undefined ? `${resource}/${name}` : quote(`app/${group.name}`)}`;
}

/** Whether a Service's selector matches the labels. A Service without a selector matches nothing. */
export function serviceSelectsLabels({ spec }: Service, labels: Readonly<Record<string, string>>): boolean {
  const { selector: matchLabels = {} } = spec;
  return Object.keys(matchLabels).length > 0 && matchesLabelSelector({ matchLabels }, labels);
}
