/** Upgrades and reboots boards in turn. All state is in the objects' statuses, so any leader can continue. */

import { nodeResource } from "#api/kinds/node.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import { isReleaseImage } from "#capabilities/images/contract/release-image.ts";
import { resolvePolicy } from "#capabilities/rollouts/contract/gradual-policy.ts";
import { rolloutPolicyResource } from "#capabilities/rollouts/contract/rollout-policy.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import { defineController, watch } from "#client/define-controller.ts";
import type { LeaderContext } from "#controllers/controller-extension.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { Stopwatches } from "#lib/stopwatches.ts";
import type { Voter } from "../contract/fleet-state.ts";
import { upgradeName } from "../contract/orders.ts";
import { rebootResource } from "../contract/reboot.ts";
import { type Upgrade, upgradeResource } from "../contract/upgrade.ts";
import { planRestarts } from "./plan-restarts.ts";
import { releaseImages } from "./release-images.ts";

export interface UpgradePorts {
  voters(): readonly Voter[];
  /** Hands leadership to the voter on `board`, and resolves when that voter is the leader. */
  handOver(board: string, signal: AbortSignal): Promise<void>;
}

/** Polling interval: no event signals that a voter has caught up, or that the clock was set. */
const recheckMs = 1_000;
/** Batching delay, so that one write covers the answers of many boards. */
const gatherMs = 100;
const key = "all";

export function upgradeController(context: LeaderContext, ports: UpgradePorts): Controller {
  const { client, informers, clock, log } = context;
  const upgrades = informers.for(upgradeResource);
  const reboots = informers.for(rebootResource);
  const nodes = informers.for(nodeResource);
  const policies = informers.for(rolloutPolicyResource);
  const images = informers.for(loadedImageResource);
  const upgradeWriter = new StatusWriter(context, upgradeResource);
  const rebootWriter = new StatusWriter(context, rebootResource);
  const stopwatches = new Stopwatches();

  async function syncReleaseImages(upgrade: Upgrade | undefined, signal: AbortSignal): Promise<void> {
    const wanted = releaseImages(upgrade, (name) => images.cache.get(name) !== undefined);
    for (const image of [...images.cache.values()]) {
      const isWanted = wanted.some(
        ({ spec }) => spec.image === image.spec.image && spec.receivedBy === image.spec.receivedBy,
      );
      if (isReleaseImage(image.spec.image) && !isWanted) await client.remove(loadedImageResource, image, {}, signal);
    }
    for (const image of wanted)
      if (images.cache.get(image.metadata.name) === undefined) await client.create(loadedImageResource, image, signal);
  }

  async function reconcile(_key: string, signal: AbortSignal): Promise<Outcome> {
    const before = { upgrades: [...upgrades.cache.values()], reboots: [...reboots.cache.values()] };
    const fleet = {
      nodes: new Map(Array.from(nodes.cache.values(), (node) => [node.metadata.name, node])),
      policy: (name: string) => resolvePolicy(name, policies.cache.get(name)),
      voters: ports.voters(),
      timeMs: context.timeMs(),
    };
    const plan = planRestarts(before, fleet, stopwatches, clock.monotonicMs());
    for (const [at, upgrade] of before.upgrades.entries())
      await upgradeWriter.write(upgrade, plan.upgrades[at]?.status ?? upgrade.status, undefined, signal);
    for (const [at, reboot] of before.reboots.entries())
      await rebootWriter.write(reboot, plan.reboots[at]?.status ?? reboot.status, undefined, signal);
    await syncReleaseImages(upgrades.cache.get(upgradeName), signal);
    if (plan.handOverTo !== undefined) {
      log.info("handing leadership over before this board restarts", { to: plan.handOverTo });
      await ports.handOver(plan.handOverTo, signal);
    }
    const isActive = [...plan.upgrades, ...plan.reboots].some(
      ({ status: { phase, boards = [] } }) =>
        ["Checking", "Running", "GoingBack"].includes(phase ?? "") || boards.some(({ state }) => state === "Switching"),
    );
    return isActive ? { kind: "after", delayMs: recheckMs } : done;
  }

  const keysIfInUse = () => (upgrades.cache.size + reboots.cache.size > 0 ? [key] : []);
  return defineController(context, {
    name: "upgrade",
    watches: [
      watch(upgrades, () => [key]),
      watch(reboots, () => [key]),
      watch(nodes, keysIfInUse, gatherMs),
      watch(policies, keysIfInUse),
      watch(images, ({ object }) => (isReleaseImage(object.spec.image) ? [key] : [])),
    ],
    reconcile,
  });
}
