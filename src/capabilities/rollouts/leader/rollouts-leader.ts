import type { ControllerExtension, LeaderContext } from "../../../controllers/controller-extension.ts";
import type { BoardStreams } from "../../../protocol/board-stream.ts";
import { RolloutGates } from "./stages/gates.ts";
import { rolloutControllers } from "./stages/reconcile.ts";
import { createRestartHolds } from "./stages/restart-holds.ts";
import { createUpdateGates } from "./update-gates.ts";
import { valuesRestartController } from "./values/restart/reconcile.ts";
import { variantController } from "./values/variant/reconcile.ts";
export function rolloutsLeader(context: LeaderContext & { readonly boardStreams: BoardStreams }): ControllerExtension {
  const gates = new RolloutGates(context);
  return {
    controllers: [
      ...rolloutControllers(context, gates, context.boardStreams),
      variantController(context),
      valuesRestartController(context, createRestartHolds(context, gates)),
    ],
    hooks: { gates: createUpdateGates(context, gates) },
  };
}
