/** Carries out the judge's decision about a workload or a Project: writes its RolloutState, and undoes a failed version. */

import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { LeaderContext } from "#controllers/controller-extension.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import { epochMs } from "#lib/dates.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { rollbackManager } from "../../contract/annotations.ts";
import { partsOf } from "../../contract/projects/board-copies.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { RolloutSettings } from "../../contract/stages/terms.ts";
import { wentBackReason } from "../../contract/trial.ts";
import { patchMetadata, updateObject } from "../cached-writes.ts";
import type { ValuesStamper } from "../values/stamped/values-stamper.ts";
import type { RolloutJudge } from "./judge.ts";
import { readLastLogLines } from "./last-lines.ts";
import type { NewFailure } from "./plan.ts";
import type { RevisionPins } from "./revision-pins.ts";
import type { RolloutReader } from "./rollout-reader.ts";
import { StateWriter, withLeftBehind } from "./state-writer.ts";
import {
  planFateAnnotation,
  restoreFieldOwners,
  revisionAnnotationChanges,
  withObstacleNote,
  withUndoneAnnotation,
} from "./undo.ts";
import type { Revision, WorkloadView } from "./workload.ts";

/** The longest wait between checks, because a deadline may exceed the maximum delay of a timer. */
const recheckMsMax = 3_600_000;
/** Maximum number of logs to read for failures that are found together. */
const logsMax = 3;

/** What the controllers of all kinds of rollouts share. */
export interface RolloutTools {
  readonly context: LeaderContext;
  readonly rollouts: RolloutReader;
  readonly driver: RolloutDriver;
  readonly pins: RevisionPins;
  readonly stamper: ValuesStamper;
}

export interface RolloutSubject<T extends ApiObject> {
  readonly resource: Resource<T>;
  /** It owns the RolloutState, and gets the events. */
  readonly owner: T;
  readonly view: WorkloadView;
  readonly settings: RolloutSettings;
  /** Returns why the fleet must not go back to this revision. */
  findObstacle(good: Revision): string | undefined;
  /** Runs before `status` is written, which lets pods be created. */
  prepare(before: RolloutStatus | undefined, status: RolloutStatus): Promise<void>;
  putBack(good: Revision, status: RolloutStatus): Promise<void>;
}

export class RolloutDriver {
  readonly #context: LeaderContext;
  readonly #rollouts: RolloutReader;
  readonly #boards: BoardStreams;
  readonly #writer: StateWriter;

  constructor(context: LeaderContext, rollouts: RolloutReader, boards: BoardStreams) {
    this.#context = context;
    this.#rollouts = rollouts;
    this.#boards = boards;
    this.#writer = new StateWriter(context);
  }

  /** Returns the time until the rollout must be checked again, even if nothing changes. */
  async advance<T extends ApiObject>(
    subject: RolloutSubject<T>,
    judge: RolloutJudge,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const { resource, owner, view, settings } = subject;
    const { clock } = this.#context;
    const state = this.#rollouts.findState(owner);
    const previous = state?.status;
    const findRevision = (wanted: string | undefined) => view.revisions.find(({ version }) => version === wanted);
    const lastGood = findRevision(previous?.good);
    const obstacle = lastGood && subject.findObstacle(lastGood);
    const terms = obstacle === undefined ? settings : { ...settings, goesBack: false };
    const moment = { monotonicMs: clock.monotonicMs(), nowMs: this.#context.timeMs() };
    const plan = judge.planFromCase({ previous, view, terms, closedFor: this.#rollouts.hoursCheckFor(terms) }, moment);
    const behind = view.leftBehind?.(plan.status.failures, epochMs(clock.now()));
    const logged = await this.#addFailureLogs(withLeftBehind(plan.status, behind), plan.found, signal);
    const isNewStop = logged.phase === "Stopped" && previous?.phase !== "Stopped";
    const status = isNewStop && obstacle !== undefined ? withObstacleNote(logged, obstacle) : logged;
    await this.#annotateRevisions(view, (revision) => planFateAnnotation(revision, previous, status), signal);
    await subject.prepare(previous, status);
    // Write the state first: it stops further stages, and a new leader continues from it.
    await this.#writer.write(owner, state, status, signal);
    const good = findRevision(status.good);
    if (status.phase !== "Stopped") {
      await this.#annotateRevisions(view, (revision) => revisionAnnotationChanges(revision, status), signal);
      const updated = withUndoneAnnotation(owner, status);
      if (updated !== undefined) await updateObject(this.#context, resource, updated, signal);
    } else if (good !== undefined && terms.goesBack) {
      await subject.putBack(good, status);
      this.#writer.record(
        owner,
        "Warning",
        "RollingBack",
        `going back to revision ${good.number}, because ${status.message}`,
      );
    } else if (isNewStop) {
      const remedy =
        good === undefined
          ? "there is no good version to return to: correct the template"
          : "correct the template, or undo it";
      this.#writer.record(owner, "Warning", "RolloutStopped", `${status.message}; ${remedy}`);
    }
    const delayMs = shortestWaitMs([
      plan.recheckMs,
      status.phase === "Progressing" ? this.#rollouts.hoursRecheckMs(terms) : undefined,
    ]);
    return delayMs && Math.min(delayMs, recheckMsMax);
  }

  /** Writes an undo that owns no fields below `path`, so that the next apply has no conflict. */
  async writeUndo<T extends ApiObject>(
    resource: Resource<T>,
    undone: T,
    signal: AbortSignal,
    path?: string[],
  ): Promise<void> {
    const client = this.#context.client.withQuery({ fieldManager: rollbackManager });
    const written = await updateObject({ ...this.#context, client }, resource, undone, signal);
    const managedFields = restoreFieldOwners(undone.metadata.managedFields, written.metadata.managedFields, path);
    if (managedFields !== undefined) await patchMetadata(this.#context, resource, written, { managedFields }, signal);
  }

  async #annotateRevisions(
    { revisions }: WorkloadView,
    plan: (revision: Revision) => object | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    for (const revision of revisions) {
      const annotations = plan(revision);
      if (annotations !== undefined)
        await this.#context.client.mergePatch(
          revision.resource,
          revision.object.metadata,
          { metadata: { annotations } },
          signal,
        );
    }
  }

  /** Adds container logs to the new failures. Must run while the failed pods still exist. */
  async #addFailureLogs(
    status: RolloutStatus,
    found: readonly NewFailure[],
    signal: AbortSignal,
  ): Promise<RolloutStatus> {
    const read = found.slice(0, logsMax).map(async ({ failure, member, container }) => {
      const pod = member.pod && findFailedPart(member.pod, container);
      const log = failure.log ?? (pod && (await readLastLogLines(this.#boards, pod, container, signal)));
      return [failure, { ...failure, log }] as const;
    });
    const logged = new Map(await Promise.all(read));
    return { ...status, failures: status.failures?.map((failure) => logged.get(failure) ?? failure) };
  }
}

function findFailedPart(pod: Pod, container: string | undefined): Pod | undefined {
  const hasContainer = ({ spec: { containers, initContainers = [] } }: Pod) =>
    [...containers, ...initContainers].some(({ name }) => name === container);
  return partsOf(pod).find(({ status }) => status.reason === wentBackReason) ?? partsOf(pod).find(hasContainer);
}
