/** The annotations by which a claim, or its StorageClass for all its claims, asks for copies on other boards. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { type Cause, invalid } from "#api/validation/cause.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { getCopyPlan } from "./copy-plan.ts";

export const copiedClassName = "local-copied";
/** On claims and StorageClasses: how many other boards keep a copy. */
export const copiesAnnotation = "bramble.io/copies";
/** On claims and StorageClasses: the boards that may keep copies, as in `shed,kitchen`. */
export const copyBoardsAnnotation = "bramble.io/copy-boards";
/** On claims, StorageClasses and schedules: with `"true"`, an empty volume may replace a copy or backup with files. */
export const copyEmptyAnnotation = "bramble.io/copy-empty";
/** On claims and StorageClasses: the time between two copies. */
const intervalAnnotation = "bramble.io/copy-interval";
/** On claims and StorageClasses: how long a board may be away before a copy is promoted automatically. */
export const promoteAfterAnnotation = "bramble.io/promote-after";

/** The condition of a claim that asks for copies: True while they are current. */
export const copiedCondition = "bramble.io/Copied";

export interface CopySettings {
  readonly copies: number;
  readonly intervalMs: number;
  /** How long the board may be offline before a copy is promoted automatically; undefined for never. */
  readonly promoteAfterMs: number | undefined;
  /** The only boards that may keep a copy; empty for any. */
  readonly boards: readonly string[];
  /** An empty volume may replace a copy that has files. */
  readonly mayBeEmpty: boolean;
}

interface Annotated {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
}

interface Setting<T> {
  readonly key: string;
  readonly rule: string;
  /** Parses the value. Returns undefined for a text that breaks the rule. */
  read(text: string): T | undefined;
}

function parseIntervalMs(text: string): number | undefined {
  const ms = parseDurationMs(text) ?? 0;
  return ms >= 10_000 && ms <= 7 * 86_400_000 ? ms : undefined;
}

const copies: Setting<number> = {
  key: copiesAnnotation,
  rule: 'must be the number of copies on other boards, from "0" to "5"',
  read: (text) => (/^[0-5]$/.test(text) ? Number(text) : undefined),
};
const interval: Setting<number> = {
  key: intervalAnnotation,
  rule: "must be a time from 10s to 7d, such as 5m",
  read: parseIntervalMs,
};
const promoteAfter: Setting<number> = {
  key: promoteAfterAnnotation,
  rule: 'must be a time from 10s to 7d, such as 2m, or "never"',
  read: (text) => (text === "never" ? 0 : parseIntervalMs(text)),
};
const boards: Setting<readonly string[]> = {
  key: copyBoardsAnnotation,
  rule: "must be names of boards with commas between them, such as shed,kitchen",
  read: (text) => (/^[a-z0-9-]+( *, *[a-z0-9-]+)*$/.test(text) ? text.split(/ *, */) : undefined),
};
const mayBeEmpty: Setting<boolean> = {
  key: copyEmptyAnnotation,
  rule: 'must be "true" or "false"',
  read: (text) => (text === "true" || text === "false" ? text === "true" : undefined),
};

/** Returns an annotation's value, trimmed and in lower case. An empty value counts as absent. */
function readAnnotation(object: Annotated | undefined, key: string): string | undefined {
  return object?.metadata.annotations?.[key]?.trim().toLowerCase() || undefined;
}

const noCopies: CopySettings = {
  copies: 0,
  intervalMs: 300_000,
  promoteAfterMs: undefined,
  boards: [],
  mayBeEmpty: false,
};

/** Reads each setting from the claim's annotations, or else from those of the StorageClass, or else from `unset`. */
export function getCopySettings(claim: Annotated, storageClass: Annotated | undefined, unset = noCopies): CopySettings {
  const readSetting = <T>({ key, read }: Setting<T>) =>
    read(readAnnotation(claim, key) ?? readAnnotation(storageClass, key) ?? "");
  return {
    copies: readSetting(copies) ?? unset.copies,
    intervalMs: readSetting(interval) ?? unset.intervalMs,
    promoteAfterMs: (readSetting(promoteAfter) ?? unset.promoteAfterMs) || undefined,
    boards: readSetting(boards) ?? unset.boards,
    mayBeEmpty: readSetting(mayBeEmpty) ?? unset.mayBeEmpty,
  };
}

/**
 * Returns the copy settings that apply to a volume. While its StorageClass is missing, the plan's settings stay in use.
 * A volume without a claim keeps its copies until it is deleted. A board's own claim gets none, because no pod could use one.
 */
export function effectiveCopySettings(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim | undefined,
  classes: readonly StorageClass[],
): CopySettings {
  const { storageClassName = "", persistentVolumeReclaimPolicy } = volume.spec;
  const plan = getCopyPlan(volume);
  const { keepers, intervalMs, mayBeEmpty } = plan ?? { ...noCopies, keepers: [] };
  const present = { ...noCopies, intervalMs, mayBeEmpty, copies: keepers.length, boards: keepers };
  if (claim === undefined) return persistentVolumeReclaimPolicy === "Recycle" ? noCopies : present;
  if (ownBoardOf(claim) !== undefined && keepers.length === 0) return noCopies;
  const storageClass = storageClassNamed(storageClassName, classes);
  const isClassMissing = storageClass === undefined && storageClassName !== "";
  return getCopySettings(claim, storageClass, isClassMissing ? { ...present, boards: [], ...plan?.asked } : noCopies);
}

export function warnOfUnusedCopies(claim: Pick<PersistentVolumeClaim, "metadata">): string[] {
  const board = ownBoardOf(claim);
  if (board === undefined || getCopySettings(claim, undefined).copies === 0) return [];
  return [
    `${copiesAnnotation} makes no copy of a claim that belongs to ${board} alone: protect it with a BackupSchedule`,
  ];
}

export function validateCopySettings(object: Annotated): Cause[] {
  return [copies, interval, promoteAfter, boards, mayBeEmpty].flatMap(({ key, rule, read }) => {
    const text = readAnnotation(object, key);
    if (text === undefined || read(text) !== undefined) return [];
    return [invalid(`metadata.annotations[${key}]`, text.slice(0, 100), rule)];
  });
}
