/** Plans all Upgrades and Reboots together, so that they never restart boards at the same time. Pure. */

import type { Stopwatches } from "#lib/stopwatches.ts";
import { upgradeReportOf } from "../contract/board-report.ts";
import { type FleetState, nodeReadiness } from "../contract/fleet-state.ts";
import type { Reboot } from "../contract/reboot.ts";
import { listRebootingBoards, listUpgradingBoards } from "../contract/restarting-boards.ts";
import type { Upgrade } from "../contract/upgrade.ts";
import { planUpgrade } from "./plan.ts";
import { planReboot } from "./plan-reboot.ts";

export interface Restarts {
  readonly upgrades: readonly Upgrade[];
  readonly reboots: readonly Reboot[];
}

export interface RestartsPlan extends Restarts {
  readonly handOverTo: string | undefined;
}

/**
 * Returns the Upgrades and Reboots with their next statuses. One may restart a board only if no other was doing so in
 * the previous state either. So the statuses may be written in any order, or only in part.
 */
export function planRestarts(
  before: Restarts,
  state: Omit<FleetState, "presenceMs">,
  stopwatches: Stopwatches,
  monotonicMs: number,
): RestartsPlan {
  const ageOf = stopwatches.update(listTimedStates(before, state), monotonicMs);
  const fleet = { ...state, presenceMs: (board: string) => ageOf(`presence/${board}`) };
  const stateTimers = ({ metadata: { uid } }: Upgrade | Reboot) => ({
    stateMs: (board: string) => ageOf(`${uid}/${board}`),
  });
  let handOverTo: string | undefined;
  const upgrades = before.upgrades.map((upgrade) => {
    const facts = { ...stateTimers(upgrade), attemptMs: ageOf(`${upgrade.metadata.uid}`) };
    const plan = planUpgrade(upgrade, fleet, { ...facts, rebooting: listRebootingBoards(before.reboots)[0] });
    handOverTo ??= plan.handOverTo;
    return { ...upgrade, status: plan.status };
  });
  const reboots: Reboot[] = [];
  for (const reboot of before.reboots) {
    const others = [...before.reboots.filter((other) => other !== reboot), ...reboots];
    const busy = listUpgradingBoards([...before.upgrades, ...upgrades])[0] ?? listRebootingBoards(others)[0];
    const plan = planReboot(reboot, fleet, { ...stateTimers(reboot), busy });
    handOverTo ??= plan.handOverTo;
    reboots.push({ ...reboot, status: plan.status });
  }
  return { upgrades, reboots, handOverTo };
}

function* listTimedStates({ upgrades, reboots }: Restarts, { nodes }: Pick<FleetState, "nodes">) {
  for (const [name, node] of nodes) {
    const run = upgradeReportOf(node).answers?.find((answer) => answer.run !== undefined)?.run;
    yield [`presence/${name}`, `${nodeReadiness(node)} ${node.status.nodeInfo.bootID} ${run}`] as const;
  }
  for (const { metadata, spec } of upgrades) yield [`${metadata.uid}`, `${spec.attempt}`] as const;
  for (const { metadata, status } of [...upgrades, ...reboots])
    for (const { name, state } of status.boards ?? []) yield [`${metadata.uid}/${name}`, state] as const;
}
