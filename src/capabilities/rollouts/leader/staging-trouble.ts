/** Reports failed versions, unfinished applies, and staged rollouts that need a user's action. Pure. */

import { isPodReady } from "#api/kinds/pod-state.ts";
import { parseTime } from "#api/meta/time.ts";
import { nameApplication } from "#api/rules/applications/application-name.ts";
import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import { type Application, formatApplication, formatCommandTarget } from "#telemetry/verdicts/application.ts";
import { blamesRestoredVersion, describeFailure, findMainFailure } from "../contract/failure-text.ts";
import type { Project } from "../contract/projects/project.ts";
import type { RolloutStatus } from "../contract/rollout-state.ts";
import { formatNameList } from "../contract/values/variant-faults.ts";

export function findRolloutTrouble(application: Application, staging: RolloutStatus): Trouble | undefined {
  const { namespace, resource, kind, name, verdict, offline, pods, rollout } = application;
  const { phase, message = "", needsAttention, good, undoing } = staging;
  const shown = formatApplication(application);
  const about = { severity: "warning", namespace, kind, name, workload: { resource, name }, isPast: true } as const;
  const command = `bramble rollout status ${formatCommandTarget(application)}`;
  if (undoing !== undefined) {
    const advice = `${toSentence(message)} See all boards: ${command}`;
    return { ...about, title: `An update of ${shown} is being undone`, advice, command };
  }
  if (phase === "Progressing" && needsAttention)
    return {
      ...about,
      title: `The rollout of ${shown} cannot go on`,
      advice: `${toSentence(message)} See its stages: ${command}`,
      command,
    };
  const failure = findMainFailure(staging);
  if (failure === undefined) return undefined;
  const { node, log } = failure;
  const unready = pods.filter((pod) => !isPodReady(pod));
  const hasOwnProblem =
    verdict.state === "Down" ||
    (verdict.state === "Degraded" && blamesRestoredVersion(rollout.boards ? "DaemonSet" : kind, staging, unready));
  // The pods run the restored version, so the undone one's log would point to the wrong cause of their problem.
  if (phase === "Undone" && offline.length === 0 && hasOwnProblem)
    return {
      ...about,
      title: `An earlier update of ${shown} was undone`,
      advice: `${toSentence(message)} The restored version now has a problem of its own. See it: ${command}`,
      command,
      node,
    };
  const [title, remedy] =
    phase === "Undone"
      ? [`An update of ${shown} was undone`, "Apply a corrected version."]
      : phase !== "Stopped"
        ? [`${shown} has kept its earlier version on ${node}`, "The next version is tried there again."]
        : good === undefined
          ? [`${shown} has failed, and has no good version to return to`, "Apply a corrected version."]
          : [`The rollout of ${shown} was stopped`, "Apply a corrected version, or undo this one."];
  const why = phase === "Undone" || phase === "Stopped" ? message : describeFailure(failure);
  return { ...about, title, advice: `${toSentence(why)} ${remedy} See all boards: ${command}`, command, node, log };
}

/** Reports a stage that waits for approval. Each stage is a problem of its own, so that each raises an alert. */
export function findApprovalTrouble(application: Application, approval: string): readonly [id: string, Trouble] {
  const { namespace, resource, kind, name } = application;
  const stage = approval.split("/").at(-1);
  const command = `bramble rollout approve ${formatCommandTarget(application)}`;
  const trouble: Trouble = {
    severity: "warning",
    title: `The rollout of ${formatApplication(application)} waits for approval`,
    advice: `If the new version works, start the stage ${stage}: ${command}`,
    command,
    namespace,
    kind,
    name,
    workload: { resource, name },
    isPast: true,
  };
  return [`approval.${namespace}.${resource}.${name}.${stage}`, trouble];
}

/** A large apply over a slow link takes a while. */
const applyMsMax = 60_000;

/** Reports the `unapplied` services of a Project, because its boards get no further revision until they are applied. */
export function findApplyTrouble(
  { metadata }: Project,
  unapplied: readonly string[],
): readonly [id: string, trouble: Trouble, fromMs: number] {
  const { namespace = "", name, managedFields = [], creationTimestamp } = metadata;
  const times = managedFields.flatMap(({ operation, time }) => (operation === "Apply" && time) || []);
  const since = times.sort().at(-1) ?? creationTimestamp;
  const shown = nameApplication({ namespace, name: projectNameFromKey(name) });
  const trouble: Trouble = {
    severity: "warning",
    title: `The last apply of ${shown} has not reached ${toOneLine(unapplied.join(", "), 200)}`,
    advice:
      "It was interrupted, or a service was deleted since. The boards keep their revision, and get no change until you apply the project again.",
    namespace,
    kind: "Project",
    name,
    workload: { resource: "projects", name },
    isPast: true,
    since,
  };
  return [`apply.${namespace}.${name}`, trouble, (parseTime(since ?? "") ?? 0) + applyMsMax];
}

/** Reports the `boards` whose pinned revision has `services` whose DaemonSets were deleted. */
export function findPinTrouble(
  { metadata: { namespace = "", name } }: Project,
  boards: readonly string[],
  services: readonly string[],
): readonly [id: string, trouble: Trouble] {
  const application = projectNameFromKey(name);
  const command = `bramble rollout unpin app/${application} -n ${namespace} --board ${boards.join(" --board ")}`;
  const trouble: Trouble = {
    severity: "warning",
    title: `${nameApplication({ namespace, name: application })} runs without ${formatNameList(services)} on ${formatBoardNames(boards)}`,
    advice: `The pinned revision has a service that was deleted since. Pin another revision, or end the pins: ${command}`,
    command,
    namespace,
    kind: "Project",
    name,
    workload: { resource: "projects", name },
    isPast: true,
  };
  return [`pins.${namespace}.${name}`, trouble];
}

function toSentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
