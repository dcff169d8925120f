/** Keeps the pods that could run nowhere else on boards that are offline but may well be running. */
import { nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { unreachableTaint } from "#api/rules/scheduling/board-taints.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import { isOutOfService } from "#controllers/pod-gc/plan.ts";
import { epochMs } from "#lib/dates.ts";
import type { SchedulerExtension, SchedulerPlugin } from "#scheduler/scheduler-plugin.ts";
import { isConnected } from "../../contract/observers.ts";
import { describeAbsence } from "./describe-absence.ts";
import { type Absence, planSites, type SitesPlan } from "./plan.ts";
import { createReplacementCheck } from "./replacements.ts";

/** One result serves all pods that are checked together. */
const planValidMs = 1_000;

/** `ownBoard` is the leader's board. */
export function awayLeader(context: ControllerContext, ownBoard: string): ControllerExtension & SchedulerExtension {
  const { informers, clock } = context;
  const nodes = informers.for(nodeResource);
  const recorder = new EventRecorder(context, "site-controller");
  let plugins: readonly SchedulerPlugin[] = [];
  const findObstacle = createReplacementCheck(context, () => plugins);
  /** A new leader takes all boards as just connected, because a site may have come back just before the election. */
  const connectedMs = new Map<string, number>();
  const reported = new WeakSet<Pod>();
  let last: { readonly plan: SitesPlan; readonly madeMs: number } | undefined;

  nodes.onChange(({ type, key, object }) => {
    last = undefined;
    if (type === "deleted" || !isConnected(object)) connectedMs.delete(key);
    else if (!connectedMs.has(key)) connectedMs.set(key, epochMs(clock.now()));
  });

  function findAbsence(board: string): Absence | undefined {
    if (connectedMs.has(board)) return undefined;
    if (last === undefined || clock.monotonicMs() - last.madeMs >= planValidMs) {
      const plan = planSites({
        nodes: nodes.cache.list(),
        ownBoard,
        isOnline: (name) => connectedMs.has(name),
        changedMs: (name) => connectedMs.get(name),
        nowMs: epochMs(clock.now()),
      });
      last = { plan, madeMs: clock.monotonicMs() };
    }
    return last.plan.absences.get(board);
  }

  function holdsEviction(pod: Pod): boolean {
    const { nodeName = "" } = pod.spec;
    const node = nodes.cache.get(nodeName);
    if (node === undefined || isOutOfService(node)) return false;
    // A board that has come back loses this taint only a moment later. The pods that were held must outlast that moment.
    if (isConnected(node)) return node.spec.taints?.some(({ key }) => key === unreachableTaint) === true;
    const absence = findAbsence(nodeName);
    if (absence === undefined) return false;
    // While the boards of a site leave or return one by one, those that are online are no better place for the pod.
    const obstacle = findObstacle(pod, absence.kind === "alive" ? [node] : absence.site.boards);
    if (obstacle === undefined) return false;
    if (!reported.has(pod)) {
      const message = `Not evicted, because ${obstacle}: ${describeAbsence(nodeName, absence)}, and the pod may still be running`;
      recorder.record(pod, { type: "Normal", reason: "EvictionHeld", message });
      reported.add(pod);
    }
    return true;
  }

  return {
    controllers: [],
    hooks: { holdsEviction, isSiteAway: (board) => findAbsence(board)?.kind === "away" },
    scheduling: {
      setOtherPlugins(others) {
        plugins = others;
      },
    },
  };
}
