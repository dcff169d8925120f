/** Computes all current problems that need a person's attention, anew after each change. */

import type { Node } from "../../api/kinds/node.ts";
import type { PersistentVolume } from "../../api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../../api/kinds/persistent-volume-claim.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import type { Service } from "../../api/kinds/service.ts";
import { podOwner } from "../../api/rules/pod-owner.ts";
import type { BackupSchedule } from "../../capabilities/backups/contract/backup-schedule.ts";
import { backupTrouble } from "../../capabilities/backups/leader/backup-troubles.ts";
import type { Device } from "../../capabilities/devices/contract/device.ts";
import { missingDevice } from "../../capabilities/devices/leader/missing-devices.ts";
import { type Outlet, outletTrouble } from "../../capabilities/monitoring/leader/outlet-troubles.ts";
import { stagingTrouble } from "../../capabilities/rollouts/leader/staging-trouble.ts";
import type { ManifestSource } from "../../capabilities/sources/contract/manifest-source.ts";
import { sourceTrouble } from "../../capabilities/sources/leader/source-troubles.ts";
import type { Reboot } from "../../capabilities/upgrades/contract/reboot.ts";
import type { Upgrade } from "../../capabilities/upgrades/contract/upgrade.ts";
import { rebootTrouble, upgradeTrouble } from "../../capabilities/upgrades/leader/upgrade-troubles.ts";
import { copyTrouble } from "../../capabilities/volumes/leader/copy-troubles.ts";
import { missingData, strayData } from "../../capabilities/volumes/leader/data-troubles.ts";
import { unclaimedVolume } from "../../capabilities/volumes/leader/unclaimed-volumes.ts";
import type { Attention } from "../../protocol/telemetry/news.ts";
import { byVerdict, isFailingVerdict, verdictText } from "../../protocol/telemetry/verdict.ts";
import { type BoardPresence, isOfflineIn } from "../topics/fleet-view.ts";
import { type Application, isOwnApplication } from "../verdicts/application.ts";
import { containerFailure } from "../verdicts/container-failure.ts";
import { boardTroubles, type HeardMetrics } from "./board-troubles.ts";
import { emptyServices } from "./empty-services.ts";
import { fullClaim, type MeasuredClaim } from "./full-claims.ts";
import type { Trouble } from "./trouble.ts";
import { type VoterOnlyView, voterOnlyTroubles } from "./voter-only-troubles.ts";
import { waitingPods } from "./waiting-pods.ts";
import { podTrouble, rolloutTrouble, scheduleTrouble, unkeptDataTrouble, verdictTrouble } from "./workload-troubles.ts";

export interface TroubleView {
  readonly nodes: readonly Node[];
  readonly presence: (node: string) => BoardPresence;
  readonly metrics: (node: string) => HeardMetrics | undefined;
  readonly isVoter: (node: string) => boolean;
  readonly voterOnly?: readonly VoterOnlyView[];
  readonly pods: readonly Pod[];
  readonly applications: readonly Application[];
  readonly services: readonly Service[];
  readonly volumes: readonly PersistentVolume[];
  readonly claims: readonly MeasuredClaim[];
  /** Also those that no board has measured. */
  readonly allClaims?: readonly PersistentVolumeClaim[];
  readonly devices?: readonly Device[];
  readonly sources: readonly ManifestSource[];
  readonly backups?: readonly BackupSchedule[];
  readonly upgrade?: Upgrade | undefined;
  readonly reboots?: readonly Reboot[];
  readonly outlets: readonly Outlet[];
  readonly nowMs: number;
}

export interface AttentionPlan {
  /** By the id of their topic. */
  readonly attentions: ReadonlyMap<string, Attention>;
  /** When to look again although nothing may have changed. */
  readonly recheckMs: number | undefined;
}

/** The problems found so far, and the next moment at which time alone changes something. */
interface Findings {
  readonly troubles: Map<string, Trouble>;
  readonly before: ReadonlyMap<string, Attention>;
  recheckMs: number;
}

