/** Implements `FirstBootBoard` for the real system. */

import { readFile } from "node:fs/promises";
import { networkInterfaces } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { findCurrentAddress } from "#platform/host/network/current-address.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { systemRandom } from "#platform/host/system-clock.ts";
import { initFleet } from "../commands/init.ts";
import { joinFleet } from "../commands/join.ts";
import { bootImageLoaders } from "../lists/first-boot.ts";
import type { FirstBootBoard } from "./first-boot.ts";

export const thisBoard: FirstBootBoard = {
  systemRoot: "/",
  run: runCommand,
  init: async (options) => initFleet({ ...options, ...(await chooseAddress()) }),
  join: async (options) => joinFleet({ ...options, ...(await chooseAddress()) }),
  random: systemRandom,
  pause: (delayMs) => pause(delayMs),
  ports: defaultPorts,
  async loadImages(bootDir, progress) {
    const problems: string[] = [];
    for (const load of bootImageLoaders) problems.push(...(await load(bootDir, progress)));
    return problems;
  },
};

/** Chooses the address of the default route, because a board with a cable and Wi-Fi has two, and no user to ask. */
async function chooseAddress(): Promise<{ readonly address?: string }> {
  const address = findCurrentAddress("0.0.0.0", networkInterfaces(), await readFile("/proc/net/route", "utf8"));
  return address === undefined ? {} : { address };
}
