/** Problems of workloads: failing pods, stuck rollouts and failed runs. Pure. */

import { type Pod, restartCount } from "#api/kinds/pod.ts";
import { boardRestartsOf } from "#api/kinds/pod-disruption.ts";
import { findCondition } from "#api/meta/condition.ts";
import { changedValuesAnnotation } from "#api/rules/changed-values.ts";
import { restartsMin } from "#api/rules/container-restarts.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { findSuccessorFault } from "#api/rules/successor-wait.ts";
import { toOneLine } from "#lib/one-line.ts";
import { verdictText } from "#protocol/telemetry/verdict.ts";
import { withoutBrokenBoards } from "../topics/daemon-set.ts";
import { type Application, formatApplication, formatCommandTarget } from "../verdicts/application.ts";
import type { ContainerFailure } from "../verdicts/container-failure.ts";
import type { Trouble } from "./trouble.ts";

/** The problem's title for each reason why a container is failing. */
const failureWords: Readonly<Record<string, (pod: string) => string>> = {
  CrashLoopBackOff: (pod) => `${pod} keeps crashing`,
  OOMKilled: (pod) => `${pod} was killed because it ran out of memory`,
  ImagePullBackOff: (pod) => `The image of ${pod} cannot be downloaded`,
  ErrImagePull: (pod) => `The image of ${pod} cannot be downloaded`,
  ErrImageNeverPull: (pod) => `The image of ${pod} is not on its board, and may not be downloaded`,
  InvalidImageName: (pod) => `The image of ${pod} has an invalid name`,
  CreateContainerConfigError: (pod) => `${pod} cannot start: its configuration is incomplete`,
};

export function podTrouble(pod: Pod, { reason }: ContainerFailure): Trouble | undefined {
  const { name, namespace = "" } = pod.metadata;
  const isCrashing = reason === "CrashLoopBackOff";
  if (isCrashing && restartCount(pod) - boardRestartsOf(pod) < restartsMin) return undefined;
  const workload = podOwner(pod);
  // The pods of a DaemonSet differ only in their boards.
  const place = workload?.resource === "daemonsets" && pod.spec.nodeName ? ` on ${pod.spec.nodeName}` : "";
  const shown = `${namespace}/${name}${place}`;
  const command = isCrashing
    ? `bramble logs -n ${namespace} ${name} --previous`
    : `bramble describe -n ${namespace} pod ${name}`;
  const words =
    reason === "OOMKilled" ? "Raise its memory limit, or free memory on its board. See its limits" : "See why";
  const changed = pod.metadata.annotations?.[changedValuesAnnotation];
  const hint = isCrashing && changed ? `It was started after a change of ${toOneLine(changed, 200)}. ` : "";
  return {
    severity: "warning",
    title: failureWords[reason]?.(shown) ?? `${shown} cannot start: its container cannot be created`,
    advice: `${hint}${isCrashing ? "See its last log lines" : words}: ${command}`,
    command,
    ...(pod.spec.nodeName !== undefined && { node: pod.spec.nodeName }),
    namespace,
    kind: "Pod",
    name,
    workload,
    since: findCondition(pod.status.conditions, "Ready")?.lastTransitionTime,
  };
}

export function scheduleTrouble(application: Application): Trouble | undefined {
  const { namespace, resource, kind, name, failedRun } = application;
  if (failedRun === undefined) return undefined;
  const { job, state } = failedRun;
  const command = `bramble describe -n ${namespace} job ${job.metadata.name}`;
  return {
    severity: "warning",
    title:
      state === "failed"
        ? `The last run of ${formatApplication(application)} failed`
        : `A run of ${formatApplication(application)} is failing`,
    advice: `See why: ${command}`,
    command,
    namespace,
    kind,
    name,
    workload: { resource, name },
    since: findCondition(job.status.conditions, "Failed")?.lastTransitionTime,
  };
}

