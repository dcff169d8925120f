/** Brings one pod to the state that the slice asks for: it plans the next step, runs it, and takes the agent's orders. */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { Refusal } from "../admission/plan.ts";
import type { AgentContext } from "../agent-context.ts";
import { type ContainerChange, RuntimeUnavailableError } from "../ports/runtime.ts";
import type { Resize } from "./container-resizes.ts";
import type { Eviction } from "./eviction.ts";
import { type ObservedPod, workloadOf } from "./observed-pod.ts";
import { liveSandbox, type PodPlan, type PodStep, type PodView, planPod } from "./plan.ts";
import { type ObservedWorker, PodObserver } from "./pod-observer.ts";
import { adoptNetwork, prepareFiles } from "./pod-steps.ts";
import { activeDeadlineMs } from "./progress.ts";
import { sliceFingerprint } from "./references.ts";
import { StatusUpdates } from "./status-updates.ts";
import { isTeardown } from "./step-failure.ts";
import { StepLoop } from "./step-loop.ts";
import { StepRunner } from "./step-runner.ts";

/** The minimum time before an evicted pod restarts offline. Otherwise it could fill its disk quota again and again. */
const evictionMsMin = 300_000;

type PodName = Pick<ObservedPod, "namespace" | "name" | "workload">;

export class PodWorker implements ObservedWorker {
  readonly uid: string;
  readonly #context: AgentContext;
  readonly #observer: PodObserver;
  readonly #steps: StepRunner;
  readonly #status: StatusUpdates;
  readonly #loop: StepLoop;
  /** The pod as it last was in the slice. Its hooks and events need it after it has been removed from there. */
  #lastPod: Pod | undefined;
  #observedName: PodName = { namespace: "", name: "" };
  #mayRun = true;
  #awaitedPod: string | undefined;
  #isWaitingForFleet = false;
  #resizeRefusal: Refusal | undefined;
  #fingerprint: string | undefined;
  #isStale = false;
  #eviction: Eviction | undefined;
  #evictedMs = 0;
  #isGone = false;
  #isEnded = false;
  #halting: Promise<void> | undefined;
  #cancelRenewal = () => {};
  #pull = new AbortController();

