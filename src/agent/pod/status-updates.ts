/** Gathers the facts of a pod's status, and reports it whenever it may have changed. */
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import type { Refusal } from "../admission/plan.ts";
import type { AgentContext } from "../agent-context.ts";
import type { Resize } from "./container-resizes.ts";
import type { Problem } from "./container-status.ts";
import type { Eviction } from "./eviction.ts";
import type { ObservedPod } from "./observed-pod.ts";
import type { PodPlan } from "./plan.ts";
import { firstHookResult } from "./pod-hooks.ts";
import type { PodObserver } from "./pod-observer.ts";
import { PodReporter } from "./pod-reporter.ts";
import type { StepRunner } from "./step-runner.ts";
import { TerminationMessages } from "./termination-messages.ts";

export interface StatusMoment {
  /** Undefined during a step. */
  readonly plan: PodPlan | undefined;
  readonly observed: ObservedPod;
  readonly resizes: readonly Resize[];
  readonly refusal: Refusal | undefined;
  readonly eviction: Eviction | undefined;
  /** The name of the pod that must end before this one starts. */
  readonly awaitedPod: string | undefined;
}

export class StatusUpdates {
  readonly reporter: PodReporter;
  readonly terminationMessages: TerminationMessages;
  readonly #uid: string;
  readonly #context: AgentContext;
  readonly #observer: PodObserver;
  readonly #steps: StepRunner;

  constructor(uid: string, context: AgentContext, observer: PodObserver, steps: StepRunner) {
    this.#uid = uid;
    this.#context = context;
    this.#observer = observer;
    this.#steps = steps;
    this.reporter = new PodReporter(context);
    this.terminationMessages = new TerminationMessages(context);
  }

  report(pod: Pod, { plan, observed, resizes, refusal, eviction, awaitedPod }: StatusMoment): void {
    const { probes, verdicts } = this.#observer;
    const { starting, unready, undecided } = probes;
    if (undecided.size > 0) return;
    if (plan === undefined || isWorthReporting(plan, observed)) {
      const { byContainer: terminationMessages } = this.terminationMessages;
      const problems = this.#listProblems(pod, awaitedPod);
      const resize = { waiting: new Set(resizes.map(({ container }) => container.name)), refusal };
      const ended = new Map([...verdicts].flatMap(([name, each]) => (each.type === "ended" ? [[name, each]] : [])));
      const facts = { observed, starting, unready, terminationMessages, problems, resize, eviction, ended };
      this.#context.onPodSeen(this.#uid, this.reporter.report(pod, { ...facts, isStopping: plan?.type === "stop" }));
    } else if (observed.containers.every(({ state }) => state !== "running")) {
      this.#context.onPodSeen(this.#uid, undefined);
    }
  }

  /** The reason why each container waits, by container name. */
  #listProblems(pod: Pod, awaitedPod: string | undefined): ReadonlyMap<string, Problem> {
    const ofAll = firstHookResult(this.#context.hooks, (hooks) => hooks.waitReason?.(this.#uid));
    if (ofAll !== undefined) return new Map(containersOf(pod).map(({ name }) => [name, ofAll]));
    const problems = new Map(this.#steps.retries.problems);
    if (awaitedPod !== undefined)
      problems.set("", { reason: "ContainerCreating", message: `waiting for the end of pod ${awaitedPod}` });
    for (const [name, verdict] of this.#observer.verdicts)
      if (verdict.type === "wait") problems.set(name, verdict.problem);
    return problems;
  }
}

/** False for the steps before a pod's first container, because they do not change its status. */
function isWorthReporting(plan: PodPlan, observed: ObservedPod): boolean {
  if (plan.type === "createSandbox" || plan.type === "attachNetwork") return false;
  return plan.type !== "startContainer" || observed.containers.length > 0;
}
