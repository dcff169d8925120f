/**
 * Stops writes to claims for a moment: runs the pods' hooks, and pauses the containers that mount the claims. The files
 * are then crash-consistent.
 */

import pLimit from "p-limit";
import type { EventRecorder } from "#agent/events/event-recorder.ts";
import { label, observePod, type PodContainer } from "#agent/pod/observed-pod.ts";
import { execCommand } from "#agent/pod/secret-command.ts";
import type { RuntimeContainer } from "#agent/ports/runtime.ts";
import type { BoardPods } from "#agent/volumes/claim-driver.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import { claimOfVolume } from "#api/pod-claims.ts";
import { type Clock, delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { parseCopyHooks } from "../contract/copy-hooks.ts";
import { leadsToData, mountsData } from "../contract/mounted-data.ts";
import type { DataToPause } from "../contract/volume-access.ts";
import { afterCopyAnnotation, beforeCopyAnnotation } from "../contract/volume-names.ts";

/** The longest time that a pod may be paused for a copy. */
const pauseMsMax = 60_000;
const resumeAgainMs = 1_000;

interface PauseContext extends BoardPods {
  readonly clock: Clock;
  readonly events: EventRecorder;
}

export class ClaimPauses {
  readonly #context: PauseContext;
  /** Allows one pause at a time, because a container may mount several claims. */
  readonly #turns = pLimit(1);
  readonly #ending = new AbortController();

  constructor(context: PauseContext) {
    this.#context = context;
  }

  /** Runs `lastPass` while the claims' writers are paused, between the pods' `before` and `after` hooks. */
  async runWhilePaused<T>(claims: readonly DataToPause[], lastPass: () => Promise<T>): Promise<T> {
    this.#ending.signal.throwIfAborted();
    const writers = await this.#listWriters(claims);
    // Such a pass has no time limit, so it must not take the turn from the others.
    if (!writers.some(isRunning) && !(await this.#hasHookToRun(claims)))
      return this.#runWithWritersPaused(claims, writers, lastPass);
    return this.#turns(async () => {
      this.#ending.signal.throwIfAborted();
      await using undo = new AsyncDisposableStack();
      for (const pod of this.#findPodsUsing(claims)) {
        // Runs even if the `before` hook fails, because that hook may have done half of its work.
        undo.defer(() => this.#runAfterHook(pod));
        await this.#runHook(pod, "before");
      }
      return await this.#runWithWritersPaused(claims, await this.#listWriters(claims), lastPass);
    });
  }

  /** Resumes the containers that an earlier process left paused, and runs the pods' `after` hooks. */
  recover(containers: readonly RuntimeContainer[]): Promise<void> {
    return this.#turns(async () => {
      await Promise.all(containers.filter(({ isPaused }) => isPaused).map(({ id }) => this.#resumeContainer(id)));
      for (const pod of this.#context.knownPods()) await this.#runAfterHook(pod);
    });
  }

  /** Aborts the current pause. Resolves when the containers are resumed and the hooks have run. */
  async end(): Promise<void> {
    this.#ending.abort(new Error("the agent is stopping"));
    await this.#turns(async () => {});
  }

  async #hasHookToRun(claims: readonly DataToPause[]): Promise<boolean> {
    const pods = this.#findPodsUsing(claims).filter(
      ({ metadata: { annotations = {} } }) => beforeCopyAnnotation in annotations || afterCopyAnnotation in annotations,
    );
    return (await Promise.all(pods.map((pod) => this.#listContainers(pod)))).flat().some(isRunning);
  }

  async #runWithWritersPaused<T>(
    claims: readonly DataToPause[],
    before: readonly PodContainer[],
    lastPass: () => Promise<T>,
  ): Promise<T> {
    const { runtime, clock, paused } = this.#context;
    const running = before.filter(isRunning);
    const ends = running.map(({ id }) => ({ id, end: paused.markPaused(id) }));
    const late = new AbortController();
    const tooLong = `the last pass of copying took longer than the ${pauseMsMax / 1_000} s for which a pod may be paused`;
    const cancel = running.length === 0 ? () => {} : clock.after(pauseMsMax, () => late.abort(new Error(tooLong)));
    try {
      // Waits for every pause request: a late one would take effect after the resume.
      const pauses = await Promise.allSettled(running.map(({ id }) => runtime.pause(id)));
      for (const pause of pauses) if (pause.status === "rejected") throw pause.reason;
      const result = await untilAborted(lastPass(), AbortSignal.any([late.signal, this.#ending.signal]));
      const after = await this.#listWriters(claims);
      const isNew = ({ id }: PodContainer) => !before.some((known) => known.id === id && known.state !== "created");
      // Another pass may have paused a writer that has started meanwhile.
      if (after.some((one) => (isRunning(one) && !one.isPaused) || (one.state !== "created" && isNew(one))))
        throw new Error("a container that uses the claim has started during the last pass of copying");
      return result;
    } finally {
      cancel();
      await Promise.all(ends.map(({ id, end }) => this.#resumeContainer(id).finally(end)));
    }
  }

  /** Resumes a container, and retries until that succeeds. If the agent stops first, its next run does it. */
  async #resumeContainer(id: string): Promise<void> {
    const { runtime, clock } = this.#context;
    for (;;) {
      try {
        return await runtime.resume(id);
      } catch {
        if (this.#ending.signal.aborted) return;
        await delay(clock, resumeAgainMs, this.#ending.signal).catch(() => {});
      }
    }
  }

  #findPodsUsing(claims: readonly DataToPause[]): readonly Pod[] {
    return this.#context.knownPods().filter((pod) => mountsData(pod, claims));
  }

  async #listContainers({ metadata: { uid = "" } }: Pod): Promise<readonly PodContainer[]> {
    return observePod(uid, await this.#context.runtime.list(`${label.uid}=${uid}`)).containers;
  }

  async #listWriters(claims: readonly DataToPause[]): Promise<readonly PodContainer[]> {
    const ofPod = async (pod: Pod) => {
      const names = writingContainerNames(pod, claims);
      return names.length === 0 ? [] : (await this.#listContainers(pod)).filter(({ name }) => names.includes(name));
    };
    return (await Promise.all(this.#findPodsUsing(claims).map(ofPod))).flat();
  }

  /** Runs the pod's `before` or `after` copy hook, unless the hook's container is not running. */
  async #runHook(pod: Pod, when: "before" | "after"): Promise<void> {
    const key = when === "before" ? beforeCopyAnnotation : afterCopyAnnotation;
    if (pod.metadata.annotations?.[key] === undefined) return;
    try {
      const { [when]: command, container, timeoutMs } = parseCopyHooks(pod);
      if (!containersOf(pod).some(({ name }) => name === container))
        throw new Error(`the pod has no container "${container}"`);
      const target = (await this.#listContainers(pod)).find(
        ({ name, state }) => name === container && state === "running",
      );
      if (command === undefined || target === undefined) return;
      const signal = when === "before" ? this.#ending.signal : undefined;
      const { exitCode, output } = await execCommand(this.#context, { ...target, pod }, command, timeoutMs, signal);
      if (exitCode === 0) return;
      // Only the event gets the hook's output, because the error is published in MQTT topics and alerts.
      const reason = when === "before" ? "FailedBeforeCopyHook" : "FailedAfterCopyHook";
      if (output.trim() !== "") this.#context.events.record(pod, "Warning", reason, toOneLine(output, 200));
      throw new Error(`command ended with ${exitCode}; the pod's events have its output`);
    } catch (cause) {
      throw new Error(`the hook ${key} of pod ${pod.metadata.name} failed: ${messageOf(cause)}`, { cause });
    }
  }

  /** Runs the `after` hook. A failure only causes an event, because the copy is still valid. */
  async #runAfterHook(pod: Pod): Promise<void> {
    await this.#runHook(pod, "after").catch((thrown: unknown) =>
      this.#context.events.record(pod, "Warning", "FailedAfterCopyHook", messageOf(thrown)),
    );
  }
}

function isRunning({ state }: PodContainer): boolean {
  return state === "running";
}

/** The names of the containers that may write to one of the claims. */
function writingContainerNames(pod: Pod, claims: readonly DataToPause[]): readonly string[] {
  const volumes = (pod.spec.volumes ?? []).filter(
    (volume) => claimOfVolume(pod, volume)?.readOnly !== true && leadsToData(pod, volume, claims),
  );
  return containersOf(pod)
    .filter(({ volumeMounts = [] }) =>
      volumeMounts.some((mount) => mount.readOnly !== true && volumes.some(({ name }) => name === mount.name)),
    )
    .map(({ name }) => name);
}
