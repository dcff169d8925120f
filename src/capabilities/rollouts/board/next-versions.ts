/** Prefetches the images of each pod's next version, and keeps to the time windows allowed for the rollout. */

import type { ExtensionHost } from "#agent/extension.ts";
import { ImagePrefetch } from "#agent/pod/image-prefetch.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { findTimeZone } from "#api/rules/cron-job/time-zone.ts";
import {
  announcedVersion,
  listAnnouncedPods,
  type NextVersion,
} from "#capabilities/images/contract/announced-version.ts";
import { sameJson } from "#lib/same-json.ts";
import { msUntilWindowChange, type RolloutHours } from "../contract/hours.ts";
import {
  type BoardTime,
  buildReadinessCondition,
  checkTimeWindow,
  isDeletionTooLate,
  type Readiness,
  readNextVersionReadiness,
} from "../contract/next-version.ts";
import { turnOrder } from "../contract/projects/membership.ts";
import { withSiblings } from "./pod-groups.ts";

/** The board's clock and time zone, for evaluating rollout hours. */
export interface LocalTime {
  /** Returns the current time, or undefined while the clock may be wrong. */
  trustedMs(): number | undefined;
  /** Returns the name of the board's time zone, such as `Europe/Berlin`. */
  zoneName(): string;
}

/** Maximum time between checks, because the clock or the zone's offset may change. */
const checkMsMax = 60_000;
const untrustedCheckMs = 8_000;
/** How long prefetched images are protected from clean-up, so that they are still there for the next pod. */
const gapMs = 600_000;

interface Announced {
  readonly next: NextVersion;
  readonly images: ImagePrefetch;
  waits: { readonly fetch?: Readiness | undefined; readonly switch?: Readiness | undefined };
}

export class NextVersions {
  readonly #host: ExtensionHost;
  readonly #localTime: LocalTime;
  readonly #announced = new Map<string, Announced>();
  /** Pods that are already terminating. They do not restart if the rollout hours end meanwhile. */
  #ending: ReadonlySet<string> = new Set();
  /** The turns in which pods are terminating, each named by the uids of its pods. */
  #begun: ReadonlySet<string> = new Set();
  /** The speakers of the turns that have arrived after the hours. */
  #overdue: ReadonlySet<string> = new Set();
  #fetched: readonly { readonly ids: readonly string[]; readonly untilMs: number }[] = [];
  #cancelTimer = () => {};

  constructor(host: ExtensionHost, localTime: LocalTime) {
    this.#host = host;
    this.#localTime = localTime;
  }

