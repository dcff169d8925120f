import { getTemplate } from "#api/rules/workload-template.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import {
  describeKeptOffer,
  type KeepOrder,
  lostDataText,
  returnedDataText,
} from "#capabilities/volumes/contract/keep-order.ts";
import { contentVersion } from "#lib/content-version.ts";
import type { DataStatus, NewerImage } from "../contract/image-update.ts";
import { type ChosenUpdate, listImages } from "../contract/workload-images.ts";
import type { DataFacts, KeptVolume } from "./data-facts.ts";
import { planKeeping, planOffer, type TogetherSnapshot } from "./plan-together.ts";

export interface DataSnapshot extends DataFacts, TogetherSnapshot {
  /** The updates that are taken as soon as the data allows it. */
  readonly updates: readonly ChosenUpdate[];
  readonly withoutData: boolean;
  /** An offline board with a pod that an update would have to end first. */
  readonly offlineWriter: string | undefined;
}

export interface DataPlan {
  /** The orders that the workload's ImageUpdate should have, by volume. */
  readonly orders: ReadonlyMap<string, KeepOrder>;
  /** The ID under which the boards keep the data for `updates`; undefined if they keep none. */
  readonly update: string | undefined;
  readonly status: DataStatus & Wait;
}

type Wait = Pick<DataStatus, "waits" | "command"> & Pick<NewerImage, "advisesWithoutData">;

export function planData(snapshot: DataSnapshot): DataPlan {
  const { workload, updates, volumes, withoutData, unkept } = snapshot;
  const owner = rolloutStateName(workload.kind, workload.metadata.name);
  const taken = listImages(workload).flatMap((image) => image.taken?.kept?.update ?? []);
  const keeping = planKeeping(snapshot, owner);
  const known = withUnkept(unkept, {
    ...describeUndo(volumes, taken),
    ...planOffer({ ...snapshot, kept: keeping?.status.kept ?? snapshot.kept }),
  });
  if (keeping !== undefined && (keeping.hasBegun || updates.length === 0)) {
    const wait = updates.length === 0 ? {} : { waits: "the update before it is just beginning" };
    return { orders: keeping.orders, update: undefined, status: { ...known, ...wait, ...keeping.status } };
  }
  const keeps = updates.length > 0 && volumes.length > 0 && !withoutData;
  const update = keeps ? chooseAttemptId(snapshot, owner) : undefined;
  const obstacle = updates.length === 0 ? undefined : findObstacle(snapshot, owner);
  const status = { ...(obstacle ?? (update === undefined ? undefined : findUnprepared(snapshot, update))), ...known };
  if (update === undefined) return { orders: listUnfinishedOrders(volumes, owner, taken), update, status };
  if (keeping !== undefined && obstacle !== undefined) return { orders: keeping.orders, update: undefined, status };
  const claims = volumes.map(({ claim }) => claim).sort();
  const together = snapshot.isTogether ? ({ round: 1, stage: "prepare", claims } as const) : undefined;
  // Two services that have each ordered a part of the volumes would wait for one another.
  const givesWay = volumes.some(({ order }) => order !== undefined && order.owner < owner);
  // A board that is offline for a moment keeps the copy that it has begun.
  const ordered = volumes.filter(({ order }) => obstacle === undefined || (order?.owner === owner && !givesWay));
  return { orders: new Map(ordered.map(({ name }) => [name, { owner, update, together }])), update, status };
}

/** The report of an undo must not sound as if it were about all of the application's data. */
function withUnkept(unkept: readonly string[], status: DataStatus): DataStatus {
  if (unkept.length === 0) return status;
  const places = unkept.join(" and ");
  const undo = status.undo && `${status.undo}. Nothing was kept of ${places}`;
  return { ...status, undo, unkept: `an undo cannot return to the earlier data in ${places}` };
}

/**
 * Each attempt has its own ID, because an undo raises the workload's generation. An order for the same images keeps its ID
 * while boards only prepare for it, so that no copy begins again.
 */
function chooseAttemptId({ workload: { metadata }, updates, volumes }: DataSnapshot, owner: string): string {
  const changes = updates.map(({ container, image, digest }) => [container, image, digest]);
  const hash = contentVersion([metadata.uid, changes]);
  const used = volumes
    .flatMap(({ reports }) => reports)
    .filter(({ state }) => state !== "prepared" && state !== "failed")
    .map(({ update }) => update);
  const ordered = volumes.flatMap(({ order }) => (order?.owner === owner ? order.update : []));
  return ordered.find((id) => id.startsWith(hash) && !used.includes(id)) ?? `${hash}_${metadata.generation ?? 0}`;
}

