/** Gives a DaemonSet's gate its pins, and keeps what the pinned boards need: their values and their builds. */
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { withPodDefaults } from "#api/kinds/pod-defaults.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import { type BoardPins, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { templateOf } from "#api/rules/template-revision.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { BoardView } from "#controllers/daemon-set/board-view.ts";
import { podForBoard } from "#controllers/daemon-set/pod-for-board.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import type { LastingEvents } from "#controllers/lasting-events.ts";
import type { PodWriter } from "#controllers/pod-writer.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { messageOf } from "#lib/errors.ts";
import { findPinsInForce } from "../../contract/pins/pins-in-force.ts";
import type { FindTheft } from "../../contract/values/stamped-copies.ts";
import { RevisionPins } from "../stages/revision-pins.ts";
import type { RolloutReader } from "../stages/rollout-reader.ts";
import { FleetValues } from "../values/fleet-values.ts";
import { type PinnedSet, PinnedValues, withPinStamp } from "./pinned-values.ts";

/** The pins of one DaemonSet, for one reconcile. */
export interface GatePins {
  readonly inForce: BoardPins;
  /** The pinned versions, whose revisions must stay, also while the DaemonSet is stopped. */
  readonly versions: ReadonlySet<string>;
  completePod(pod: Pod): Pod;
  /** Must run before a pinned version is announced or started. */
  keep(boards: readonly BoardView[], writer: PodWriter, signal: AbortSignal): Promise<void>;
  /** Throws if the values could not be kept. Called last, so that this delays no board, and is tried again. */
  report(events: LastingEvents): void;
}

export interface PinKeeper {
  pinsOf(set: DaemonSet, pods: readonly Pod[]): GatePins;
  /** Wakes the DaemonSets with pins when a value of their namespace changes, which may repair or spoil a pin's copy. */
  readonly watch: Watch;
}

const byNamespaceIfPinned = (set: DaemonSet) => (readBoardPins(set).size > 0 ? [set.metadata.namespace ?? ""] : []);

export function createPinKeeper(context: ControllerContext, rollouts: RolloutReader, findTheft: FindTheft): PinKeeper {
  const { informers } = context;
  const revisions = informers.for(controllerRevisionResource).cache.indexBy(indexByControllerUid);
  const pinnedSets = informers.for(daemonSetResource).cache.indexBy(byNamespaceIfPinned);
  const fleetValues = new FleetValues(informers);
  const values = new PinnedValues(context, fleetValues, findTheft);
  const builds = new RevisionPins(context);

  function pinsOf(set: DaemonSet, pods: readonly Pod[]): GatePins {
    const listRevisions = () => revisions.get(set.metadata.uid ?? "");
    const findRevision = (version: string) => listRevisions().find((each) => versionOfPod(each) === version);
    const state = rollouts.findState(set);
    const pinned: PinnedSet = { set, pods, listRevisions, record: rollouts.findValuesRecord(set) };
    const pins = readBoardPins(set);
    const versions = new Set(Array.from(pins.values(), ({ version }) => version));
    let failure: unknown;

    async function keepBuilds(signal: AbortSignal): Promise<void> {
      // The controller of a staged rollout notes the builds itself, once a version is good.
      const current = state === undefined ? findRevision(templateHash(set)) : undefined;
      const isProof = (pod: Pod) => versionOfPod(pod) === templateHash(set) && isPodActive(pod) && isPodReady(pod);
      if (current !== undefined) await builds.noteOwnBuilds(current, pods.find(isProof), signal);
      const held = Array.from(versions).flatMap((version) => {
        const revision = findRevision(version);
        if (revision === undefined) return [];
        const { metadata, spec } = templateOf(revision);
        const template = { metadata, spec: withPodDefaults(spec) };
        return { revision, pod: podForBoard({ ...set, spec: { ...set.spec, template } }, "", version, "") };
      });
      await builds.hold(set, held, signal);
    }

    return {
      inForce: findPinsInForce(set, pods, (version) => findRevision(version) !== undefined),
      versions,
      completePod: (pod) => withPinStamp(pinned, pod),
      async keep(boards, writer, signal) {
        await keepBuilds(signal);
        await values.sync(pinned, boards, writer, signal).catch((error: unknown) => {
          if (signal.aborted) throw error;
          failure = error;
        });
      },
      report(events) {
        const isGone = (version: string) => version !== templateHash(set) && findRevision(version) === undefined;
        const boards = Array.from(pins).flatMap(([board, { version }]) => (isGone(version) ? board : []));
        const gone = `The pinned revision of ${formatBoardNames(boards)} is gone, so new pods there get the current one: unpin, or pin to another revision`;
        events.report(set, { type: "Warning", reason: "PinnedRevisionGone" }, boards.length > 0 ? gone : undefined);
        const unkept = `Pinned boards get the present values, because no copy can be kept: ${messageOf(failure)}`;
        events.report(set, { type: "Warning", reason: "PinnedValuesNotKept" }, failure ? unkept : undefined);
        if (failure) throw failure;
      },
    };
  }

  return {
    pinsOf,
    watch: (wake) =>
      fleetValues.onChange((_, { metadata: { namespace = "" } }) => {
        for (const set of pinnedSets.get(namespace)) wake(objectKey(set));
      }),
  };
}
