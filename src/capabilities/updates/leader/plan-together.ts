/**
 * Decides how the claims of several services are kept at one moment, once an update's first pod waits for that, and what an
 * undo offers. That data never returns unasked, because other services have gone on writing. Pure.
 */
import type { Workload } from "#api/rules/workload-template.ts";
import {
  describeKeptOffer,
  type KeepOrder,
  type KeepTogether,
  lostDataText,
} from "#capabilities/volumes/contract/keep-order.ts";
import type { DataStatus } from "../contract/image-update.ts";
import { listImages } from "../contract/workload-images.ts";
import type { KeptVolume } from "./data-facts.ts";

export interface TogetherSnapshot {
  readonly workload: Workload;
  readonly volumes: readonly KeptVolume[];
  /** The IDs of the updates that have a pod without a board, and of those that have one with a board. */
  readonly pods: { readonly waiting: readonly string[]; readonly bound: readonly string[] };
  readonly kept: DataStatus["kept"];
}

export interface Keeping {
  readonly orders: ReadonlyMap<string, KeepOrder>;
  /** False while the update has no pod yet, as during the wait for its hours. */
  readonly hasBegun: boolean;
  readonly status: Pick<DataStatus, "waits" | "command" | "kept">;
}

type Step = Pick<KeepTogether, "round" | "stage">;

/** Returns undefined unless the volumes have the orders of an update that has been taken. */
export function planKeeping(snapshot: TogetherSnapshot, owner: string): Keeping | undefined {
  const { workload, pods } = snapshot;
  const ordered = snapshot.volumes.filter(({ order }) => order?.owner === owner && order.together !== undefined);
  const update = ordered[0]?.order?.update ?? "";
  const from = listImages(workload).flatMap(({ taken }) => (taken?.kept?.update === update ? taken.kept.from : []));
  const isWaiting = pods.waiting.includes(update);
  // After an undo the orders stay for a pod that still waits, or it would start.
  if (from.length === 0 && !isWaiting) return undefined;
  const claims = ordered.map(({ claim }) => claim).sort();
  const present = findPresentStep(ordered);
  const answers = ordered.map((volume) => {
    const report = volume.reports.find((each) => each.update === update && each.round === present.round);
    return { ...volume, state: report?.state, problem: report?.problem };
  });
  if (answers.every(({ state }) => state === "kept")) {
    // The orders are withdrawn one by one, and each names the whole set.
    const kept = { update, claims: [...(ordered[0]?.order?.together?.claims ?? [])], from };
    return { orders: new Map(), hasBegun: true, status: from.length > 0 ? { kept } : {} };
  }
  if (pods.bound.includes(update)) return { orders: new Map(), hasBegun: true, status: {} };
  const step = planStep(present, answers, isWaiting && from.length > 0);
  const order = { owner, update, together: { ...step, claims } };
  return {
    orders: new Map(ordered.map(({ name }) => [name, order])),
    hasBegun: isWaiting || step.stage !== "prepare",
    status: isWaiting ? describeWait(workload, answers, claims) : {},
  };
}

/** The orders are written one by one, so the furthest one counts. */
function findPresentStep(ordered: readonly KeptVolume[]): Step {
  const rank = ({ stage }: Step) => ["prepare", "pause", "resume", "keep"].indexOf(stage);
  const steps = ordered.flatMap(({ order }) => order?.together ?? []);
  const [furthest] = steps.sort((one, other) => other.round - one.round || rank(other) - rank(one));
  return { round: furthest?.round ?? 1, stage: furthest?.stage ?? "prepare" };
}

interface Answer extends KeptVolume {
  readonly state: string | undefined;
  readonly problem: string | undefined;
}

function planStep({ round, stage }: Step, answers: readonly Answer[], isDue: boolean): Step {
  const areAll = (wanted: string) => answers.every(({ state, isOnline }) => isOnline && state === wanted);
  if (stage === "prepare") {
    const isOneBoard = new Set(answers.map(({ board }) => board)).size === 1;
    return isDue && areAll("prepared") ? { round, stage: isOneBoard ? "keep" : "pause" } : { round, stage };
  }
  const hasFailed = ({ state, isOnline }: Answer) =>
    state === "failed" || state === "lost" || (!isOnline && state !== "kept");
  if (answers.some(hasFailed)) return { round: round + 1, stage: "prepare" };
  return { round, stage: stage === "pause" && areAll("paused") ? "resume" : stage };
}

function describeWait({ kind, metadata }: Workload, answers: readonly Answer[], claims: readonly string[]) {
  const waits = `its new pod starts when the data of ${claims.join(", ")} is kept`;
  const failed = answers.find(({ isOnline, problem }) => !isOnline || problem !== undefined);
  if (failed === undefined) return { waits };
  const { board, claim, isOnline, problem } = failed;
  const cause = isOnline ? `${board} cannot keep ${claim}: ${problem}` : `${board} is offline`;
  const command = `bramble rollout undo ${kind.toLowerCase()}/${metadata.name} -n ${metadata.namespace}`;
  return { waits: `${waits}, but ${cause}. It tries again by itself. To give up, run \`${command}\``, command };
}

/** Follows the data that was kept before the last update, until that has returned, expired, or got a successor. */
export function planOffer({
  workload,
  volumes,
  kept,
}: TogetherSnapshot): Pick<DataStatus, "undo" | "undoCommand" | "kept"> {
  if (kept === undefined) return {};
  const images = listImages(workload);
  if (images.some(({ taken }) => taken?.kept?.update === kept.update)) return { kept };
  // Any third image is no undo: it may be the correction that needs the migrated data.
  if (!kept.from.every((image) => images.some((each) => each.image === image))) return {};
  const entries = kept.claims.flatMap(
    (name) => volumes.find(({ claim }) => claim === name)?.entries.find(({ update }) => update === kept.update) ?? [],
  );
  const [first] = entries;
  if (first !== undefined && entries.length === kept.claims.length) {
    const { message, command } = describeKeptOffer(first.id, kept.claims);
    return { kept: { ...kept, wasOffered: true }, undo: message, undoCommand: command };
  }
  if (kept.wasOffered !== true) return { kept, undo: lostDataText };
  return first === undefined ? {} : { kept };
}
