import { containersOn, podsOn } from "./fleet-view.ts";
import type { Lab } from "./lab.ts";
import { hasPower } from "./lab-board.ts";
import { waitUntilReady } from "./lab-fleet.ts";
import { waitUntil } from "./wait-until.ts";

/**
 * Gives all boards power, and waits until each has reported its running container of the DaemonSet `app`. Until that report, the
 * readiness of a board and its pod may date from before a power cut, and the fleet may still declare the board lost.
 */
export async function restoreFleet(lab: Lab, app: string): Promise<void> {
  const off = lab.record.boards.filter((board) => !hasPower(lab.record, board));
  await Promise.all(off.map((board) => lab.start(board.name)));
  const boards = lab.record.boards.map(({ name }) => name);
  const ids = "jsonpath={.items[*].status.containerStatuses[*].containerID}";
  await waitUntil(`each board has reported its container of '${app}'`, 120_000, async () => {
    const reported = await lab.kubectl(["get", "pods", "-l", `app=${app}`, "-o", ids]).catch(() => "");
    const running = await Promise.all(boards.map((board) => containersOn(lab, board)));
    return running.every((containers) => containers.some((id) => reported.includes(id)));
  });
  await waitUntilReady(lab.record, lab.record.boards);
  await podsOn(lab, app, boards);
}
