/** Prepares a restore with the steps of `bramble backup restore claim`, and describes its effects. */

import { controllerOf } from "#api/meta/owner.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import { formatLocalTime } from "#dashboard/state/browser-times.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import { areSavedAtOneMoment } from "../contract/backup-catalogue.ts";
import { parsePathKey } from "../contract/path-key.ts";
import { chooseRestore, type RestoreChoice, type ScheduleBackups } from "../contract/restore/choose-restore.ts";
import { opensEarlierBackups } from "../contract/restore/open-earlier-backups.ts";
import type { Replacement } from "../contract/restore/replace-data.ts";
import { prepareRestoreBeside } from "../contract/restore/restore-beside.ts";
import { listClaimsUsedWith, type PreparedRestore, prepareRestore } from "../contract/restore/restore-group.ts";

export interface RestoreWanted {
  readonly claim: ClaimName;
  /** The backup's ID; undefined for the newest. */
  readonly backup: string | undefined;
  readonly isBeside: boolean;
  readonly only: boolean;
  readonly to: string | undefined;
  readonly force: boolean;
}

export interface RestorePlan {
  /** Sentences that say what will happen. */
  readonly effects: readonly string[];
  readonly warnings: readonly string[];
  /** The claims and paths that get data. */
  readonly keys: readonly string[];
  /** Whether the same pods use other claims or paths. */
  readonly hasGroup: boolean;
  run(): Promise<void>;
}

/** Changes nothing. Throws `UsageError` if the restore is not possible as it is wanted. */
export async function planRestore(
  requests: RequestSession,
  source: ScheduleBackups,
  wanted: RestoreWanted,
): Promise<RestorePlan> {
  const { claim, backup, only, to, force } = wanted;
  const key = `${claim.namespace}/${claim.name}`;
  if (wanted.isBeside) {
    const choice = chooseRestore(source, key, [], { backup, only: true });
    const { name, board, run } = await prepareRestoreBeside(requests, claim, choice, to);
    const effects = [
      `Nothing stops, and the present data of ${claim.name} stays in use.`,
      `A new claim, ${name}, gets ${describeData(choice)}, on ${board}.`,
      `To look at its files, mount it in a pod, or run: bramble volume save ${name} old.tar -n ${claim.namespace}`,
    ];
    const warnings = await listWarnings(requests, claim, { ...choice, left: [] });
    return { effects, warnings, keys: [`${claim.namespace}/${name}`], hasGroup: false, run };
  }
  const choice = chooseRestore(source, key, await listClaimsUsedWith(requests, claim), { backup, only });
  const prepared = await prepareRestore(requests, choice, { force, ...(to !== undefined && { to }) });
  const lost = prepared.pods.filter((pod) => controllerOf(pod) === undefined);
  return {
    effects: listEffects(choice, prepared),
    warnings: [
      ...lost.map(({ metadata }) => `The pod ${metadata.name} belongs to no application, so it does not start again.`),
      ...prepared.newerData.map((newer) => `Note that ${newer.replaceAll("`", "")}`),
      ...(await listWarnings(requests, claim, choice)),
    ],
    keys: [key, ...choice.others],
    hasGroup: choice.others.length + choice.left.length > 0,
    run: prepared.run,
  };
}

function describeData({ backup }: RestoreChoice): string {
  return `the data of ${formatLocalTime(backup.timeMs)} (backup ${backup.id})`;
}

function listEffects(choice: RestoreChoice, { replacements, deleted, pods }: PreparedRestore): string[] {
  const keys = [choice.key, ...choice.others];
  const paths = keys.filter((key) => parsePathKey(key) !== undefined);
  const names = pods.map(
    ({ metadata, spec }) => `${metadata.name}${spec.nodeName === undefined ? "" : ` on ${spec.nodeName}`}`,
  );
  const isHeld = replacements.some(({ mustWait }) => mustWait);
  const afterFailure =
    isHeld || keys.length > 1
      ? "If a part fails, the pods may have to wait. This page then says so, and lets you continue or give up."
      : "If the restore fails, the present data stays in place, and the application starts again with it.";
  return [
    pods.length === 0
      ? "No pod uses this data now, so nothing stops."
      : `${formatCount(pods.length, "pod")} will be stopped until the data is back: ${names.sort().join(", ")}.`,
    keys.length === 1
      ? `${choice.key} gets ${describeData(choice)}.`
      : `${new Intl.ListFormat("en").format(keys)} are used together, so they all get ${describeData(choice)}.`,
    ...(areSavedAtOneMoment(choice.backup, keys)
      ? []
      : ["This backup has not saved them at one moment, so check that their data fits together."]),
    ...replacements.map(describePresentData),
    ...deleted.map(({ metadata }) => `The claim ${metadata.name} was deleted, and is created again.`),
    ...paths.map(
      (key) => `The present folder ${key} is not deleted. It gets “.aside-” and the time added to its name.`,
    ),
    ...(replacements.length === 0 ? [] : [afterFailure]),
  ];
}

function describePresentData({ claim, to, lostVolume }: Replacement): string {
  const { name } = claim.metadata;
  const lostBoard = lostVolume?.metadata.labels?.[boardLabel];
  if (to === undefined) return `${name} has no data at present.`;
  if (lostBoard !== undefined)
    return `${name} moves to ${to}, because ${lostBoard} is not connected. If ${lostBoard} returns, it keeps its data in a separate claim.`;
  return `The present data of ${name}, with all changes since the backup, is not deleted. It moves to a new claim, ${name}-aside-${to}-…, which you delete when you no longer need it.`;
}

async function listWarnings(
  requests: RequestSession,
  { namespace }: ClaimName,
  { key, left, formerBackup, newerBackup, isForeign, backup }: RestoreChoice,
): Promise<string[]> {
  return [
    left.length > 0 &&
      `The same pods use ${left.join(", ")}, which is not restored, and may not fit the restored data.`,
    newerBackup !== undefined && `Note that ${newerBackup}. To get the newer data, restore only that claim.`,
    formerBackup !== undefined &&
      `${key} once started again without its earlier data. To get that data, choose the backup ${formerBackup}.`,
    (await opensEarlierBackups(requests, namespace, backup)) &&
      `This backup is older than the namespace ${namespace}, so its data may have had other owners. The namespace's users can then restore all backups since this one.`,
    isForeign &&
      `This backup belongs to another fleet, ${backup.fleet}. The namespace's users can then restore all backups of that fleet.`,
  ].filter((warning) => warning !== false);
}
