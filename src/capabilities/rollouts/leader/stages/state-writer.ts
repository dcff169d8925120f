/** Writes a workload's RolloutState, and records events for its changes. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { controllerReference } from "#controllers/pod-from-template.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { describeFailure } from "../../contract/failure-text.ts";
import type { LeftBehind } from "../../contract/left-behind.ts";
import { type RolloutState, type RolloutStatus, rolloutStateResource } from "../../contract/rollout-state.ts";
import { rolloutStateName } from "../../contract/rollout-state-name.ts";
import { oneStage } from "../../contract/stages/terms.ts";

const leftBehindMax = 50;
const messageLengthMax = 400;

export class StateWriter {
  readonly #context: ControllerContext;
  readonly #recorder: EventRecorder;

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#recorder = new EventRecorder(context, "rollout-controller");
  }

  /** Writes the status if it has changed, and waits until the cache shows it. */
  async write(
    workload: ApiObject,
    state: RolloutState | undefined,
    status: RolloutStatus,
    signal: AbortSignal,
  ): Promise<void> {
    const { client, informers } = this.#context;
    const next = withoutEmptyFields(status);
    if (state !== undefined && canonicalJson(withoutEmptyFields(state.status)) === canonicalJson(next)) return;
    const written = await (state === undefined
      ? this.#create(workload, next, signal)
      : client.update(rolloutStateResource, { ...state, status: next }, signal));
    this.#recordChangeEvents(workload, state?.status, next);
    await informers.for(rolloutStateResource).whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  record(workload: ApiObject, type: "Normal" | "Warning", reason: string, message: string): void {
    this.#recorder.record(workload, { type, reason, message });
  }

  async #create(workload: ApiObject, status: RolloutStatus, signal: AbortSignal): Promise<RolloutState> {
    const { kind, metadata } = workload;
    const name = rolloutStateName(kind, metadata.name);
    const ownerReferences = [controllerReference(workload)];
    const state = {
      apiVersion: "bramble.io/v1",
      kind: "RolloutState",
      metadata: { name, namespace: metadata.namespace, ownerReferences },
      status,
    } as const;
    const { client, informers } = this.#context;
    // Overwrite an existing RolloutState, which an earlier workload of this name may have left behind.
    const { resourceVersion } = informers.for(rolloutStateResource).cache.get(objectKey(state))?.metadata ?? {};
    try {
      return await (resourceVersion === undefined
        ? client.create(rolloutStateResource, state, signal)
        : client.update(rolloutStateResource, { ...state, metadata: { ...state.metadata, resourceVersion } }, signal));
    } catch (error) {
      if (!signal.aborted)
        this.record(
          workload,
          "Warning",
          "FailedCreate",
          `no pod changes until its RolloutState exists: ${messageOf(error)}`,
        );
      throw error;
    }
  }

  #recordChangeEvents(workload: ApiObject, before: RolloutStatus | undefined, status: RolloutStatus): void {
    const { phase, message = "", stages = [], failures = [] } = status;
    const same = before?.attempt === status.attempt ? before : undefined;
    const known = new Set(before?.failures?.map(({ member, version }) => `${member} ${version}`));
    for (const failure of failures.filter(({ member, version }) => !known.has(`${member} ${version}`)))
      this.record(workload, "Warning", "VersionFailed", describeFailure(failure));
    const stage = stages.at(-1)?.name;
    if (stage !== undefined && stage !== oneStage[0]?.name && stage !== same?.stages?.at(-1)?.name)
      this.record(workload, "Normal", "StageBegun", `the stage ${stage} has begun`);
    if (phase === "Complete" && same?.phase === "Progressing")
      this.record(workload, "Normal", "VersionProved", "the current version has passed its rollout");
    if (phase === "Undone" && same?.phase !== "Undone")
      this.record(workload, "Warning", "RolledBack", `the earlier version is Ready again, after ${message}`);
    if (phase !== "Progressing" || message === same?.message) return;
    if (status.needsAttention) this.record(workload, "Warning", "RolloutBlocked", message);
    else if (status.approval !== undefined) this.record(workload, "Normal", "ApprovalNeeded", message);
  }
}

/** Puts the first of the boards that were left behind into the status, and their number. */
export function withLeftBehind(status: RolloutStatus, behind: readonly LeftBehind[] = []): RolloutStatus {
  const leftBehind = behind
    .slice(0, leftBehindMax)
    .map(({ message, ...board }) => ({ ...board, message: message && toOneLine(message, messageLengthMax) }));
  return { ...status, leftBehind, leftBehindCount: behind.length || undefined };
}

/** Removes empty lists and absent fields, to match the stored form. */
function withoutEmptyFields(status: RolloutStatus): RolloutStatus {
  return JSON.parse(JSON.stringify(status, (_, value) => (value === "" || value?.length === 0 ? undefined : value)));
}
