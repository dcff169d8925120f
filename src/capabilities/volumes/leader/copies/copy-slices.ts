/** Adds to each board's slice the volumes of which the board has a copy, and the order of a search for data. */

import { nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { buildReducedObject } from "#boards/fleet-part/reductions.ts";
import { volumeForBoard } from "#boards/slice/reductions.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import { formerFoldersAnnotation } from "#migrations/contract/former-folders.ts";
import { getCopyPlan, hasUnreadablePlan, listOtherBoardsInPlan } from "../../contract/copy-plan.ts";
import { readCopyReports } from "../../contract/copy-report.ts";
import { findSearchOrder, isSearched } from "../../contract/search-order.ts";
import { copyReportsAnnotation, searchOrderKind, volumeReportAnnotation } from "../../contract/volume-names.ts";

const byPlannedBoard = (volume: PersistentVolume) => listOtherBoardsInPlan(getCopyPlan(volume));

export const copySlices: SliceExtension = ({ informers, touch, touchAll }) => {
  const volumes = informers.for(persistentVolumeResource);
  const nodes = informers.for(nodeResource);
  const planned = volumes.cache.indexBy(byPlannedBoard);
  const unreadable = volumes.cache.indexBy((volume) => (hasUnreadablePlan(volume) ? [""] : []));
  volumes.onChange((change) => {
    if (oldAndNewObjects(change).some(hasUnreadablePlan)) touchAll();
    else touch(oldAndNewObjects(change).flatMap(byPlannedBoard));
  });
  const claims = informers.for(persistentVolumeClaimResource);
  const searched = claims.cache.indexBy((claim) => (isSearched(claim) ? [""] : []));
  claims.onChange((change) => {
    if (oldAndNewObjects(change).some(isSearched)) touchAll();
  });
  return {
    reportedAnnotations: [copyReportsAnnotation, volumeReportAnnotation, formerFoldersAnnotation],
    objectsFor(board) {
      const node = nodes.cache.get(board);
      // If a volume's copy plan is unreadable, send the volume to every board that reports a copy of it.
      const reported = unreadable.get("").filter(({ metadata }) => node && readCopyReports(node).has(metadata.name));
      const search = findSearchOrder(searched.get(""));
      const orders =
        search === undefined ? [] : [buildReducedObject("bramble.io/v1", searchOrderKind, { name: search }, {}, {})];
      return [...[...planned.get(board), ...reported].map(volumeForBoard), ...orders];
    },
  };
};
