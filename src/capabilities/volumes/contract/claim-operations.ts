/** The requests and checks for replacing a claim's data, which other capabilities use, too. */

import { ApiError } from "#api/api-error.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { explainUnboundClaim, volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { askEveryMs, find, patch, type RequestSession, read } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import { FleetUnreachableError, Interruption, UsageError } from "#lib/errors.ts";
import { retry } from "#lib/poll.ts";
import { copyPlanAnnotation, copyPlanOrder, createInitialPlan } from "./copy-plan.ts";
import { type ApplicationPlace, findApplicationOfPod } from "./pod-application.ts";
import { beginWithAnnotation } from "./volume-names.ts";

export interface VolumeFlags {
  /** Also stops pods that no controller starts again, and pods of offline boards. */
  readonly force: boolean;
}

/** A refusal that the user can answer with an option. The dashboard shows `problem`, and a field for the option. */
export class OptionNeededError extends UsageError {
  readonly option: "force" | "to" | "backup";
  readonly problem: string;

  constructor(option: OptionNeededError["option"], problem: string, remedy: string) {
    super(`${problem}: ${remedy}`);
    this.option = option;
    this.problem = problem;
  }
}

/** A pod may not follow its data to another board. The dashboard links to the form that changes the application's boards. */
export class PinnedPodError extends UsageError {
  readonly board: string;
  readonly application: ApplicationPlace | undefined;

  constructor(pod: string, board: string, application: ApplicationPlace | undefined) {
    super(`pod ${pod} runs only on ${board}: change the nodeSelector of its controller first`);
    this.board = board;
    this.application = application;
  }
}

/** A board may need this long to end a pod that the API has deleted, or to notice that a volume has moved. */
const timeoutMs = 60_000;

/** Reads the volume that serves the claim. Throws `UsageError` if there is none. */
export async function readVolumeOf(session: RequestSession, claim: PersistentVolumeClaim): Promise<PersistentVolume> {
  const { metadata, spec } = claim;
  if (spec.volumeName === undefined) {
    throw new UsageError(`${metadata.name} has no volume yet: it gets one with its first pod`);
  }
  const volume = await read(session, persistentVolumeResource, spec.volumeName);
  if (volumeOfClaim(claim, () => volume) === undefined) throw new UsageError(explainUnboundClaim(claim, volume));
  return volume;
}

/** Reads the claim's PersistentVolume. Throws `UsageError` if the claim is not bound to one. */
export async function readVolumeAndBoard(
  session: RequestSession,
  claim: PersistentVolumeClaim,
): Promise<{ volume: PersistentVolume; board: string }> {
  const volume = await readVolumeOf(session, claim);
  const board = volume.metadata.labels?.[boardLabel];
  if (board !== undefined) return { volume, board };
  throw new UsageError(
    `persistentvolume ${volume.metadata.name} was created by hand: copy its data yourself, and bind the claim to a new one`,
  );
}

/**
 * Assigns the volume to a board in one write. If the old board is offline, also adds a copy plan, so that the old board
 * keeps its data under another name when it returns.
 */
export async function assignVolume(
  session: RequestSession,
  { metadata }: PersistentVolume,
  board: string,
  annotations: Readonly<Record<string, string>> = {},
): Promise<void> {
  const from = metadata.labels?.[boardLabel] ?? board;
  const node = from === board ? undefined : await find(session, nodeResource, from);
  const needsPlan =
    node !== undefined && !isNodeReady(node) && metadata.annotations?.[copyPlanAnnotation] === undefined;
  // An unanswered request names a directory of the old board, and would keep pods from the volume for good.
  const outdated = from !== board && { [beginWithAnnotation]: null };
  await patch(session, persistentVolumeResource, metadata, {
    metadata: {
      uid: metadata.uid,
      labels: { [boardLabel]: board },
      annotations: { ...outdated, ...annotations, ...(needsPlan && copyPlanOrder.entry(createInitialPlan(from))) },
    },
    spec: { nodeAffinity: nodeAffinityForBoard(board) },
  });
}

/** Whether repeating the request would not help. */
export function isRefusal(thrown: unknown): boolean {
  if (thrown instanceof ApiError) return thrown.code < 500 && ![409, 429].includes(thrown.code);
  return thrown instanceof UsageError && !(thrown instanceof FleetUnreachableError || thrown instanceof Interruption);
}

/** Repeats an action while the board answers that it is not ready. */
export async function retryUntilReady<T>(
  session: RequestSession,
  signal: AbortSignal,
  action: () => Promise<T>,
): Promise<T> {
  const isTemporary = (thrown: unknown) => thrown instanceof ApiError && thrown.reason === "ServiceUnavailable";
  return retry(session.io, { everyMs: askEveryMs, timeoutMs, signal }, isTemporary, action);
}

/** Throws `UsageError` for a pod that would not start again. `board` is where it will have to run. */
export async function requireMovable(
  session: RequestSession,
  pod: Pod,
  board: string | undefined,
  { force }: VolumeFlags,
): Promise<void> {
  const { name } = pod.metadata;
  if (controllerOf(pod) === undefined && !force) {
    throw new OptionNeededError(
      "force",
      `pod ${name} has no controller that would start it again`,
      "delete it first, or use --force",
    );
  }
  if (board === undefined || findOtherChosenBoard(pod.spec, board) === undefined) return;
  const application = await findApplicationOfPod(session, pod);
  const chosen = findOtherChosenBoard(application?.podSpec ?? pod.spec, board);
  if (chosen !== undefined) throw new PinnedPodError(name, chosen, application?.place);
}

function findOtherChosenBoard({ nodeSelector }: Pod["spec"], board: string): string | undefined {
  const chosen = nodeSelector?.["kubernetes.io/hostname"];
  return chosen === board ? undefined : chosen;
}
