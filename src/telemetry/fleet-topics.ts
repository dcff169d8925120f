/** The current payload of each topic of the fleet, from informers and from boards' measurements. */

import { configMapResource } from "../api/kinds/config-map.ts";
import { nodeResource } from "../api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "../api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "../api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "../api/kinds/pod.ts";
import { storageClassResource } from "../api/kinds/storage/storage-class.ts";
import { formatTime } from "../api/meta/time.ts";
import type { TimeZones } from "../api/rules/cron-job/time-zone.ts";
import { volumeOfClaim } from "../api/rules/volumes/volume-of-claim.ts";
import { voterOnlyOf, voterOnlyPlace } from "../api/rules/voter-only.ts";
import { boardLabel } from "../api/volume-names.ts";
import { backupScheduleResource } from "../capabilities/backups/contract/backup-schedule.ts";
import { backupTimeOf, pathBackupTimeOf } from "../capabilities/backups/contract/claim-backup.ts";
import { writtenPathsOf } from "../capabilities/backups/contract/host-paths.ts";
import { deviceResource } from "../capabilities/devices/contract/device.ts";
import { alertReceiverResource } from "../capabilities/monitoring/contract/alert-receiver.ts";
import { telemetryExportResource } from "../capabilities/monitoring/contract/telemetry-export.ts";
import { manifestSourceResource } from "../capabilities/sources/contract/manifest-source.ts";
import { upgradeName } from "../capabilities/upgrades/contract/orders.ts";
import { rebootResource } from "../capabilities/upgrades/contract/reboot.ts";
import { upgradeResource } from "../capabilities/upgrades/contract/upgrade.ts";
import { type AgedCopy, copiesOf } from "../capabilities/volumes/leader/claim-copies.ts";
import { objectKey } from "../client/object-cache.ts";
import type { SharedInformers } from "../client/shared-informers.ts";
import type { Clock } from "../lib/clock.ts";
import type { VolumeUse } from "../protocol/telemetry/carriers.ts";
import type { UpgradeSummary } from "../protocol/telemetry/fleet-summary.ts";
import {
  type NodeTopicName,
  nodeTopicNames,
  type TelemetryTopic,
  telemetryTopic,
} from "../protocol/telemetry/topics.ts";
import type { ClaimTelemetry, PodTelemetry } from "../protocol/telemetry/workload-telemetry.ts";
import { Applications } from "./applications.ts";
import type { Attentions } from "./attention/attention-watch.ts";
import type { TroubleView } from "./attention/plan.ts";
import type { VoterOnlyView } from "./attention/voter-only-troubles.ts";
import type { BoardStates } from "./availability/board-states.ts";
import { claimTelemetry } from "./topics/claim.ts";
import { fleetSummary, upgradeSummary } from "./topics/fleet-summary.ts";
import type { FleetView, FleetVoter } from "./topics/fleet-view.ts";
import { nodeStatus } from "./topics/node-status.ts";
import { podTelemetry } from "./topics/pod.ts";

export type FleetFacts = Pick<FleetView, "leadership" | "voters">;

export interface FleetTopicsOptions {
  readonly fleet: string;
  readonly version: string;
  readonly clock: Clock;
  readonly timeZones: TimeZones;
  readonly informers: SharedInformers;
  readonly facts: () => FleetFacts;
  /** The time of a voter's last message, if that was too long ago. */
  readonly silentSince?: (voterId: string) => number | undefined;
}

export class FleetTopics {
  readonly informers;
  readonly applications: Applications;
  readonly #options: FleetTopicsOptions;
  readonly #boards: BoardStates;

