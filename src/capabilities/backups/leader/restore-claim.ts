/** Restores the data of one claim from a backup, onto the board that has its volume. */

import { namespaceResource } from "#api/kinds/namespace.ts";
import { nodeResource } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { formatTime } from "#api/meta/time.ts";
import { boardLabel, holdAnnotation } from "#api/volume-names.ts";
import { createClaimForAsideData } from "#capabilities/volumes/contract/keep-aside.ts";
import type { ApiClient } from "#client/api-client.ts";
import { parseObjectKey } from "#client/object-cache.ts";
import { describeUnreadableSnapshots, findLastClaimBackup, parseBackups } from "../contract/backup-catalogue.ts";
import { BackupError, type Meet } from "../contract/backup-jobs.ts";
import { backupScheduleResource } from "../contract/backup-schedule.ts";
import { isOlderThanNamespace, mayUseForeignBackup } from "../contract/backups-since.ts";
import { describeNewerData } from "../contract/newer-data.ts";
import type { RestoreRequest } from "../contract/restoring.ts";
import type { ClaimRestorePorts } from "./ports.ts";
import { RepositorySession } from "./repository-session.ts";

export interface ClaimRestore extends RestoreRequest {
  /** `<namespace>/<name>`. A claim only gets data that was saved in its own namespace. */
  readonly claim: string;
  /** Set for a board's own claim. */
  readonly ownBoard: string | undefined;
  readonly volume: PersistentVolume;
  /** The number in the name of the former data. */
  readonly aside: number;
  /** The board replaces the data only after this has resolved. */
  readonly allow: Meet | undefined;
}

export type RestoreOutcome = { readonly message: string; readonly failure?: string };

const listMsMax = 600_000;

/** Restores a claim's data. A failure is returned with its reason in `failure`; an abort rejects. */
export async function restoreClaim(
  client: ApiClient,
  ports: ClaimRestorePorts,
  order: ClaimRestore,
  signal: AbortSignal,
): Promise<RestoreOutcome> {
  try {
    return { message: await runClaimRestore(client, ports, order, signal) };
  } catch (thrown) {
    if (thrown instanceof BackupError) return { message: thrown.message, failure: thrown.reason };
    throw thrown;
  }
}

async function runClaimRestore(
  client: ApiClient,
  ports: ClaimRestorePorts,
  order: ClaimRestore,
  signal: AbortSignal,
): Promise<string> {
  const { metadata, spec } = order.volume;
  const { namespace = "", name } = parseObjectKey(order.claim);
  const claim = `${namespace}/${order.source ?? name}`;
  const backupMissingError = (what: string) =>
    new BackupError(
      "BackupMissing",
      `${what}; to use the claim without that data, remove its annotation ${holdAnnotation}`,
    );
  const board = metadata.labels?.[boardLabel];
  const path = spec.local?.path;
  if (board === undefined || path === undefined)
    throw backupMissingError("its volume was created by hand, and cannot be restored");
  if (order.ownBoard !== undefined && (order.ownBoard !== board || order.source !== undefined))
    throw backupMissingError(`it belongs to ${order.ownBoard}, so it gets only its own data, and only on that board`);
  const schedule = await client.find(backupScheduleResource, { name: order.schedule }, signal);
  if (schedule === undefined) throw backupMissingError(`there is no BackupSchedule ${order.schedule}: create it`);
  using session = await RepositorySession.open(client, ports, schedule, signal);
  const list = await session.list(listMsMax);
  const found = findLastClaimBackup(parseBackups(list.snapshots), order.backup, claim);
  // Does not fall back on an earlier backup if the requested one may only be unreadable.
  const unreadable = found?.backup.id === order.backup ? undefined : describeUnreadableSnapshots(list);
  if (unreadable !== undefined) throw new BackupError("SnapshotUnreadable", unreadable);
  if (found === undefined) {
    const { items: nodes } = await client.list(nodeResource, {}, signal);
    const other = describeNewerData(
      { claim: { namespace, name }, volumeName: metadata.name, volumes: [], nodes },
      undefined,
    );
    throw backupMissingError(
      `neither the backup ${order.backup} nor an earlier one has ${claim}${other === undefined ? "" : `, but ${other}`}`,
    );
  }
  const owner = (await client.get(namespaceResource, { name: namespace }, signal)).metadata;
  const closedError = (why: string) =>
    backupMissingError(
      `the backup ${found.backup.id} ${why}, so only an administrator can restore it, with \`bramble backup restore claim\``,
    );
  if (isOlderThanNamespace(owner, found.backup)) throw closedError(`is older than the namespace ${namespace}`);
  if (found.backup.authority !== ports.authority && !mayUseForeignBackup(owner, found.backup))
    throw closedError("belongs to another fleet");
  const { snapshot, bytes, position } = found.saved;
  const { aside, allow } = order;
  const job = {
    type: "restoreClaim",
    volume: metadata.name,
    path,
    snapshot,
    bytes,
    aside,
    // Another claim's data begins a history of its own.
    position: order.source === undefined ? position : undefined,
    keepsNewer: order.unlessNewer !== undefined,
    asksFirst: allow !== undefined,
  } as const;
  using own = found.saved.board === undefined ? undefined : await session.ofBoard(found.saved.board);
  const { hadData, isKept } = await (own ?? session).runJob(board, job, allow);
  if (isKept === true)
    return `its volume on ${board} keeps its own data, which is not known to be older than the backup`;
  const text = `its volume on ${board} has the data of ${formatTime(found.backup.timeMs)}, from the backup ${found.backup.id}`;
  if (!hadData) return text;
  return `${text}; its former data is in ${await createClaimForAsideData(client, order.volume, { board, epoch: aside, fate: "aside" }, signal)}`;
}

/** The time as a number that people can read: 20260102030405. */
export function timestampNumber(nowMs: number): number {
  return Number(formatTime(nowMs).replaceAll(/\D/g, ""));
}
