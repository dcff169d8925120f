/**
 * Shows the board's static pods in the API, as mirror pods. Each status of a static pod is reported together with the pod,
 * from which a voter creates the mirror if there is none.
 */
import { boardUidOf } from "#api/kinds/mirror-pod.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import type { Clock } from "#lib/clock.ts";
import type { ReportItem } from "#protocol/board-link.ts";
import type { SliceView } from "../slice/slice-view.ts";

type StatusItem = Extract<ReportItem, { readonly type: "podStatus" }>;

/** The retry interval for a mirror pod that the API refuses, for example because its name is taken. */
const againMs = 60_000;

export interface MirrorPodsOptions {
  readonly clock: Clock;
  readonly report: (item: ReportItem) => void;
  /** Returns the board's static pods, by uid. */
  readonly staticPods: () => ReadonlyMap<string, Pod>;
}

export class MirrorPods {
  readonly #options: MirrorPodsOptions;
  /** The last report on each static pod, by uid, and when it was sent. */
  readonly #reports = new Map<string, { readonly item: StatusItem; sentMs: number; isShown: boolean }>();

  constructor(options: MirrorPodsOptions) {
    this.#options = options;
  }

  /** Reports `item`, and adds the mirror pod to a static pod's status. All of the board's reports go through here. */
  report(item: ReportItem): void {
    const { clock, report, staticPods } = this.#options;
    const pod = item.type === "podStatus" ? staticPods().get(item.uid) : undefined;
    if (item.type !== "podStatus" || pod === undefined) {
      report(item);
      return;
    }
    const { apiVersion, kind, metadata, spec } = pod;
    const whole = { ...item, mirror: { apiVersion, kind, metadata, spec } };
    const isShown = this.#reports.get(item.uid)?.isShown === true;
    this.#reports.set(item.uid, { item: whole, sentMs: clock.monotonicMs(), isShown });
    report(whole);
  }

  /**
   * Recreates missing mirror pods, and removes those that a user deleted or whose static pod is gone. `isOnBoard` tests
   * whether containers or files of a pod still exist.
   */
  syncMirrors(mirrors: readonly Pod[], isOnBoard: (uid: string) => boolean): void {
    const { clock, report, staticPods } = this.#options;
    const pods = staticPods();
    for (const mirror of mirrors) {
      const uid = boardUidOf(mirror);
      const { namespace = "default", name } = mirror.metadata;
      const isOver = !pods.has(uid) && !isOnBoard(uid);
      if (isOver || isTerminating(mirror)) report({ type: "podGone", namespace, name, uid });
    }
    const shown = new Set(mirrors.map(boardUidOf));
    for (const [uid, last] of this.#reports) {
      if (!pods.has(uid)) this.#reports.delete(uid);
      else if (shown.has(uid)) last.isShown = true;
      else if (last.isShown || clock.monotonicMs() - last.sentMs >= againMs) {
        last.isShown = false;
        last.sentMs = clock.monotonicMs();
        report(last.item);
      }
    }
  }
}

/**
 * Returns the view with the board's static pods in place of their mirror pods. Each pod takes its mirror's status,
 * including conditions that were set through the API, such as readiness gates.
 */
export function withStaticPods(view: SliceView, staticPods: ReadonlyMap<string, Pod>): SliceView {
  if (staticPods.size === 0) return view;
  const pods = new Map(view.pods);
  for (const [uid, pod] of staticPods) {
    const mirror = view.mirrorPods.find((one) => boardUidOf(one) === uid);
    const resourceVersion = mirror?.metadata.resourceVersion ?? "0";
    pods.set(uid, { ...pod, metadata: { ...pod.metadata, resourceVersion }, status: mirror?.status ?? {} });
  }
  return { ...view, pods };
}
