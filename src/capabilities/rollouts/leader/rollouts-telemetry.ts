/** Adds the stages and steps of a rollout to its workload's topic, and reports failed versions and waiting stages. */

import { controllerOf } from "#api/meta/owner.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { namespacedName } from "#telemetry/topics/topic-of.ts";
import { pausedAnnotation, readBooleanAnnotation, rollbackWarnings } from "../contract/annotations.ts";
import { boardSteps, markLeftBehind } from "../contract/board-steps.ts";
import { listLeftBehind } from "../contract/left-behind.ts";
import { type RolloutStatus, rolloutStateResource, type StageStatus } from "../contract/rollout-state.ts";
import { findRolloutState } from "./find-rollout-state.ts";
import { findApprovalTrouble, findRolloutTrouble } from "./staging-trouble.ts";

export const rolloutsTelemetry: TelemetryExtension = ({ follow }) => {
  const states = follow(rolloutStateResource, (state) => {
    const { kind = "", name = "" } = controllerOf(state) ?? {};
    return [{ about: "workload", resource: `${kind.toLowerCase()}s`, ...namespacedName({ ...state.metadata, name }) }];
  });
  return {
    boardSteps(view) {
      const status = findRolloutState(states, view.set)?.status;
      const behind = listLeftBehind({ ...view, failures: status?.failures });
      const begun = listBegunStages(status) ?? [];
      const stageOf = new Map(begun.flatMap(({ name, members = [] }) => members.map((board) => [board, name])));
      return markLeftBehind(boardSteps({ ...view, status }), behind).map((step) => {
        const stage = stageOf.get(step.node);
        return stage === undefined ? step : { ...step, stage };
      });
    },
    staging(workload) {
      const status = findRolloutState(states, workload)?.status;
      if (status === undefined) return undefined;
      const { phase, stages, message, approval } = status;
      const paused = readBooleanAnnotation(workload, pausedAnnotation) || undefined;
      const begun = listBegunStages(status)?.map(({ name, passed = false }) => ({ name, passed }));
      return { phase, stage: stages?.at(-1)?.name, stages: begun, message, approval, paused };
    },
    findInApplication(found, application) {
      const { namespace, resource, name } = application;
      const status = findRolloutState(states, application)?.status;
      // A user acknowledges a rollback by removing the annotation `bramble.io/undone`.
      if (status === undefined || (status.phase === "Undone" && rollbackWarnings(application).length === 0)) return;
      found.add(`version.${namespace}.${resource}.${name}`, findRolloutTrouble(application, status));
      if (status.approval !== undefined) found.add(...findApprovalTrouble(application, status.approval));
    },
  };
};

/** Undefined for the first version and for the good one, which reach all boards without stages. */
function listBegunStages(status: RolloutStatus | undefined): readonly StageStatus[] | undefined {
  return status?.good === undefined || status.good === status.version ? undefined : (status.stages ?? []);
}
