/** The current payload of each topic of the fleet, from informers and from boards' measurements. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { parseVoterOnlyRecord, voterOnlyRecordName } from "#api/rules/voter-only.ts";
import { boardLabel } from "#api/volume-names.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { nodeOfVoter } from "#lib/voter-id.ts";
import type { VolumeUse } from "#protocol/telemetry/carriers.ts";
import { type Attention, withoutLogLines } from "#protocol/telemetry/news.ts";
import { type NodeTopicName, nodeTopicNames, type TelemetryTopic, telemetryTopic } from "#protocol/telemetry/topics.ts";
import type { ClaimTelemetry, PodTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import { Applications } from "./applications.ts";
import type { Attentions } from "./attention/attention-watch.ts";
import type { TroubleView } from "./attention/plan.ts";
import type { ProblemAges } from "./attention/problem-ages.ts";
import type { VoterOnlyView } from "./attention/voter-only-troubles.ts";
import type { BoardStates } from "./availability/board-states.ts";
import type { LeaderWatch } from "./availability/leader-watch.ts";
import { addedFields, type ExtensionContext, type TelemetryAdditions, type TelemetryExtension } from "./extension.ts";
import { claimTelemetry } from "./topics/claim.ts";
import { fleetSummary } from "./topics/fleet-summary.ts";
import type { FleetView, FleetVoter, UnknownBoard } from "./topics/fleet-view.ts";
import { nodeStatus } from "./topics/node-status.ts";
import { podTelemetry } from "./topics/pod.ts";
import { claimTopic, namespacedName, podTopic } from "./topics/topic-of.ts";

export type FleetFacts = Pick<FleetView, "leadership" | "voters">;

export interface FleetTopicsOptions {
  /** This voter's id. */
  readonly self: string;
  readonly fleet: string;
  readonly version: string;
  readonly clock: Clock;
  readonly informers: SharedInformers;
  readonly extensions: readonly TelemetryExtension[];
  readonly facts: () => FleetFacts;
  /** The time of a voter's last message, if that was too long ago. */
  readonly silentSince?: (voterId: string) => number | undefined;
}

/** What a voter has seen of the fleet since its start. */
interface Memory {
  readonly boards: BoardStates;
  readonly leaders: LeaderWatch;
  readonly problemAges: ProblemAges;
}

export class FleetTopics {
  readonly informers;
  readonly applications: Applications;
  readonly additions: readonly TelemetryAdditions[];
  readonly #options: FleetTopicsOptions;
  readonly #boards: BoardStates;
  readonly #memory: Memory;

  constructor(options: FleetTopicsOptions, memory: Memory, changes: Pick<ExtensionContext, "follow" | "republish">) {
    const { clock, informers, extensions } = options;
    this.#options = options;
    this.#boards = memory.boards;
    this.#memory = memory;
    const ownBoard = nodeOfVoter(options.self);
    this.additions = extensions.map((extend) => extend({ clock, ownBoard, informers, ...memory, ...changes }));
    this.applications = new Applications(informers, this.additions);
    this.informers = {
      ...this.applications.informers,
      nodes: informers.for(nodeResource),
      pods: informers.for(podResource),
      configMaps: informers.for(configMapResource),
      claims: informers.for(persistentVolumeClaimResource),
      volumes: informers.for(persistentVolumeResource),
      storageClasses: informers.for(storageClassResource),
    };
  }

