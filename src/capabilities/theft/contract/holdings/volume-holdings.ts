/** The claims and copies that were on a stolen board. */
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import { getCopyPlan, hasUnreadablePlan, listOtherBoardsInPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { readCopyReports } from "#capabilities/volumes/contract/copy-report.ts";
import { dataHolding, type HoldingFinder } from "../holding.ts";

export const volumeHoldings: HoldingFinder = {
  subject: "claims and copies",
  async find({ name: board, node, list }) {
    return (await list(persistentVolumeResource)).flatMap((volume) => {
      const { namespace = "-", name = volume.metadata.name } = volume.spec.claimRef ?? {};
      if (volume.metadata.labels?.[boardLabel] === board) return dataHolding("claim", namespace, name);
      // Checks the board's last report too, because the plan may have moved the copy to another board by now.
      const isReported = node !== undefined && readCopyReports(node).has(volume.metadata.name);
      const isPlanned = hasUnreadablePlan(volume) || listOtherBoardsInPlan(getCopyPlan(volume)).includes(board);
      return isReported || isPlanned ? dataHolding("copy", namespace, name) : [];
    });
  },
};
