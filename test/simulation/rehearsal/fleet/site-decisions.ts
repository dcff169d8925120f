/** Connects the real decision between a site's boards to the simulated network, and to a file on the card. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { OpenDecisions, OpenDecisionsOptions, SiteNetwork } from "#capabilities/sites/board/decision/ports.ts";
import { SiteDecisions } from "#capabilities/sites/board/decision/site-decisions.ts";
import { replyWithinMs } from "#capabilities/sites/board/decision/timing.ts";
import type { Boot } from "./boot.ts";
import type { SimulatedBoard, World } from "./simulated-board.ts";

const delayMs = 5;

/** The decisions of the boards that listen. */
const listening = new WeakMap<Boot, SiteDecisions>();

export async function openSiteDecisions(
  board: SimulatedBoard,
  boot: Boot,
  world: World,
  { onChange }: OpenDecisionsOptions,
): Promise<OpenDecisions> {
  const { clock } = boot;
  const reach = (name: string) => board.listReachable().find((other) => other.name === name)?.boot;
  const network: SiteNetwork = {
    ask(name, question, done) {
      const other = reach(name);
      const outcome = other?.run(() => listening.get(other)?.reply(board.name, question) ?? ("refused" as const));
      clock.after(outcome === undefined ? replyWithinMs : delayMs, () => done(outcome ?? "failed"));
    },
    probe: (name, done) => void clock.after(delayMs, () => done(reach(name) !== undefined)),
    hasLan: () => !board.isCutOff,
  };
  const path = join(board.card, "standby-decisions.json");
  const site = new SiteDecisions({
    node: board.name,
    clock,
    random: world.random,
    network,
    file: {
      text: await readFile(path, "utf8").catch(() => undefined),
      write: (text, done) => void writeFile(path, text).then(() => done()),
    },
    onChange: () => queueMicrotask(onChange),
  });
  return {
    get decisions() {
      return site.decisions;
    },
    update(pods) {
      site.update(pods);
      if (pods.length > 0) listening.set(boot, site);
      else listening.delete(boot);
    },
    announceStop: (endedPods) => new Promise((resolve) => site.announceStop(endedPods, resolve)),
    stop: async () => void site.stop(),
  };
}