  /** Returns the desired state without the deletions of turns that have arrived only in part, or after the hours. */
  withOverduePods(view: SliceView): SliceView {
    const deleted = Array.from(view.pods).filter(([, pod]) => isTerminating(pod));
    const overdue = new Set<string>();
    const begun = new Set<string>();
    const kept = deleted.filter(([uid, pod]) => {
      const siblings = withSiblings(pod, view.pods);
      const listed = siblings.map((each) => turnOrder.read(each).value?.ends).find((uids) => uids?.includes(uid));
      const turn = (listed ?? [uid]).join();
      const ends = listed?.flatMap((each) => view.pods.get(each) ?? []) ?? [pod];
      const speaker = (listed ? siblings : ends).find((each) => announcedVersion(each) !== undefined);
      if (this.#begun.has(turn)) begun.add(turn);
      if (begun.has(turn) || this.#ending.has(uid)) return false;
      if (ends.some(isPodActive)) return true;
      // If a pod is gone, the turn has begun before the start of this process.
      const isOverdue =
        speaker !== undefined && ends.length === (listed ?? ends).length && this.#isOverdue(ends, speaker);
      if (isOverdue) overdue.add(speaker.metadata.uid ?? "");
      else begun.add(turn);
      return isOverdue;
    });
    const shown = new Map([...view.pods, ...kept.map(([uid, pod]) => [uid, withoutDeletion(pod)] as const)]);
    this.#overdue = overdue;
    this.#begun = begun;
    this.#ending = new Set(deleted.filter(([uid, pod]) => shown.get(uid) === pod).map(([uid]) => uid));
    return kept.length === 0 ? view : { ...view, pods: shown };
  }

  /** Updates the prefetches. Called when the desired state has changed and the container engine responds. */
  update({ pods }: SliceView): void {
    for (const [uid, { next }] of this.#announced) {
      const pod = pods.get(uid);
      if (pod === undefined || isPodFinished(pod) || !sameJson(announcedVersion(pod), next))
        this.#dropAnnouncement(uid);
    }
    let againMs = Number.POSITIVE_INFINITY;
    for (const [uid, pod] of pods) {
      const next = announcedVersion(pod);
      if (next === undefined || isTerminating(pod) || isPodFinished(pod)) continue;
      againMs = Math.min(againMs, this.#updateAnnouncement(uid, next, listAnnouncedPods(pod)));
    }
    this.#cancelTimer();
    if (Number.isFinite(againMs))
      this.#cancelTimer = this.#host.context.clock.after(againMs, this.#host.readSliceAgain);
  }

  nextVersionConditionFor(uid: string): ReturnType<typeof buildReadinessCondition> | undefined {
    const announced = this.#announced.get(uid);
    const readiness = announced && this.#switchReadiness(uid, announced);
    return announced && readiness && buildReadinessCondition(announced.next.version, readiness);
  }

  /** The IDs of prefetched images that no pod uses yet. */
  get neededImages(): readonly string[] {
    const nowMs = this.#host.context.clock.monotonicMs();
    this.#fetched = this.#fetched.filter(({ untilMs }) => untilMs > nowMs);
    const announced = Array.from(this.#announced.values()).flatMap(({ images }) => images.imageIds);
    return [...announced, ...this.#fetched.flatMap(({ ids }) => ids)];
  }

  end(): void {
    this.#cancelTimer();
    for (const { images } of this.#announced.values()) images.end();
  }

  /** Updates the prefetch and readiness for an announced version. Returns the time until the next check. */
  #updateAnnouncement(uid: string, next: NextVersion, nextPods: readonly Pod[]): number {
    const onChange = () => this.#host.wake(uid);
    const announced = this.#announced.getOrInsertComputed(uid, () => ({
      next,
      waits: {},
      images: new ImagePrefetch(this.#host.context, next.version, onChange),
    }));
    const { againMs, ...waits } = this.#checkRolloutHours(next.hours);
    const isNews = !sameJson(waits, announced.waits);
    announced.waits = waits;
    announced.images.update(nextPods, waits.fetch === undefined);
    if (isNews) onChange();
    return againMs;
  }

  #checkRolloutHours(hours: RolloutHours | undefined): Announced["waits"] & { readonly againMs: number } {
    const windows = [...(hours?.fetch ?? []), ...(hours?.switch ?? [])];
    if (hours === undefined || windows.length === 0) return { againMs: Number.POSITIVE_INFINITY };
    const time = this.#localTimeFor(hours);
    if (typeof time === "string") {
      const wait = { reason: "ClockNotTrusted", message: time } as const;
      return { fetch: wait, switch: wait, againMs: checkMsMax };
    }
    const { nowMs, zone } = time;
    return {
      fetch: checkTimeWindow("fetch", hours, time),
      switch: checkTimeWindow("switch", hours, time),
      againMs: nowMs === undefined ? untrustedCheckMs : Math.min(checkMsMax, msUntilWindowChange(windows, zone, nowMs)),
    };
  }

  /** Returns the board's time and the zone for these hours, or an error message if the zone is unknown. */
  #localTimeFor({ timeZone }: RolloutHours): BoardTime | string {
    const localTime = this.#localTime;
    const zone = timeZone ?? localTime.zoneName();
    if (findTimeZone(zone) === undefined)
      return `the time zone ${zone} is unknown on this board; set another, or upgrade Bramble`;
    return { nowMs: localTime.trustedMs(), zone };
  }

  #switchReadiness(uid: string, { images: { state }, waits }: Announced): Readiness | undefined {
    if (this.#overdue.has(uid))
      return { reason: "OutsideSwitchHours", message: `the deleted pod keeps running: ${waits.switch?.message}` };
    if (state === "unknown") return undefined;
    if (state === "there") return waits.switch ?? { reason: "Ready", message: "its images are on the board" };
    return waits.fetch ?? (state === "waiting" ? undefined : state);
  }

  #isOverdue(ends: readonly Pod[], speaker: Pod): boolean {
    const next = announcedVersion(speaker);
    if (next?.hours === undefined) return false;
    // If the clock is unreliable, the rollout did not delete this pod, and waiting for the time window might never end.
    if (readNextVersionReadiness(speaker, next.version)?.reason === "ClockNotTrusted") return false;
    const time = this.#localTimeFor(next.hours);
    return typeof time !== "string" && ends.some((pod) => !isPodFinished(pod) && isDeletionTooLate(pod, time, speaker));
  }

  #dropAnnouncement(uid: string): void {
    const images = this.#announced.get(uid)?.images;
    this.#announced.delete(uid);
    images?.end();
    const nowMs = this.#host.context.clock.monotonicMs();
    const earlier = this.#fetched.filter(({ untilMs }) => untilMs > nowMs);
    this.#fetched = [...earlier, { ids: images?.imageIds ?? [], untilMs: nowMs + gapMs }];
  }
}

function withoutDeletion(pod: Pod): Pod {
  const { deletionTimestamp: _, deletionGracePeriodSeconds: __, resourceVersion, ...metadata } = pod.metadata;
  return { ...pod, metadata: { ...metadata, resourceVersion: `${resourceVersion}-overdue` } };
}
