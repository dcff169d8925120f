/** The board that this process runs on, as its first boot needs it. */
import { setTimeout as pause } from "node:timers/promises";
import { loadBootImages } from "../../capabilities/images/linux/boot-images.ts";
import { openImageStore } from "../../capabilities/images/linux/engines/open-image-store.ts";
import { defaultPorts } from "../../cli/shared-options.ts";
import { engineSocketPath } from "../../platform/docker/engine-socket.ts";
import { readBoardFacts } from "../../platform/host/measurements/board-facts.ts";
import { runCommand } from "../../platform/host/run-command.ts";
import { systemRandom } from "../../platform/host/system-clock.ts";
import { joinFleet } from "../commands/join.ts";
import type { FirstBootBoard } from "./first-boot.ts";

export const thisBoard: FirstBootBoard = {
  systemRoot: "/",
  run: runCommand,
  join: (options) => joinFleet(options),
  random: systemRandom,
  pause: (delayMs) => pause(delayMs),
  ports: defaultPorts,
  async loadImages(bootDir, progress) {
    const { arch: architecture } = await readBoardFacts("/");
    const engine = await openImageStore(engineSocketPath(process.env));
    return loadBootImages(bootDir, { engine, architecture, scratch: "/var/tmp", progress });
  },
};