  /** `observed`: the pod's name from the engine, in case the slice no longer contains it. */
  constructor(uid: string, context: AgentContext, observed?: PodName) {
    this.uid = uid;
    if (observed !== undefined) this.#observedName = observed;
    this.#context = context;
    this.#observer = new PodObserver(this, context);
    this.#steps = new StepRunner(uid, context, this.#observer.containers);
    this.#status = new StatusUpdates(uid, context, this.#observer, this.#steps);
    this.#loop = new StepLoop(uid, context, () => this.#runNextStep());
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  get pod(): Pod | undefined {
    return this.#context.slice().pods.get(this.uid);
  }

  get lastPod(): Pod | undefined {
    return this.#lastPod;
  }

  get unfinishedPod(): Pod | undefined {
    const { pod } = this;
    return pod === undefined || isTerminating(pod) || isPodFinished(pod) || this.#eviction ? undefined : pod;
  }

  /** The last known pod, even after it has left the slice. */
  get knownPod(): Pod | undefined {
    return this.pod ?? this.#lastPod;
  }

  get namespace(): string {
    return (this.#lastPod ?? this.pod)?.metadata.namespace ?? this.#observedName.namespace;
  }

  get name(): string {
    return (this.#lastPod ?? this.pod)?.metadata.name ?? this.#observedName.name;
  }

  /** The pod's workload, such as `daemonsets/sensor`. */
  get workload(): string | undefined {
    const pod = this.knownPod;
    return pod === undefined ? this.#observedName.workload : workloadOf(pod);
  }

  /** The slice has not contained the pod since this worker started. */
  get wasNeverInSlice(): boolean {
    return this.#lastPod === undefined && this.pod === undefined;
  }

  /** Whether the pod is waiting for another pod to end, such as an older one with the same name. */
  get isWaitingForName(): boolean {
    return this.#awaitedPod !== undefined;
  }

  /** Whether the pod was not started because another board may run a pod with the same name. */
  get isWaitingForFleet(): boolean {
    return this.#isWaitingForFleet;
  }

  /** Whether the pod's resize waits until other pods free CPU or memory. */
  get isWaitingForResources(): boolean {
    return this.#resizeRefusal !== undefined;
  }

  /** Whether containers may still run although the fleet has forgotten the pod, as after a restore or a forced deletion. */
  get runsOutsideSlice(): boolean {
    return this.pod === undefined && this.#mayRun;
  }

  get isEnding(): boolean {
    return isEnding(this.pod);
  }

  /** Whether the pod has been connected to the board's bridge, and no step is changing that. */
  get isAttached(): boolean {
    return this.#steps.done.attachedSandbox !== undefined && this.#loop.running === undefined && !this.isEnding;
  }

  /** Reattaches the pod to the bridge, using its current sandbox. */
  attachAgain(): void {
    this.#steps.forgetAttachment();
    this.resync();
  }

  /** Reports the status again, because another machine has overwritten it. */
  reportAgain(): void {
    if (this.pod !== undefined) this.#status.reporter.reportAgain(this.pod);
  }

  /** The slice has changed. Wakes the worker only if this concerns the pod. */
  sliceChanged(): void {
    const fingerprint = sliceFingerprint(this.pod, this.#context);
    if (fingerprint === this.#fingerprint) return;
    this.#isStale = this.#fingerprint !== undefined;
    this.#fingerprint = fingerprint;
    this.#steps.retries.sliceChanged();
    if (this.isEnding) this.#pull.abort(new Error("the pod is being deleted"));
    this.wake();
  }

  /** Updates `/etc/resolv.conf` in the running pod. */
  namesChanged(): void {
    this.#isStale = true;
    this.wake();
  }

  /** Evicts the pod permanently: it becomes `Failed` with the reason `Evicted`, and its controller replaces it. */
  evict(eviction: Eviction): void {
    if (this.#eviction !== undefined || this.isEnding) return;
    this.#eviction = eviction;
    this.#evictedMs = this.#context.clock.monotonicMs();
    this.#pull.abort(new Error("the pod is being evicted"));
    this.warn("Evicted", eviction.message);
    this.wake();
  }

  /** Restarts an evicted pod, unless a voter has already recorded the eviction. */
  undoEviction(): void {
    const { pod } = this;
    if (this.#eviction === undefined || pod === undefined || isPodFinished(pod)) return;
    if (this.#context.clock.monotonicMs() - this.#evictedMs < evictionMsMin) return;
    this.#eviction = undefined;
    this.#pull = new AbortController();
    this.#steps.forgetFiles();
    this.#status.reporter.forget();
    this.wake();
  }

  containerChanged(change: ContainerChange): void {
    if (this.#observer.containers.recordEvent(change)) this.wake();
  }

  /** Reads all of the pod's containers from the engine again and reconciles, because events may have been missed. */
  resync(): void {
    this.#observer.containers.invalidateCache();
    this.wake();
  }

  /** Like `resync`, for a routine check: nothing suggests that events were missed. */
  verify(): void {
    this.#observer.containers.verifyCache();
    this.wake();
  }

  /** Plans the pod again, because something may have changed. */
  wake(): void {
    this.#loop.wake();
  }

  /** Resolves when the worker has no step left to run. */
  async whenIdle(): Promise<void> {
    while (this.#loop.running !== undefined) await this.#loop.running;
  }

  /** Stops the worker and leaves the pod running. Resolves when the current step is done. */
  async end(): Promise<void> {
    this.#isEnded = true;
    this.#loop.stop();
    this.#cancelRenewal();
    this.#observer.probes.stop();
    this.#pull.abort(new Error("the agent is stopping"));
    await this.#loop.running;
  }

  /**
   * Stops the worker, and then the pod's containers in their order. They stay on the board, and the pod starts again with
   * the board.
   */
  async shutDown(): Promise<void> {
    await this.end();
    await this.#observer.interruptions.stopForBoard(this.knownPod);
  }

  /** Stops the pod's containers in order before the engine stops. While `isEngineStopping`, the worker only reports. */
  async stopPodBeforeEngine(): Promise<void> {
    this.#pull.abort(new Error("the container engine is about to stop"));
    await this.#loop.running;
    this.#pull = new AbortController();
    if (await this.#observer.interruptions.stopForEngine(this.knownPod)) this.#observer.containers.invalidateCache();
    this.wake();
  }

  /** Ends the pod within seconds, even during a long step, because another board may start it. */
  halt(): Promise<void> {
    this.#halting ??= this.#haltContainers().finally(() => {
      this.#halting = undefined;
      if (!this.#isEnded && !this.isEnding && this.#eviction === undefined) this.#pull = new AbortController();
      this.#steps.forgetAttachment();
      this.resync();
    });
    return this.#halting;
  }

  async #haltContainers(): Promise<void> {
    const running = this.#loop.running;
    this.#pull.abort(new Error("another board may start the pod"));
    await this.#observer.interruptions.halt(this.pod);
    if (running === undefined) return;
    // The step that was in progress may have started another container.
    await running;
    await this.#observer.interruptions.halt(this.pod);
  }

  /** Whether the worker only reports, and runs no steps. */
  get #isHeldBack(): boolean {
    return this.#halting !== undefined || this.#context.isEngineStopping();
  }

  /** Compares the pod with its containers and runs one step. Returns false if nothing more can be done for now. */
  async #runNextStep(): Promise<boolean> {
    const { clock, addresses, hooks } = this.#context;
    const observed = await this.#observer.observe();
    this.#steps.recordSandboxes(observed);
    addresses.recordPodAddress(observed);
    await this.#observer.judge(observed);
    const { pod } = this;
    // Keep the pod's packet rules after a restart until it is attached again, unless a halt is removing them.
    if (pod !== undefined && this.#lastPod === undefined && this.#halting === undefined)
      adoptNetwork(pod, liveSandbox(observed), this.#context);
    if (pod !== undefined) this.#lastPod = pod;
    const resizes = pod === undefined || isTerminating(pod) ? [] : this.#steps.resizes.pendingResizes(pod, observed);
    this.#resizeRefusal = pod === undefined || resizes.length === 0 ? undefined : this.#context.resizeRefusal(pod);
    const view = this.#buildPodView(pod, observed, resizes);
    const plannedMs = clock.monotonicMs();
    const plan = planPod(view);
    if (pod !== undefined) {
      await this.#status.terminationMessages.update(pod, observed);
      for (const each of hooks) await each.podObserved?.(pod, observed);
      this.#reportStatus(pod, plan, observed, resizes);
    }
    if (plan.type === "gone") {
      this.#finishRemoval(pod);
      return false;
    }
    if (plan.type !== "wait") return !this.#isHeldBack && this.#tryStep(plan, pod, observed);
    await this.#refreshFiles(pod);
    this.#scheduleTokenRenewal();
    if (plan.untilMs !== undefined) this.#loop.wakeAfter(plan.untilMs - view.nowMs - (clock.monotonicMs() - plannedMs));
    return this.#loop.isWoken;
  }

  #reportStatus(pod: Pod, plan: PodPlan | undefined, observed: ObservedPod, resizes: readonly Resize[]): void {
    const waits = { refusal: this.#resizeRefusal, awaitedPod: this.#awaitedPod };
    this.#status.report(pod, { plan, observed, resizes, ...waits, eviction: this.#eviction });
  }

  #buildPodView(pod: Pod | undefined, observed: ObservedPod, resizes: readonly Resize[]): PodView {
    const { clock, findAwaitedPod, mayBeReplaced, hooks } = this.#context;
    this.#mayRun = pod !== undefined || observed.containers.some(({ state }) => state === "running");
    this.#awaitedPod = pod && findAwaitedPod(this.uid);
    this.#isWaitingForFleet = pod !== undefined && mayBeReplaced(pod);
    const nowMs = epochMs(clock.now());
    const toDateMs = (monotonicMs: number): number => nowMs + (monotonicMs - clock.monotonicMs());
    return {
      pod,
      observed,
      nowMs,
      bootId: this.#context.board().bootId,
      eviction: this.#eviction,
      deadlineMs: pod && activeDeadlineMs(pod, this.#status.reporter.startMs(pod)),
      memory: {
        ...this.#steps.done,
        unhealthy: this.#observer.probes.unhealthy,
        starting: this.#observer.probes.starting,
        resizes: new Map(this.isWaitingForResources ? [] : resizes.map(({ target, way }) => [target.id, way])),
        retryAtMs: new Map(Array.from(this.#steps.retries.retryAtMs, ([name, atMs]) => [name, toDateMs(atMs)])),
        nameTaken: this.isWaitingForName,
        mayBeReplaced: this.#isWaitingForFleet,
        verdicts: this.#observer.verdicts,
        isLasting: pod !== undefined && hooks.some((each) => each.hasLastingContainers?.(pod)),
      },
    };
  }

  async #tryStep(step: PodStep, pod: Pod | undefined, observed: ObservedPod): Promise<boolean> {
    const onResumed = () => {
      if (pod !== undefined) this.#reportStatus(pod, undefined, observed, []);
    };
    try {
      await this.#steps.runStep(step, { pod, lastPod: this.#lastPod, observed, signal: this.#pull.signal, onResumed });
      return true;
    } catch (thrown) {
      this.#observer.containers.invalidateCache();
      if (thrown instanceof RuntimeUnavailableError) throw thrown;
      // The agent, the engine or the pod is stopping. The work continues from the engine's state afterwards.
      if ((this.#isEnded || this.#isHeldBack) && this.#pull.signal.aborted) return false;
      // The pod's deletion or eviction has interrupted the step; the next plan continues from there.
      if ((this.isEnding || this.#eviction !== undefined) && this.#pull.signal.aborted) {
        this.#pull = new AbortController();
        return true;
      }
      this.#steps.recordFailure(step, thrown, this.#lastPod);
      if (!isTeardown(step)) return true;
      this.#loop.wakeAfter();
      return false;
    }
  }

  /**
   * Updates the files of ConfigMaps, Secrets and tokens in a running pod. If an object is missing now, its files stay.
   */
  async #refreshFiles(pod: Pod | undefined): Promise<void> {
    if (!this.#steps.done.filesReady || pod === undefined || isEnding(pod)) return;
    if (!this.#isStale && !this.#context.tokens.isRenewalDue(this.uid)) return;
    this.#isStale = false;
    try {
      await prepareFiles(pod, this.#context);
    } catch (thrown) {
      this.warn("FailedMount", messageOf(thrown));
    }
  }

  #finishRemoval(pod: Pod | undefined): void {
    const { addresses, tokens, events, report, onPodGone } = this.#context;
    this.#isGone = true;
    this.#loop.stop();
    this.#observer.probes.stop();
    addresses.release(this.uid);
    tokens.forget(this.uid);
    this.#cancelRenewal();
    events.forget(this.uid);
    if (pod !== undefined) {
      const { namespace = "default", name } = pod.metadata;
      report({ type: "podGone", namespace, name, uid: this.uid });
    }
    onPodGone(this.uid);
  }

  /** Records a warning among the pod's events. */
  warn(reason: string, message: string, container = ""): void {
    if (this.#lastPod !== undefined) this.#context.events.record(this.#lastPod, "Warning", reason, message, container);
  }

  #scheduleTokenRenewal(): void {
    const { tokens, clock } = this.#context;
    this.#cancelRenewal();
    const delayMs = tokens.renewalDelayMs(this.uid);
    if (delayMs !== undefined && !this.#isEnded) this.#cancelRenewal = clock.after(delayMs, () => this.wake());
  }
}

function isEnding(pod: Pod | undefined): boolean {
  return pod === undefined || isTerminating(pod);
}
