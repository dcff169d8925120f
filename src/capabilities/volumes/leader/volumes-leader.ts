import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import type { VolumeAdditions } from "../contract/volume-additions.ts";
import { claimsController } from "./claims/claims-reconcile.ts";
import { ephemeralClaimsController } from "./claims/ephemeral-reconcile.ts";
import { volumesController } from "./claims/volumes-reconcile.ts";
import { volumeCopiesController } from "./copies/reconcile.ts";
import { volumeDataController } from "./data/reconcile.ts";
import { drainsController } from "./drains/reconcile.ts";
import { earlierWritersPlugin } from "./earlier-writers.ts";
import { claimOperationsController } from "./orders/reconcile.ts";
import { splitClaimsController } from "./split/reconcile.ts";

export function volumesLeader<Backups extends ApiObject, Standby extends ApiObject>(
  context: ControllerContext & { readonly boardStreams: BoardStreams },
  { backups, standbys, otherData }: VolumeAdditions<Backups, Standby>,
): ControllerExtension & SchedulerExtension {
  return {
    controllers: [
      ephemeralClaimsController(context),
      claimsController(context, backups),
      volumesController(context),
      volumeDataController(context, backups),
      splitClaimsController(context),
      volumeCopiesController(context, standbys),
      claimOperationsController(context, context.boardStreams),
      drainsController(context, otherData),
    ],
    scheduling: earlierWritersPlugin(context),
  };
}
