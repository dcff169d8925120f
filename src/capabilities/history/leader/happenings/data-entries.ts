/** The entries about data: moves, promotions, drains, takeovers and restores. Each compares two states of an object. Pure. */

import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { BackupSchedule } from "#capabilities/backups/contract/backup-schedule.ts";
import { pathRestoreReport } from "#capabilities/backups/contract/path-restore.ts";
import type { Standby } from "#capabilities/sites/contract/standby.ts";
import { getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { drainedCondition, emptyStartPrefix } from "#capabilities/volumes/contract/volume-names.ts";
import { volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import { sameJson } from "#lib/same-json.ts";
import type { HistoryDraft } from "../../contract/draft.ts";

export function describeMove(old: PersistentVolume, volume: PersistentVolume): HistoryDraft | undefined {
  const before = getCopyPlan(old);
  const plan = getCopyPlan(volume);
  if (before === undefined || plan === undefined) return undefined;
  // The plan only follows an assignment, which has its own entry.
  if (before.source !== boardOf(old)) return undefined;
  // A handover counts once the new board has the volume. One that fails ends on the board where it began.
  const from = before.takeover === undefined ? before.source : (before.takeover.from ?? plan.former.at(-1)?.board);
  if (plan.takeover !== undefined || from === undefined || from === plan.source) return undefined;
  const isAside = plan.former.findLast(({ board }) => board === from)?.fate !== "remove";
  const claim = nameClaim(volume);
  return {
    id: `move:${volume.metadata.uid}.${plan.epoch}`,
    type: "move",
    severity: isAside ? "warning" : "info",
    title: isAside
      ? `The claim ${claim} went on with its copy on ${plan.source}`
      : `The claim ${claim} moved from ${from} to ${plan.source}`,
    detail: isAside ? `The data on ${from} is put aside.` : undefined,
    ...describeClaim(volume),
    boards: [from, plan.source],
  };
}

/** A restore or a recovery changes the volume's board without its plan. The source of the data follows in an entry of its own. */
export function describeAssignment(old: PersistentVolume, volume: PersistentVolume): HistoryDraft | undefined {
  const from = boardOf(old);
  const to = boardOf(volume);
  if (from === undefined || to === undefined || from === to || getCopyPlan(volume)?.source === to) return undefined;
  return {
    id: `move:${volume.metadata.uid}@${volume.metadata.resourceVersion}`,
    type: "move",
    severity: "warning",
    title: `The claim ${nameClaim(volume)} was assigned to ${to}, without its data on ${from}`,
    ...describeClaim(volume),
    boards: [from, to],
  };
}

/** Tells what volumes have begun with by a person's order. A board is believed only about its own volumes. */
export function describeBeginnings(
  old: Node,
  node: Node,
  findVolume: (name: string) => PersistentVolume | undefined,
): HistoryDraft[] {
  const board = node.metadata.name;
  const { begun: known = [], trash = [] } = volumeReportOf(old) ?? {};
  return (volumeReportOf(node)?.begun ?? []).flatMap((answer): HistoryDraft | [] => {
    const { id, problem } = answer;
    const volume = findVolume(answer.volume);
    if (problem !== undefined || known.some((each) => sameJson(each, answer))) return [];
    if (volume === undefined || boardOf(volume) !== board) return [];
    const isEmpty = id.startsWith(emptyStartPrefix);
    const source = trash.some((each) => each.id === id)
      ? `the trash of ${board}`
      : `a directory that ${board} had kept`;
    return {
      id: `restore:${volume.metadata.uid}.${id}`,
      type: "restore",
      severity: isEmpty ? "warning" : "info",
      title: `The claim ${nameClaim(volume)} ${isEmpty ? `began empty on ${board}` : `got its data from ${source}`}`,
      ...describeClaim(volume),
      boards: [board],
    };
  });
}

function boardOf({ metadata }: PersistentVolume): string | undefined {
  return metadata.labels?.[boardLabel];
}

function describeClaim({ metadata, spec }: PersistentVolume) {
  const { namespace, name = metadata.name } = spec.claimRef ?? {};
  return { namespace, kind: "PersistentVolumeClaim", name, page: "#/storage" };
}

function nameClaim(volume: PersistentVolume): string {
  const { namespace, name } = describeClaim(volume);
  return namespace === undefined ? name : `${namespace}/${name}`;
}

export function describeDrain(old: Node, { metadata, status }: Node): HistoryDraft | undefined {
  const { reason, message } = findCondition(status.conditions, drainedCondition) ?? {};
  const wasDraining = findCondition(old.status.conditions, drainedCondition)?.reason === "Draining";
  if (!wasDraining || reason === undefined || reason === "Draining") return undefined;
  const { name, uid, resourceVersion } = metadata;
  return {
    id: `drain:${uid}.${resourceVersion}`,
    type: "move",
    severity: reason === "Drained" ? "info" : "warning",
    title: reason === "Failed" ? `The drain of ${name} has failed` : `${name} was drained`,
    detail: message,
    boards: [name],
    page: `#/boards/${name}`,
  };
}

/** The standby's own date counts only if it is before the fleet has heard of the takeover. */
export function describeTakeover(old: Standby, { metadata, status }: Standby): HistoryDraft | undefined {
  const { lastTakeover } = status;
  if (lastTakeover === undefined || lastTakeover.adoptedTime === old.status.lastTakeover?.adoptedTime) return undefined;
  const { from, to, time = "", adoptedTime } = lastTakeover;
  const { namespace, name, uid } = metadata;
  const adoptedMs = parseTime(adoptedTime) ?? 0;
  return {
    id: `takeover:${uid}.${adoptedTime}`,
    type: "move",
    severity: "warning",
    title: `${to} took ${namespace}/${name} over from ${from}`,
    namespace,
    kind: "Pod",
    name,
    boards: [from, to],
    agoMs: Math.max(0, adoptedMs - (parseTime(time) ?? adoptedMs)),
  };
}

export function describePathRestore(old: BackupSchedule, schedule: BackupSchedule): HistoryDraft | undefined {
  const report = pathRestoreReport.read(schedule).value;
  if (report === undefined || report.id === pathRestoreReport.read(old).value?.id) return undefined;
  const hasFailed = report.failure !== undefined;
  return {
    id: `restore:${schedule.metadata.uid}.${report.id}`,
    type: "restore",
    severity: hasFailed ? "warning" : "info",
    title: `Paths of the schedule ${schedule.metadata.name} ${hasFailed ? "could not be restored" : "were restored"}`,
    detail: report.message,
    page: "#/backups",
    needs: { group: "bramble.io", resource: "backupschedules" },
  };
}
