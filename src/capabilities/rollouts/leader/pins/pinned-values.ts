/** Keeps the values of pinned boards in stamped copies, whether or not their workload has stamped values. */

import { z } from "zod";
import { type ControllerRevision, controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { templateOf } from "#api/rules/template-revision.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { BoardView } from "#controllers/daemon-set/board-view.ts";
import type { PodWriter } from "#controllers/pod-writer.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  type FindTheft,
  listStampedUses,
  pinStampAnnotation,
  podStampAnnotation,
  resolveStamp,
  type ValuesRecord,
} from "../../contract/values/stamped-copies.ts";
import type { FleetValues } from "../values/fleet-values.ts";
import { withStamp } from "../values/stamped/choose-values.ts";
import { selectUnusedCopies } from "../values/stamped/unused-copies.ts";
import { createCopy, deleteCopies } from "../values/stamped/write-copies.ts";
import { choosePinnedValues } from "./choose-pinned-values.ts";

/** On a ControllerRevision: the stamped copies that each of its pins keeps, by the time of the pin. */
const pinStampsAnnotation = "bramble.io/values-of-pins";
const pinStamps = defineJsonAnnotation(pinStampsAnnotation, z.record(z.string(), z.string()));

export interface PinnedSet {
  readonly set: DaemonSet;
  readonly pods: readonly Pod[];
  /** Undefined unless the DaemonSet has stamped values. */
  readonly record: ValuesRecord | undefined;
  /** Reads the revisions from the cache. */
  listRevisions(): readonly ControllerRevision[];
}

export class PinnedValues {
  readonly #context: ControllerContext;
  readonly #values: FleetValues;
  readonly #findTheft: FindTheft;

  constructor(context: ControllerContext, values: FleetValues, findTheft: FindTheft) {
    this.#context = context;
    this.#values = values;
    this.#findTheft = findTheft;
  }

  /** Writes the copies, then the revisions' stamps, then the pods' annotations. A new leader repeats the steps. */
  async sync(pinned: PinnedSet, boards: readonly BoardView[], writer: PodWriter, signal: AbortSignal): Promise<void> {
    for (const revision of pinned.listRevisions()) await this.#syncRevision(pinned, revision, signal);
    await writer.annotate(
      boards.flatMap((board) => planPodStamps(pinned, board)),
      signal,
    );
  }

  async #syncRevision(pinned: PinnedSet, revision: ControllerRevision, signal: AbortSignal): Promise<void> {
    const { client, informers } = this.#context;
    const pins = Array.from(readBoardPins(pinned.set).values());
    const times = new Set(pins.filter(({ version }) => version === versionOfPod(revision)).map(({ since }) => since));
    const stored = pinStamps.read(revision).value ?? {};
    const stamps: Record<string, string> = {};
    for (const since of times) {
      const { stamp, copies } = this.#choose(pinned, revision, stored[since]);
      for (const copy of copies) await createCopy(this.#context, copy, signal);
      if (stamp !== "") stamps[since] = stamp;
    }
    if (!sameJson(stamps, stored)) {
      const annotations = { [pinStamps.key]: Object.keys(stamps).length === 0 ? null : pinStamps.text(stamps) };
      const patch = { metadata: { annotations } };
      const written = await client.mergePatch(controllerRevisionResource, revision.metadata, patch, signal);
      await informers.for(controllerRevisionResource).whenCaughtUp(written.metadata.resourceVersion, signal);
    }
    const copies = this.#values.listOwnedCopies(revision);
    if (copies.length === 0) return;
    const ofPods = pinned.pods.flatMap(({ metadata }) => metadata.annotations?.[pinStampAnnotation] ?? []);
    const refs = listStampedUses(templateOf(revision), pinned.record);
    const needs = new Map([...Object.values(stamps), ...ofPods].map((stamp) => [stamp, refs]));
    await deleteCopies(this.#context, selectUnusedCopies(needs, copies), signal);
  }

  #choose({ set, record }: PinnedSet, revision: ControllerRevision, pinStamp: string | undefined) {
    const { namespace = "" } = set.metadata;
    const template = templateOf(revision);
    return choosePinnedValues({
      revision,
      uses: listStampedUses(template, record),
      pinStamp,
      revisionStamp: record && resolveStamp(template, record),
      findCopy: (kind, name) => this.#values.findStored(kind, namespace, name),
      findCurrent: ({ kind, name }) => this.#values.findFamily(kind, namespace, name),
      isStolen: (first) =>
        this.#findTheft(namespace, withStamp(template, undefined), { first, seen: {}, added: record?.added }) !==
        undefined,
    });
  }
}

/** Returns the new pod with the stamp of its board's pin, if there is one. */
export function withPinStamp(pinned: PinnedSet, pod: Pod): Pod {
  const stamp = findPinStamp(pinned, pod);
  if (stamp === undefined) return pod;
  const annotations = { ...pod.metadata.annotations, [pinStampAnnotation]: stamp };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

function findPinStamp({ set, listRevisions }: PinnedSet, pod: Pod): string | undefined {
  const pin = readBoardPins(set).get(boardOfPod(pod) ?? "");
  if (pin?.version !== versionOfPod(pod)) return undefined;
  const revision = listRevisions().find((each) => versionOfPod(each) === pin.version);
  return revision && pinStamps.read(revision).value?.[pin.since];
}

/** After an unpin, a pod that will be replaced keeps its values until then: the present ones may not suit its version. */
function planPodStamps(pinned: PinnedSet, { pods, target }: BoardView) {
  return pods.filter(isPodActive).flatMap((pod) => {
    const { [pinStampAnnotation]: present, [podStampAnnotation]: inUse } = pod.metadata.annotations ?? {};
    const stamp = findPinStamp(pinned, pod);
    if (stamp !== undefined)
      return stamp === present && stamp === inUse
        ? []
        : { pod, annotations: { [pinStampAnnotation]: stamp, [podStampAnnotation]: stamp } };
    if (present === undefined || target.isPinned || versionOfPod(pod) !== target.hash) return [];
    const own = (pinned.record && resolveStamp(pod, pinned.record)) || null;
    return { pod, annotations: { [pinStampAnnotation]: null, [podStampAnnotation]: own } };
  });
}
