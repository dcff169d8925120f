/** Gives the boards their turns for BoardSettings. All state is in the statuses and the Nodes, so any leader can continue. */
import { nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { formatTime } from "#api/meta/time.ts";
import { rolloutPolicyResource } from "#capabilities/rollouts/contract/rollout-policy.ts";
import type { Voter } from "#capabilities/upgrades/contract/fleet-state.ts";
import { rebootResource } from "#capabilities/upgrades/contract/reboot.ts";
import { listRebootingBoards, listUpgradingBoards } from "#capabilities/upgrades/contract/restarting-boards.ts";
import { upgradeResource } from "#capabilities/upgrades/contract/upgrade.ts";
import { done, type Outcome } from "#client/controller.ts";
import { defineController, watch } from "#client/define-controller.ts";
import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { Stopwatches } from "#lib/stopwatches.ts";
import { boardSettingsResource } from "../contract/board-settings.ts";
import { settingsAnnotation, settingsReportOf } from "../contract/order.ts";
import { passwordNamespace } from "../contract/settings.ts";
import { isConnected, isTryingLink } from "./judge-board.ts";
import { planSettings } from "./plan.ts";
import { planReboots, rebootName } from "./plan-reboots.ts";

/** Polling interval: no event signals the end of a stage's wait, or that a voter has caught up. */
const recheckMs = 2_000;
/** Batching delay, so that one write covers the answers of many boards. */
const gatherMs = 300;
const key = "all";

export function boardSettingsLeader(context: LeaderContext, listVoters: () => readonly Voter[]): ControllerExtension {
  const { client, informers, clock } = context;
  const settings = informers.for(boardSettingsResource);
  const nodes = informers.for(nodeResource);
  const secrets = informers.for(secretResource);
  const policies = informers.for(rolloutPolicyResource);
  const upgrades = informers.for(upgradeResource);
  const reboots = informers.for(rebootResource);
  const statusWriter = new StatusWriter(context, boardSettingsResource);
  const boardWatches = new Stopwatches();
  const versionWatches = new Stopwatches();

  async function reconcile(_key: string, signal: AbortSignal): Promise<Outcome> {
    const objects = settings.cache
      .list()
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .sort((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
    const boards = new Map(Array.from(nodes.cache.values(), (node) => [node.metadata.name, node]));
    const states = Array.from(
      boards,
      ([name, node]) => [name, `${isConnected(node)} ${node.metadata.annotations?.[settingsAnnotation]}`] as const,
    );
    const versions = objects.map(({ metadata, status }) => [`${metadata.uid}`, `${status.version}`] as const);
    const versionMs = versionWatches.update(versions, clock.monotonicMs());
    const plans = planSettings({
      objects,
      nodes: boards,
      voters: listVoters(),
      findSecret: (name) => secrets.cache.get(`${passwordNamespace}/${name}`),
      findPolicy: (name) => policies.cache.get(name),
      restarting: [...listUpgradingBoards(upgrades.cache.list()), ...listRebootingBoards(reboots.cache.list())],
      explainReboot(board) {
        const status = reboots.cache.get(rebootName(board))?.status;
        return status?.boards?.[0]?.message ?? status?.message;
      },
      steadyMs: boardWatches.update(states, clock.monotonicMs()),
      orderedMs: ({ metadata }) => versionMs(`${metadata.uid}`),
      timeMs: context.timeMs(),
      now: formatTime(clock.now()),
    });
    for (const { object, status } of plans) await statusWriter.write(object, status, undefined, signal);
    const { create, remove } = planReboots(objects, nodes.cache.values(), reboots.cache.list());
    for (const reboot of remove) await client.remove(rebootResource, reboot, {}, signal);
    for (const reboot of create) {
      const created = await client.create(rebootResource, reboot, signal);
      await reboots.whenCaughtUp(created.metadata.resourceVersion, signal);
    }
    const isActive = plans.some(({ status }) => status.phase === "Running" || status.turns !== undefined);
    return isActive ? { kind: "after", delayMs: recheckMs } : done;
  }

  const keysIfInUse = () => (settings.cache.size > 0 ? [key] : []);
  const controller = defineController(context, {
    name: "board-settings",
    watches: [
      watch(settings, () => [key]),
      watch(nodes, keysIfInUse, gatherMs),
      watch(secrets, ({ object }) => (object.metadata.namespace === passwordNamespace ? keysIfInUse() : [])),
      watch(policies, keysIfInUse),
      watch(reboots, keysIfInUse, gatherMs),
    ],
    reconcile,
  });
  // A board on another network looks like one without power, whose pods are evicted at once.
  const holdsEviction = ({ spec: { nodeName = "" } }: Pod) => {
    const node = nodes.cache.get(nodeName);
    return node !== undefined && isTryingLink(node, settings.cache.list());
  };
  return { controllers: [controller], hooks: { holdsEviction } };
}

/** Returns a function that tells whether a board may be trying a change. One that awaits a reboot has not begun. */
export function createTrialCheck({ informers }: LeaderContext): (board: string) => boolean {
  const settings = informers.for(boardSettingsResource);
  const nodes = informers.for(nodeResource);
  return (board) => {
    const node = nodes.cache.get(board);
    const states = node === undefined ? [] : settingsReportOf(node).answers.map(({ state }) => state);
    const hasTurn = settings.cache.list().some(({ status }) => status.turns?.includes(board));
    return states.includes("OnTrial") || (hasTurn && !states.includes("AwaitingReboot"));
  };
}
