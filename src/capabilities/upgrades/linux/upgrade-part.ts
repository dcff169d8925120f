/** Starts the upgrade and reboot code once the board has an order or trusted keys, as it always has in a trial. */

import { statSync } from "node:fs";
import { join } from "node:path";
import { makeSpaceService, podsService } from "#agent/agent-services.ts";
import { findBlobService } from "#capabilities/images/contract/blob-service.ts";
import { restartQuestionService } from "#capabilities/rollouts/contract/not-now-names.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { Lazy } from "#lib/lazy.ts";
import { optional } from "#lib/parts/part-service.ts";
import { definePart } from "#platform/board/board-part.ts";
import { keptKeysFile } from "#platform/host/fleet-directory.ts";

const orderKinds = ["Upgrade", "ReleaseTrust", "Reboot"];
/** How often the board looks whether `bramble upgrade trust --local` has replaced its keys. */
const keysCheckMs = 9 * pulseMs;

export const upgradePart = definePart({
  name: "upgrade",
  needs: {
    findBlob: optional(findBlobService),
    makeSpace: optional(makeSpaceService),
    pods: podsService,
    openRestartQuestion: restartQuestionService,
  },
  start(context) {
    const { board, clock, onError } = context;
    const readKeysVersion = () => readFileVersion(join(board.directory.path, keptKeysFile));
    let keysVersion = readKeysVersion();
    const work = new Lazy(async () => (await import("./upgrade-work.ts")).startUpgradeWork(context));
    context.desired.slice.follow(({ objects }) => {
      if (keysVersion !== undefined || objects.some(({ kind }) => orderKinds.includes(kind))) work.start(onError);
    });
    const checkKeys = () => {
      cancelCheck = clock.after(msUntilNextInterval(clock, keysCheckMs), checkKeys);
      const before = keysVersion;
      keysVersion = readKeysVersion();
      if (keysVersion !== before) work.get().then((loop) => loop.wake(), onError);
    };
    let cancelCheck = clock.after(keysCheckMs, checkKeys);
    return {
      stop() {
        cancelCheck();
        return work.stop();
      },
    };
  },
});

/** Undefined for a file that is missing, or on a disk that fails. */
function readFileVersion(path: string): number | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false })?.ctimeMs;
  } catch {
    return undefined;
  }
}
