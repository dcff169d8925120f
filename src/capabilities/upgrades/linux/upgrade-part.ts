/** Starts the upgrade and reboot code once the board has an order or trusted keys, as it always has in a trial. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { makeSpaceService, podsService } from "../../../agent/agent-services.ts";
import { Lazy } from "../../../lib/lazy.ts";
import { optional } from "../../../lib/parts/part-service.ts";
import { definePart } from "../../../platform/board/board-part.ts";
import { keptKeysFile } from "../../../platform/host/fleet-directory.ts";
import { findBlobService } from "../../images/contract/blob-service.ts";
import { restartQuestionService } from "../../rollouts/contract/busy/restart-question.ts";

const orderKinds = ["Upgrade", "ReleaseTrust", "Reboot"];

export const upgradePart = definePart({
  name: "upgrade",
  needs: {
    findBlob: optional(findBlobService),
    makeSpace: optional(makeSpaceService),
    pods: podsService,
    openRestartQuestion: restartQuestionService,
  },
  start(context) {
    const hasKeys = existsSync(join(context.board.directory.path, keptKeysFile));
    const work = new Lazy(async () => (await import("./upgrade-work.ts")).startUpgradeWork(context));
    context.desired.slice.follow(({ objects }) => {
      if (hasKeys || objects.some(({ kind }) => orderKinds.includes(kind))) work.start(context.onError);
    });
    return work;
  },
});
