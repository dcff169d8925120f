import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import type { FindTheft } from "../contract/values/stamped-copies.ts";
import { BusyPods, orphanedRequestsController } from "./not-now.ts";
import { createPinKeeper } from "./pins/pin-keeper.ts";
import { ProjectReader } from "./projects/project-reader.ts";
import { projectTurnsController } from "./projects/reconcile-turns.ts";
import { createRolloutGates } from "./rollout-gates.ts";
import { rolloutControllers } from "./stages/reconcile.ts";
import { createRestartDelays } from "./stages/restart-delays.ts";
import { RolloutReader } from "./stages/rollout-reader.ts";
import { PreparedBoards } from "./successors/prepared-boards.ts";
import { SuccessorChecker } from "./successors/successor-checker.ts";
import { valuesRestartController } from "./values/restart/reconcile.ts";
import { variantController } from "./values/variant/reconcile.ts";

export function rolloutsLeader(
  context: LeaderContext & { readonly boardStreams: BoardStreams },
  findTheft: FindTheft,
): ControllerExtension & SchedulerExtension {
  const rollouts = new RolloutReader(context);
  const prepared = new PreparedBoards(context.clock);
  const successors = new SuccessorChecker(context, rollouts, prepared);
  const busyPods = new BusyPods(context, rollouts);
  const keeper = createPinKeeper(context, rollouts, findTheft);
  const projects = new ProjectReader(context);
  return {
    controllers: [
      ...rolloutControllers(context, rollouts, context.boardStreams, findTheft, projects),
      variantController(context),
      valuesRestartController(context, createRestartDelays(context, rollouts), successors, busyPods),
      orphanedRequestsController(context),
    ],
    hooks: {
      gates: createRolloutGates(context, rollouts, successors, keeper, busyPods),
      groupController: (turns) =>
        projectTurnsController(context, { turns, projects, rollouts, successors, keeper, busyPods }),
    },
    scheduling: { scoreFor: (pod) => prepared.scoreFor(pod) },
  };
}
