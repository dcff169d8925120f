/** The real system, as `firstBoot` uses it. */

import { setTimeout as pause } from "node:timers/promises";
import { defaultPorts } from "../../cli/shared-options.ts";
import { runCommand } from "../../platform/host/run-command.ts";
import { systemRandom } from "../../platform/host/system-clock.ts";
import { joinFleet } from "../commands/join.ts";
import { bootImageLoaders } from "../lists/first-boot.ts";
import type { FirstBootBoard } from "./first-boot.ts";

export const thisBoard: FirstBootBoard = {
  systemRoot: "/",
  run: runCommand,
  join: (options) => joinFleet(options),
  random: systemRandom,
  pause: (delayMs) => pause(delayMs),
  ports: defaultPorts,
  async loadImages(bootDir, progress) {
    const problems: string[] = [];
    for (const load of bootImageLoaders) problems.push(...(await load(bootDir, progress)));
    return problems;
  },
};