const impactsMax = 5;

/**
 * A lasting problem keeps its date. Between two thresholds it remains, so that a fluctuating value does not alarm
 * repeatedly.
 */
export function planAttention(view: TroubleView, before: ReadonlyMap<string, Attention>): AttentionPlan {
  const found: Findings = { troubles: new Map(), before, recheckMs: Number.POSITIVE_INFINITY };
  for (const find of [findInBoards, findInPods, findInWorkloads, findInOtherObjects]) find(view, found);
  const applications = new Map(view.applications.map((each) => [placeOf(each.namespace, each), each]));
  const applicationOf = ({ namespace, workload }: Trouble) => {
    const own = workload && applications.get(placeOf(namespace, workload));
    return own?.rollout.owner === undefined ? own : applications.get(placeOf(namespace, own.rollout.owner));
  };
  // A version that was undone days ago does not explain why its application fails now.
  const explained = new Set(
    Array.from(found.troubles, ([id, trouble]) => (id.startsWith("version.") ? undefined : applicationOf(trouble))),
  );
  const failing = view.applications.filter((each) => isOwnApplication(each) && isFailingVerdict(each.verdict));
  for (const each of failing.filter((each) => !explained.has(each) && each.offline.length === 0))
    found.troubles.set(`application.${placeOf(each.namespace, each)}`, verdictTrouble(each));

  const now = new Date(view.nowMs).toISOString();
  const attentions = Array.from(found.troubles, ([id, trouble]): [string, Attention] => {
    const { since, workload: _, ...rest } = trouble;
    const application = applicationOf(trouble);
    const isLost = id === boardId(trouble.node ?? "", "offline");
    const concerned = isLost
      ? failing.filter(({ offline }) => offline.includes(trouble.node ?? ""))
      : [application ?? []].flat();
    // Pods and runs come and go while their problem lasts. A board's presence has a date of its own.
    const began = (isLost ? since : undefined) ?? before.get(id)?.since ?? since ?? now;
    return [id, { ...rest, ...(application && named(application)), ...impactOf(concerned), since: began }];
  });
  return { attentions: new Map(attentions), recheckMs: Number.isFinite(found.recheckMs) ? found.recheckMs : undefined };
}

function findInBoards(view: TroubleView, found: Findings): void {
  for (const node of view.nodes) {
    const { name } = node.metadata;
    const { troubles, recheckMs } = boardTroubles({
      node,
      presence: view.presence(name),
      metrics: view.metrics(name),
      isVoter: view.isVoter(name),
      nowMs: view.nowMs,
      lasts: (kind) => found.before.has(boardId(name, kind)),
    });
    for (const [kind, trouble] of troubles) note(found, boardId(name, kind), trouble);
    note(found, boardId(name, "strays"), strayData(node, view.volumes));
    recheck(found, recheckMs);
  }
  for (const voter of view.voterOnly ?? []) {
    const { troubles, recheckMs } = voterOnlyTroubles(voter, view.nowMs);
    for (const [kind, trouble] of troubles) note(found, `voter.${voter.node}.${kind}`, trouble);
    recheck(found, recheckMs);
  }
}

function findInPods(view: TroubleView, found: Findings): void {
  const waiting = waitingPods(view.pods, isOfflineIn(view), view.nowMs);
  for (const [id, trouble] of waiting.troubles) note(found, id, trouble);
  recheck(found, waiting.recheckMs);
  for (const pod of view.pods) {
    const unkept = unkeptDataTrouble(pod);
    // One for all pods of a service.
    if (unkept !== undefined) note(found, `unkept.${unkept.namespace}.${podOwner(pod)?.name}`, unkept);
    const failure = containerFailure(pod, view.nowMs);
    if (failure === undefined) continue;
    note(found, `pod.${pod.metadata.namespace ?? ""}.${pod.metadata.name}`, podTrouble(pod, failure));
    recheck(found, failure.untilMs && failure.untilMs - view.nowMs);
  }
}