  constructor(options: FleetTopicsOptions, boards: BoardStates) {
    const { informers, timeZones } = options;
    this.#options = options;
    this.#boards = boards;
    this.applications = new Applications(informers, timeZones);
    this.informers = {
      ...this.applications.informers,
      nodes: informers.for(nodeResource),
      pods: informers.for(podResource),
      configMaps: informers.for(configMapResource),
      claims: informers.for(persistentVolumeClaimResource),
      volumes: informers.for(persistentVolumeResource),
      storageClasses: informers.for(storageClassResource),
      devices: informers.for(deviceResource),
      sources: informers.for(manifestSourceResource),
      backups: informers.for(backupScheduleResource),
      upgrades: informers.for(upgradeResource),
      reboots: informers.for(rebootResource),
      receivers: informers.for(alertReceiverResource),
      exports: informers.for(telemetryExportResource),
    };
  }

  view(): FleetView {
    return {
      name: this.#options.fleet,
      version: this.#options.version,
      ...this.#options.facts(),
      nodes: Array.from(this.informers.nodes.cache.values()),
      presence: (node) => this.#boards.presence(node),
      nowMs: this.#options.clock.nowMs(),
    };
  }

  troubleView(): TroubleView {
    const { pods, services, volumes, claims, receivers, exports } = this.informers;
    const view = this.view();
    const uses = this.#volumeUses();
    return {
      ...view,
      metrics: (node) => {
        const { metrics, heardMs = 0 } = this.#boards.telemetry(node) ?? {};
        return metrics && { metrics, heardMs };
      },
      isVoter: (node) => view.voters.some((voter) => voter.node === node),
      voterOnly: view.voters.flatMap((voter) => this.#voterOnly(voter) ?? []),
      pods: Array.from(pods.cache.values()),
      applications: this.applications.all(view),
      services: Array.from(services.cache.values()),
      volumes: Array.from(volumes.cache.values()),
      claims: Array.from(claims.cache.values()).flatMap((claim) => {
        const use = uses.get(this.#volumeOf(claim)?.metadata.name ?? "");
        return use === undefined ? [] : [{ ...this.#claim(claim), ...place(claim.metadata), ...use }];
      }),
      allClaims: Array.from(claims.cache.values()),
      devices: Array.from(this.informers.devices.cache.values()),
      sources: Array.from(this.informers.sources.cache.values()),
      backups: Array.from(this.informers.backups.cache.values()),
      upgrade: this.informers.upgrades.cache.get(upgradeName),
      reboots: Array.from(this.informers.reboots.cache.values()),
      outlets: [...receivers.cache.values(), ...exports.cache.values()],
    };
  }

  upgrade(): UpgradeSummary | undefined {
    const upgrade = this.informers.upgrades.cache.get(upgradeName);
    return upgrade && upgradeSummary(upgrade);
  }

  /** Every topic that has a payload, except those of `attention`. */
  *all(): Iterable<TelemetryTopic> {
    yield* [{ about: "fleet" }, { about: "fleetAvailability" }] as const;
    for (const { metadata } of this.informers.nodes.cache.values()) yield* nodeTopics(metadata.name);
    for (const { metadata } of this.informers.pods.cache.values()) yield { about: "pod", ...place(metadata) };
    for (const { metadata } of this.informers.claims.cache.values()) yield { about: "claim", ...place(metadata) };
    for (const workload of this.applications.places()) yield { about: "workload", ...workload };
  }

  name(topic: TelemetryTopic): string {
    return telemetryTopic(this.#options.fleet, topic);
  }

  /** Returns a function that gives a topic's payload at this moment; undefined if it has none. */
  payloads(attentions: Attentions): (topic: TelemetryTopic) => string | undefined {
    const { informers, applications } = this;
    const view = this.view();
    let uses: ReadonlyMap<string, VolumeUse> | undefined;
    const json = (value: object | undefined) => value && JSON.stringify(value);
    return (topic) => {
      switch (topic.about) {
        case "fleet":
          return json({
            ...fleetSummary(view, informers.pods.cache.values(), attentions.size),
            upgrade: this.upgrade(),
          });
        case "fleetAvailability":
          return "online";
        case "node":
          return this.#nodePayload(topic.node, topic.what, view);
        case "pod": {
          const pod = informers.pods.cache.get(objectKey({ metadata: topic }));
          return json(pod && this.#pod(pod));
        }
        case "claim": {
          const claim = informers.claims.cache.get(objectKey({ metadata: topic }));
          uses ??= this.#volumeUses();
          return json(
            claim && {
              ...this.#claim(claim),
              usedBytes: uses.get(this.#volumeOf(claim)?.metadata.name ?? "")?.usedBytes,
            },
          );
        }
        case "workload": {
          const application = applications.find(topic, view);
          return json(application && applications.telemetry(application, view));
        }
        case "attention":
          return json(attentions.get(topic.id));
        case "event":
          return undefined;
      }
    };
  }

  #voterOnly({ id, node }: FleetVoter): VoterOnlyView | undefined {
    const stored = this.informers.configMaps.cache.get(objectKey({ metadata: voterOnlyPlace(node) }));
    const record = stored && voterOnlyOf(stored);
    if (record === undefined || record.voterId !== id) return undefined;
    return { ...record, silentSinceMs: this.#options.silentSince?.(id) };
  }

  #volumeOf(claim: PersistentVolumeClaim): PersistentVolume | undefined {
    return volumeOfClaim(claim, (name) => this.informers.volumes.cache.get(name));
  }

  #claim(claim: PersistentVolumeClaim): ClaimTelemetry {
    const { volumeName = "", storageClassName = "" } = claim.spec;
    const { volumes, storageClasses } = this.informers;
    const volume = this.#volumeOf(claim);
    const nowMs = this.#options.clock.nowMs();
    const backupTime = this.backupTimeOf(claim);
    const copies = this.copiesOf(volume).map(({ ageMs, ...copy }) => ({
      ...copy,
      ...(ageMs !== undefined && { time: formatTime(nowMs - ageMs) }),
    }));
    return {
      ...claimTelemetry(claim, volumes.cache.get(volumeName), storageClasses.cache.get(storageClassName)),
      ...(copies.length > 0 && { copies }),
      ...(backupTime !== undefined && { backupTime }),
    };
  }

  backupTimeOf(claim: PersistentVolumeClaim): string | undefined {
    const { pods, backups } = this.informers;
    return backupTimeOf(claim, this.#volumeOf(claim), pods.cache.values(), Array.from(backups.cache.values()));
  }

  #pod(pod: Pod): PodTelemetry {
    const hostPaths = writtenPathsOf(pod).map((written) => ({
      path: written.path,
      backupTime: pathBackupTimeOf(written, Array.from(this.informers.backups.cache.values())),
    }));
    const downloads = this.#boards.telemetry(pod.spec.nodeName ?? "")?.downloads;
    return { ...podTelemetry(pod, downloads), ...(hostPaths.length > 0 && { hostPaths }) };
  }

  copiesOf(volume: PersistentVolume | undefined): readonly AgedCopy[] {
    return copiesOf(volume, {
      node: (name) => this.informers.nodes.cache.get(name),
      ages: (node) => this.#boards.copyAges(node),
      nowMs: this.#options.clock.nowMs(),
    });
  }

  /** By volume. The report of a board that a volume has left does not count. */
  #volumeUses(): ReadonlyMap<string, VolumeUse> {
    const uses = new Map<string, VolumeUse>();
    for (const { metadata } of this.informers.nodes.cache.values()) {
      for (const use of this.#boards.telemetry(metadata.name)?.volumes ?? []) {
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
    const measured = this.#boards.telemetry(name)?.[what];
    return measured && JSON.stringify(measured);
  }
}

export function nodeTopics(node: string): TelemetryTopic[] {
  return nodeTopicNames.map((what) => ({ about: "node", node, what }));
}

export function place({ name, namespace = "" }: { readonly name: string; readonly namespace?: string | undefined }) {
  return { namespace, name };
}