/** The order of a taken update stays until its pod starts, which may wait for a stage. */
function listUnfinishedOrders(
  volumes: readonly KeptVolume[],
  owner: string,
  taken: readonly string[],
): ReadonlyMap<string, KeepOrder> {
  const isFinished = ({ order, reports }: KeptVolume) =>
    reports.some(({ update, state }) => update === order?.update && (state === "kept" || state === "lost"));
  const unfinished = volumes.filter((volume) => volume.order?.owner === owner && !isFinished(volume));
  return new Map(
    unfinished.flatMap(({ name, order }) => (order && taken.includes(order.update) ? [[name, order]] : [])),
  );
}

function findObstacle(snapshot: DataSnapshot, owner: string): Wait | undefined {
  const { offlineWriter, withoutData } = snapshot;
  const volumes = withoutData ? [] : snapshot.volumes;
  if (offlineWriter !== undefined) return { waits: `its pod cannot be ended while ${offlineWriter} is offline` };
  const ofApplication = withoutData ? undefined : findObstacleInApplication(snapshot);
  if (ofApplication !== undefined) return ofApplication;
  for (const { claim, board, isOwn, isOnline, order } of volumes) {
    const whileOffline = `the data of the claim ${claim} cannot be kept while ${board} is offline`;
    // The board of another service may never return, and has its own alert.
    if (!isOnline) return isOwn ? { waits: whileOffline } : withQuietWayOut(whileOffline, snapshot);
    if (order !== undefined && order.owner !== owner)
      return { waits: `the claim ${claim} is being kept for the update of ${order.owner.replace(".", "/")}` };
  }
  return undefined;
}

function findObstacleInApplication(snapshot: DataSnapshot): Wait | undefined {
  const { workload, isTogether, unkeptClaims, unsettled } = snapshot;
  if (unkeptClaims.length > 0)
    return withWayOut(
      `the data of ${unkeptClaims.join(", ")}, which another service of its application writes, cannot be kept, because that volume was created by hand or has no trash`,
      snapshot,
    );
  if (isTogether && getTemplate(workload).spec.nodeName !== undefined)
    return withWayOut(
      "its pods would not wait until the application's data is kept, because they have a nodeName. Use a nodeSelector",
      snapshot,
    );
  if (unsettled === undefined) return undefined;
  // This wait usually ends by itself.
  return withQuietWayOut(`${unsettled} of the same application is not available after its own update`, snapshot);
}

function findUnprepared(snapshot: DataSnapshot, update: string): Wait | undefined {
  const answers = snapshot.volumes.map(({ claim, board, reports }) => {
    const report = reports.find((each) => each.update === update);
    return { claim, board, state: report?.state, problem: report?.problem };
  });
  const failed = answers.find(({ problem }) => problem !== undefined);
  if (failed !== undefined) {
    const { claim, board, problem } = failed;
    return withWayOut(
      `${board} cannot keep the data of the claim ${claim}: ${problem}. It tries again by itself`,
      snapshot,
    );
  }
  const open = answers.find(({ state }) => state === undefined);
  return open && { waits: `${open.board} is copying the data of the claim ${open.claim}` };
}

function withWayOut(cause: string, { workload: { kind, metadata }, updates }: DataSnapshot): Wait {
  const container = updates.length > 1 ? ` -c ${updates[0]?.container}` : "";
  const target = `${kind.toLowerCase()}/${metadata.name} -n ${metadata.namespace}${container}`;
  const command = `bramble image update ${target} --to ${updates[0]?.tag} --without-data`;
  return {
    waits: `${cause}. To update without a way back to the present data, run \`${command}\``,
    command,
    advisesWithoutData: true,
  };
}

/** Has no `command`, which would raise an alert. */
function withQuietWayOut(cause: string, snapshot: DataSnapshot): Wait {
  return { ...withWayOut(cause, snapshot), command: undefined };
}

function describeUndo(
  volumes: readonly KeptVolume[],
  taken: readonly string[],
): Pick<DataStatus, "undo" | "undoCommand"> {
  const undone = volumes
    .flatMap(({ reports, isOwn }) => (isOwn ? reports : []))
    .filter(({ update }) => !taken.includes(update));
  const entry = undone.find(({ state }) => state === "offered")?.entry;
  if (entry !== undefined) {
    const { message, command } = describeKeptOffer(entry);
    return { undo: message, undoCommand: command };
  }
  if (undone.some(({ state }) => state === "stayed")) return { undo: lostDataText };
  return undone.some(({ state }) => state === "returned") ? { undo: returnedDataText } : {};
}