export function skippedRunsTrouble(application: Application): Trouble | undefined {
  const { namespace, resource, kind, name, skippedRuns } = application;
  if (skippedRuns?.because === undefined) return undefined;
  const { count, because, awaits } = skippedRuns;
  const command = `bramble describe -n ${namespace} cronjob ${name}`;
  const hint = awaits === "Board" ? " A BoardJob would also run on a board that is cut off." : "";
  const advice =
    awaits === "Date"
      ? "The fleet does not know the date. On each voter, run: timedatectl set-ntp true. Without a time server, run: date -s 'YYYY-MM-DD hh:mm:ss'."
      : `${count} so far, because ${toOneLine(because, 200)}. They are not made up for.${hint} The schedule goes on when the wait ends: ${command}`;
  return {
    severity: "warning",
    title: `Runs of ${formatApplication(application)} are skipped`,
    advice,
    command,
    namespace,
    kind,
    name,
    workload: { resource, name },
  };
}

/** The problem for an application that is Down or Degraded when no other problem explains why. */
export function verdictTrouble(application: Application): Trouble {
  const { namespace, resource, kind, name, verdict } = application;
  const command = `bramble describe ${formatCommandTarget(application)}`;
  return {
    severity: "warning",
    title: `${formatApplication(application)} is ${verdictText(verdict)}`,
    advice: `See its events and those of its pods: ${command}`,
    command,
    namespace,
    kind,
    name,
    workload: { resource, name },
  };
}

export function rolloutTrouble(application: Application, isOffline: (node: string) => boolean): Trouble | undefined {
  const { namespace, name, kind, resource, conditions, canUndo, rollout } = application;
  const judged = withoutBrokenBoards(rollout.boards ?? []);
  const failing = judged.filter(({ state }) => state === "failed");
  const failed = failing.map(({ node }) => node);
  const isOverdue = conditions.some(
    ({ type, status, reason }) => type === "Progressing" && status === "False" && reason === "ProgressDeadlineExceeded",
  );
  const fault = findSuccessorFault(conditions);
  if (rollout.complete || (failed.length === 0 && !isOverdue && fault === undefined)) return undefined;
  const about = { severity: "warning", namespace, kind, name, workload: { resource, name } } as const;
  const target = resource === "projects" ? formatCommandTarget(application) : `-n ${namespace} ${resource}/${name}`;
  if (fault !== undefined && failed.length === 0 && judged.some(({ state }) => state === "updated")) {
    const command = `bramble rollout status ${formatCommandTarget(application)}`;
    return {
      ...about,
      title: `The update of ${formatApplication(application)} has left boards behind: ${fault.summary}`,
      advice: `The old pod keeps running there, because ${toOneLine(fault.message, 500)}. The update follows once that is mended. See all boards: ${command}`,
      command,
    };
  }
  if (fault !== undefined && failed.length === 0) {
    const command = `bramble rollout undo ${target}`;
    return {
      ...about,
      title: `The update of ${formatApplication(application)} waits: ${fault.summary}`,
      advice: `The old pod keeps running, because ${toOneLine(fault.message, 500)}. To give up the change: ${command}`,
      command,
    };
  }
  const where = `${failed.slice(0, 3).join(", ")}${failed.length > 3 ? " and others" : ""}`;
  if (failed.length > 0 && failed.every(isOffline)) {
    return {
      ...about,
      title: `The rollout of ${formatApplication(application)} waits for ${where}, offline since its update began`,
      advice: "Bring the board back, or remove it from the fleet if it is gone for good.",
    };
  }
  // An undo does not help boards on which the earlier version did not work either, nor pinned ones.
  const helps = canUndo && !failing.some(({ leftBehind, step }) => leftBehind === "DidNotWork" || step === "pinned");
  const command = `bramble ${helps ? "rollout undo" : "describe"} ${target}`;
  return {
    ...about,
    title: `The rollout of ${formatApplication(application)} is stuck${failed.length === 0 ? "" : ` on ${where}`}`,
    advice: `See the logs of its pods, or ${helps ? "return to the previous revision" : "its events"}: ${command}`,
    command,
  };
}