function findInWorkloads(view: TroubleView, found: Findings): void {
  for (const application of view.applications) {
    const { namespace, name, untilMs } = application;
    note(found, `rollout.${placeOf(namespace, application)}`, rolloutTrouble(application, isOfflineIn(view)));
    note(found, `version.${placeOf(namespace, application)}`, stagingTrouble(application));
    note(found, `schedule.${namespace}.${name}`, scheduleTrouble(application));
    recheck(found, untilMs && untilMs - view.nowMs);
  }
}

function findInOtherObjects(view: TroubleView, found: Findings): void {
  for (const { trouble, fromMs } of emptyServices(view.services, view.pods, view.applications)) {
    if (fromMs > view.nowMs) recheck(found, fromMs - view.nowMs);
    else note(found, `service.${trouble.namespace}.${trouble.name}`, trouble);
  }
  for (const volume of view.volumes) note(found, `volume.${volume.metadata.name}`, unclaimedVolume(volume));
  for (const claim of view.claims) {
    const id = `claim.${claim.namespace}.${claim.name}`;
    note(found, id, fullClaim(claim, found.before.has(id)));
  }
  for (const { trouble, fromMs } of (view.allClaims ?? []).flatMap((claim, _, all) => copyTrouble(claim, all) ?? [])) {
    if (fromMs > view.nowMs) recheck(found, fromMs - view.nowMs);
    else note(found, `copy.${trouble.namespace}.${trouble.name}`, trouble);
  }
  for (const claim of view.allClaims ?? [])
    note(found, `data.${claim.metadata.namespace}.${claim.metadata.name}`, missingData(claim));
  for (const device of view.devices ?? []) note(found, `device.${device.metadata.name}`, missingDevice(device));
  for (const source of view.sources)
    note(found, `source.${source.metadata.namespace}.${source.metadata.name}`, sourceTrouble(source));
  for (const schedule of view.backups ?? []) {
    const { trouble, recheckMs } = backupTrouble(schedule, view.nowMs);
    note(found, `backup.${schedule.metadata.name}`, trouble);
    recheck(found, recheckMs);
  }
  note(found, "upgrade.fleet", view.upgrade && upgradeTrouble(view.upgrade));
  for (const reboot of view.reboots ?? []) note(found, `reboot.${reboot.metadata.name}`, rebootTrouble(reboot));
  for (const outlet of view.outlets) {
    const [id, trouble] = outletTrouble(outlet);
    note(found, id, trouble);
  }
}

function note({ troubles }: Findings, id: string, trouble: Trouble | undefined): void {
  if (trouble !== undefined) troubles.set(id, trouble);
}

function recheck(found: Findings, delayMs = Number.POSITIVE_INFINITY): void {
  found.recheckMs = Math.min(found.recheckMs, delayMs);
}

function named({ resource, name, verdict }: Application): Pick<Attention, "application"> {
  return { application: { resource, name, verdict } };
}

function impactOf(applications: readonly Application[]): Pick<Attention, "impact"> {
  const lines = applications
    .filter(({ verdict }) => isFailingVerdict(verdict))
    .sort((one, other) => byVerdict(one.verdict, other.verdict))
    .map(({ namespace, name, verdict }) => `${namespace}/${name} is ${verdictText(verdict)}`);
  const more = lines.length > impactsMax ? [`${lines.length - impactsMax} more applications are concerned`] : [];
  return lines.length === 0 ? {} : { impact: [...lines.slice(0, impactsMax), ...more].join("; ") };
}

function placeOf(namespace: string | undefined, { resource, name }: Pick<Application, "resource" | "name">): string {
  return `${namespace}.${resource}.${name}`;
}

function boardId(node: string, kind: string): string {
  return `node.${node}.${kind}`;
}
