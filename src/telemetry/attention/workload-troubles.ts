/** Problems of workloads: failing pods and stuck rollouts. Pure. */
import { type Pod, restartCount } from "../../api/kinds/pod.ts";
import { findCondition } from "../../api/meta/condition.ts";
import type { WorkloadTelemetry } from "../../protocol/telemetry/workload-telemetry.ts";
import { failureOf } from "../topics/pod-trouble.ts";
import type { Trouble } from "./trouble.ts";

export interface WorkloadState {
  readonly resource: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** Whether there is an earlier revision to return to. */
  readonly canUndo: boolean;
  /** That of Deployments says when a rollout makes no progress. */
  readonly conditions: readonly {
    readonly type: string;
    readonly status: string;
    readonly reason?: string | undefined;
  }[];
}

/** A container may well fail once or twice while what it needs comes up. */
const restartsMin = 3;

/** What a container that waits for such a reason says about its pod. */
const failureWords: Readonly<Record<string, (pod: string) => string>> = {
  CrashLoopBackOff: (pod) => `${pod} keeps crashing`,
  ImagePullBackOff: (pod) => `The image of ${pod} cannot be downloaded`,
  ErrImagePull: (pod) => `The image of ${pod} cannot be downloaded`,
  ErrImageNeverPull: (pod) => `The image of ${pod} is not on its board, and may not be downloaded`,
  InvalidImageName: (pod) => `The image of ${pod} has an invalid name`,
  CreateContainerConfigError: (pod) => `${pod} cannot start: its configuration is incomplete`,
};

export function podTrouble(pod: Pod): Trouble | undefined {
  const { name, namespace = "", deletionTimestamp } = pod.metadata;
  const reason = failureOf(pod);
  if (reason === undefined || deletionTimestamp !== undefined) return undefined;
  const isCrashing = reason === "CrashLoopBackOff";
  if (isCrashing && restartCount(pod) < restartsMin) return undefined;
  const since = findCondition(pod.status.conditions, "Ready")?.lastTransitionTime;
  const shown = `${namespace}/${name}`;
  const command = isCrashing
    ? `bramble logs -n ${namespace} ${name} --previous`
    : `bramble describe -n ${namespace} pod ${name}`;
  return {
    severity: "warning",
    title: failureWords[reason]?.(shown) ?? `${shown} cannot start: its container cannot be created`,
    advice: isCrashing ? `See its last log lines: ${command}` : `See why: ${command}`,
    command,
    ...(pod.spec.nodeName !== undefined && { node: pod.spec.nodeName }),
    namespace,
    kind: "Pod",
    name,
    ...(since !== undefined && { since }),
  };
}

export function rolloutTrouble(
  workload: WorkloadState,
  telemetry: WorkloadTelemetry,
  isOffline: (node: string) => boolean,
): Trouble | undefined {
  const { namespace, name, kind, resource, conditions, canUndo } = workload;
  const failed = telemetry.boards?.filter(({ state }) => state === "failed").map(({ node }) => node) ?? [];
  const isOverdue = conditions.some(
    ({ type, status, reason }) => type === "Progressing" && status === "False" && reason === "ProgressDeadlineExceeded",
  );
  if (telemetry.complete || (failed.length === 0 && !isOverdue)) return undefined;
  const about = { severity: "warning", namespace, kind, name } as const;
  const where = `${failed.slice(0, 3).join(", ")}${failed.length > 3 ? " and others" : ""}`;
  if (failed.length > 0 && failed.every(isOffline)) {
    return {
      ...about,
      title: `The rollout of ${namespace}/${name} waits for ${where}, offline since its update began`,
      advice: "Bring the board back, or remove it from the fleet if it is gone for good.",
    };
  }
  const command = `bramble ${canUndo ? "rollout undo" : "describe"} -n ${namespace} ${resource}/${name}`;
  return {
    ...about,
    title: `The rollout of ${namespace}/${name} is stuck${failed.length === 0 ? "" : ` on ${where}`}`,
    advice: `See the logs of its pods, or ${canUndo ? "return to the previous revision" : "its events"}: ${command}`,
    command,
  };
}
