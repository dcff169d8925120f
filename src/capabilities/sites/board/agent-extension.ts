/** Adds standbys to the agent. Their code is loaded only if the slice has an order. */
import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { Lazy } from "#lib/lazy.ts";
import type { PodSummary } from "../contract/board-summary.ts";
import { standbyReportAnnotation } from "../contract/standby-report.ts";
import type { BoardStandbys, StandbysOptions } from "./board-standbys.ts";

export interface SitesExtension extends AgentExtension {
  /** Lists the board's pods with their present statuses. */
  listPods(): readonly ({ readonly pod: Pod } & Pick<PodSummary, "takeover" | "leftTo">)[];
}

export function sitesExtension(host: ExtensionHost, options: Omit<StandbysOptions, "findStatus">): SitesExtension {
  const { board, context } = host;
  /** The statuses in the slice are old, because a board's own reports are not sent back to it. */
  const statuses = new Map<string, PodStatus | undefined>();
  let standbys: BoardStandbys | undefined;
  let hasEngine = false;
  const work = new Lazy(async () => {
    const { BoardStandbys } = await import("./board-standbys.ts");
    standbys = new BoardStandbys(host, { ...options, findStatus: (uid) => statuses.get(uid) });
    if (hasEngine) standbys.engineReady();
    await standbys.start();
    return standbys;
  });

  function isNeeded(): boolean {
    const { objects, view } = board.desired.slice.value;
    // A report may be left from an order that ended while the board was off.
    const hasReport = Boolean(view.node(context.node)?.metadata.annotations?.[standbyReportAnnotation]);
    return hasReport || objects.some(({ kind }) => kind === "Standby");
  }

  return {
    async start() {
      if (isNeeded()) await work.get();
    },
    adjustSlice: (view) => standbys?.adjustSlice(view) ?? view,
    hasAdded: (uid) => standbys?.hasAdded(uid) === true,
    contextFor: (uid) => standbys?.findContext(uid),
    mayStart: (pod) => standbys?.mayStart(pod),
    waitReason: (uid) => standbys?.findWaitReason(uid),
    neededImages: () => standbys?.neededImages ?? [],
    sliceChanged() {
      if (standbys !== undefined) standbys.wake();
      else if (isNeeded()) work.start(board.onError);
    },
    engineReady() {
      hasEngine = true;
      standbys?.engineReady();
    },
    podSeen({ metadata: { uid = "" } }, status) {
      if (statuses.get(uid) === status) return;
      statuses.set(uid, status);
      standbys?.podChanged(uid);
    },
    podGone(uid) {
      statuses.delete(uid);
      standbys?.podChanged(uid);
    },
    listPods: () =>
      Array.from(context.slice().pods, ([uid, pod]) => ({
        pod: { ...pod, status: statuses.get(uid) ?? { phase: "Pending" } },
        ...standbys?.describeTakeover(uid),
      })),
    async beforeShutDown() {
      standbys?.noteShutDown();
    },
    stop: () => work.stop(),
  };
}