  buildView(): FleetView {
    let unknown: readonly ReadonlyMap<string, UnknownBoard>[] | undefined;
    const view: FleetView = {
      name: this.#options.fleet,
      version: this.#options.version,
      ...this.#options.facts(),
      nodes: Array.from(this.informers.nodes.cache.values()),
      presence: (node) => this.#boards.presenceOf(node),
      findUnknownBoard: (node) => {
        unknown ??= this.additions.flatMap((each) => each.findUnknownBoards?.(view) ?? []);
        return unknown.find((boards) => boards.has(node))?.get(node);
      },
      findPorts: ({ metadata, spec }) =>
        this.#boards.telemetryOf(spec.nodeName ?? "")?.ports?.find(({ uid }) => uid === metadata.uid),
      nowMs: epochMs(this.#options.clock.now()),
    };
    return view;
  }

  troubleView(): TroubleView {
    const { pods, services, volumes, claims } = this.informers;
    const view = this.buildView();
    const uses = this.#volumeUses();
    return {
      ...view,
      metrics: (node) => {
        const { metrics, heardMs = 0 } = this.#boards.telemetryOf(node) ?? {};
        return metrics && { metrics, heardMs };
      },
      isVoter: (node) => view.voters.some((voter) => voter.node === node),
      voterOnly: view.voters.flatMap((voter) => this.#findVoterOnlyView(voter) ?? []),
      pods: Array.from(pods.cache.values()),
      ...this.applications.all(view),
      services: Array.from(services.cache.values()),
      volumes: Array.from(volumes.cache.values()),
      claims: Array.from(claims.cache.values()).flatMap((claim) => {
        const use = uses.get(this.volumeOf(claim)?.metadata.name ?? "");
        if (use === undefined) return [];
        const size = this.additions.some((each) => each.hasNoSize?.(claim)) && { capacityBytes: undefined };
        return [{ ...this.#buildClaimTelemetry(claim), ...size, ...namespacedName(claim.metadata), ...use }];
      }),
      allClaims: claims.cache.list(),
      findDataState: (pod) => this.applications.findDataState(pod),
      findStartMs: (id) => this.#memory.problemAges.findStartMs(id),
      caughtUpMs: this.#memory.leaders.caughtUpMs,
    };
  }

  /** Every topic that has a payload, except those of `attention`. */
  *all(): Iterable<TelemetryTopic> {
    yield* [{ about: "fleet" }, { about: "fleetAvailability" }] as const;
    for (const { metadata } of this.informers.nodes.cache.values()) yield* nodeTopics(metadata.name);
    for (const { metadata } of this.informers.pods.cache.values()) yield podTopic(metadata);
    for (const { metadata } of this.informers.claims.cache.values()) yield claimTopic(metadata);
    for (const workload of this.applications.workloadRefs()) yield { about: "workload", ...workload };
    yield* this.listAdded();
  }

  /** The topics of the extensions. */
  *listAdded(): Iterable<TelemetryTopic> {
    for (const each of this.additions) yield* each.listOwnTopics?.() ?? [];
  }

  topicName(topic: TelemetryTopic): string {
    return telemetryTopic(this.#options.fleet, topic);
  }

  /** Returns a function that gives a topic's payload at this moment; undefined if it has none. */
  createPayloadLookup(attentions: Attentions): (topic: TelemetryTopic) => string | undefined {
    const { informers, applications, additions } = this;
    const view = this.buildView();
    let uses: ReadonlyMap<string, VolumeUse> | undefined;
    const json = (value: object | undefined) => value && JSON.stringify(value);
    return (topic) => {
      switch (topic.about) {
        case "fleet":
          return json({
            ...fleetSummary(view, informers.pods.cache.values(), attentions.size),
            ...addedFields(additions, (each) => each.fleetFields?.()),
          });
        case "fleetAvailability":
          return "online";
        case "node":
          return this.#nodePayload(topic.node, topic.what, view);
        case "pod": {
          const pod = informers.pods.cache.get(objectKey({ metadata: topic }));
          return json(pod && this.#buildPodTelemetry(pod));
        }
        case "claim": {
          const claim = informers.claims.cache.get(objectKey({ metadata: topic }));
          if (claim === undefined) return undefined;
          const volume = this.volumeOf(claim);
          uses ??= this.#volumeUses();
          return json({
            ...this.#buildClaimTelemetry(claim),
            ...addedFields(additions, (each) => each.claimFields?.(claim, volume)),
            usedBytes: uses.get(volume?.metadata.name ?? "")?.usedBytes,
          });
        }
        case "workload": {
          const application = applications.find(topic, view);
          return json(application && applications.buildTelemetry(application, view));
        }
        case "boardJob":
          return json(additions.flatMap((each) => each.ownPayload?.(topic) ?? []).at(0));
        case "attention":
          return json(publicAttention(attentions.get(topic.id)));
        case "event":
        case "history":
          return undefined;
      }
    };
  }

  #findVoterOnlyView({ id, node }: FleetVoter): VoterOnlyView | undefined {
    const stored = this.informers.configMaps.cache.get(objectKey({ metadata: voterOnlyRecordName(node) }));
    const record = stored && parseVoterOnlyRecord(stored);
    if (record === undefined || record.voterId !== id) return undefined;
    return { ...record, silentSinceMs: this.#options.silentSince?.(id) };
  }

  volumeOf(claim: PersistentVolumeClaim): PersistentVolume | undefined {
    return volumeOfClaim(claim, (name) => this.informers.volumes.cache.get(name));
  }

  #buildClaimTelemetry(claim: PersistentVolumeClaim): ClaimTelemetry {
    const { volumeName = "", storageClassName = "" } = claim.spec;
    const { volumes, storageClasses } = this.informers;
    return claimTelemetry(claim, volumes.cache.get(volumeName), storageClasses.cache.get(storageClassName));
  }

  #buildPodTelemetry(pod: Pod): PodTelemetry {
    const downloads = this.#boards.telemetryOf(pod.spec.nodeName ?? "")?.downloads;
    return { ...podTelemetry(pod, downloads), ...addedFields(this.additions, (each) => each.podFields?.(pod)) };
  }

  /** The usage of each volume. Ignores reports from a board that no longer has the volume. */
  #volumeUses(): ReadonlyMap<string, VolumeUse> {
    const uses = new Map<string, VolumeUse>();
    for (const { metadata } of this.informers.nodes.cache.values()) {
      for (const use of this.#boards.telemetryOf(metadata.name)?.volumes ?? []) {
        const board = this.informers.volumes.cache.get(use.volume)?.metadata.labels?.[boardLabel];
        if (board === undefined || board === metadata.name) uses.set(use.volume, use);
      }
    }
    return uses;
  }

  #nodePayload(name: string, what: NodeTopicName, view: FleetView) {
    const node = this.informers.nodes.cache.get(name);
    if (node === undefined) return undefined;
    if (what === "availability") return view.presence(name).state;
    if (what === "status") return JSON.stringify(nodeStatus(node, view));
    const measured =
      what === "history"
        ? this.additions.flatMap((each) => each.nodeHistory?.(name) ?? []).at(0)
        : this.#boards.telemetryOf(name)?.[what];
    return measured && JSON.stringify(measured);
  }
}

export function nodeTopics(node: string): TelemetryTopic[] {
  return nodeTopicNames.map((what) => ({ about: "node", node, what }));
}

function publicAttention(attention: Attention | undefined): Attention | undefined {
  return attention && withoutLogLines(attention);
}
