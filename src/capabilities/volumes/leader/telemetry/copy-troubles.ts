/** Claims whose copies are missing or stale, and data that was put aside. Pure. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import { getCopyPlan } from "../../contract/copy-plan.ts";
import { copiedCondition } from "../../contract/copy-settings.ts";
import { asideOfAnnotation, dataMissingCondition } from "../../contract/volume-names.ts";

/** A first copy or a promotion counts as a problem only after this time. */
const underWayMsMax = 3_600_000;

/** The wording of the problem's title, by the reason of the claim's condition. */
const lacks: Readonly<Record<string, string>> = {
  Damaged: "has a damaged copy",
  SourceDamaged: "has damaged files",
  StandbyUnknown: "waits for its standby",
};

/** Finds a problem with a claim's copies or preserved old data. It is reported from the time `fromMs` on. */
export function findCopyTrouble(
  claim: PersistentVolumeClaim,
  claims: readonly PersistentVolumeClaim[],
): { trouble: Trouble; fromMs: number } | undefined {
  const { namespace = "", name, annotations } = claim.metadata;
  const about = { namespace, kind: "PersistentVolumeClaim", name };
  const origin = annotations?.[asideOfAnnotation];
  if (origin !== undefined) {
    // `findMissingDataTrouble` reports this claim, which has nothing left to keep.
    if (isDataMissing(claim)) return undefined;
    const command = `bramble volume save ${name} ${name}.tar -n ${namespace}`;
    const title = `Data of the claim ${namespace}/${origin} was put aside in the claim ${name}`;
    const owner = claims.find(({ metadata }) => metadata.namespace === namespace && metadata.name === origin);
    const mayBeAllLeft = owner !== undefined && (isDataUnreachable(owner) || isDataMissing(owner));
    if (isOfRestore(name) && !mayBeAllLeft) return undefined;
    const advice = mayBeAllLeft
      ? `Keep it: ${origin} cannot reach its own data, so this may be all that is left. See \`bramble describe pvc ${origin} -n ${namespace}\`.`
      : `It may have changes that ${origin} lacks. Look at it with \`${command}\`, and delete it once ${origin} has all that you need.`;
    return { trouble: { ...about, severity: "warning", title, advice, command }, fromMs: 0 };
  }
  const {
    status,
    reason,
    message = "",
    lastTransitionTime,
  } = findCondition(claim.status.conditions, copiedCondition) ?? {};
  // `findMissingDataTrouble` reports a volume that is behind.
  if (status !== "False" || reason === "SourceBehind") return undefined;
  const title = `The claim ${namespace}/${name} ${isDataUnreachable(claim) ? "cannot reach its data" : (lacks[reason ?? ""] ?? "lacks a current copy")}`;
  const isUnderWay = reason === "Copying" || reason === "Promoting";
  return {
    trouble: {
      ...about,
      severity: isDataUnreachable(claim) || reason === "SourceDamaged" ? "critical" : "warning",
      title,
      advice: message,
    },
    fromMs: isUnderWay ? (parseTime(lastTransitionTime ?? "") ?? 0) + underWayMsMax : 0,
  };
}

/** The reasons of the claim's condition that a board without a link can cause. */
const linkReasons: readonly (string | undefined)[] = ["BoardAway", "KeeperAway", "Stale", "Failing", "Copying"];

/** Lists the boards whose absence would explain why the claim lacks a current copy. */
export function listBoardsOfDelayedCopy(claim: PersistentVolumeClaim, volumes: readonly PersistentVolume[]): string[] {
  const { reason } = findCondition(claim.status.conditions, copiedCondition) ?? {};
  const volume = volumes.find(({ metadata }) => metadata.name === claim.spec.volumeName);
  const plan = volume && getCopyPlan(volume);
  if (plan === undefined || !linkReasons.includes(reason)) return [];
  return reason === "BoardAway" ? [plan.source] : [plan.source, ...plan.keepers];
}

/** A restore numbers its claim by the time, and has told the person of it. A promotion numbers it by a small epoch. */
function isOfRestore(name: string): boolean {
  return /-\d{14}$/.test(name);
}

function isDataUnreachable({ status }: PersistentVolumeClaim): boolean {
  const { reason } = findCondition(status.conditions, copiedCondition) ?? {};
  return reason === "BoardAway" || reason === "DataMissing";
}

function isDataMissing({ status }: PersistentVolumeClaim): boolean {
  return isConditionTrue(status.conditions, dataMissingCondition);
}
