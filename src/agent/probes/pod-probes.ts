/** Runs the startup, liveness and readiness probes of a pod's running containers, and keeps their results. */
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Probe } from "#api/kinds/probe.ts";
import type { Clock } from "#lib/clock.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ObservedPod, PodContainer } from "../pod/observed-pod.ts";
import { engineIdOf } from "../ports/runtime.ts";
import type { ProbeAction } from "./probe-action.ts";
import { type ProbeOutcome, type StartPeriod, startProbeLoop } from "./probe-loop.ts";

export interface PodProbesOptions {
  readonly clock: Clock;
  readonly ask: (
    action: ProbeAction,
    container: Container,
    containerId: string,
    timeoutMs: number,
  ) => Promise<ProbeOutcome>;
  /** Called when a result has changed, so that the pod is planned again. */
  readonly onChange: () => void;
  readonly onFailure: (container: string, kind: ProbeKind, message: string) => void;
}

export type ProbeKind = "Startup" | "Liveness" | "Readiness";

/** An extension's check, which replaces the readiness probe of a container. */
export interface HealthCheck {
  readonly probe: Probe;
  readonly startPeriod: StartPeriod;
  /** Whether the command has a secret value, which its output may repeat. */
  readonly hidesOutput?: boolean;
}

export class PodProbes {
  readonly #options: PodProbesOptions;
  readonly #ends = new Map<string, (() => void)[]>();
  /** The extensions' checks that are running, by container id. */
  readonly #checks = new Map<string, HealthCheck>();
  /** Containers whose startup probe has not succeeded yet. */
  readonly starting = new Set<string>();
  /** Containers whose readiness probe fails, or has no result yet. */
  readonly unready = new Set<string>();
  /** Those of `unready` whose readiness probe has reached its failure threshold. */
  readonly failing = new Set<string>();
  /** Containers whose liveness or startup probe has failed. */
  readonly unhealthy = new Set<string>();
  /**
   * Containers that ran before this process started, until their first result: their readiness is unknown. If they
   * counted as not ready, every restart of the agent would remove them from their Services.
   */
  readonly undecided = new Set<string>();
  #hasChecked = false;

  constructor(options: PodProbesOptions) {
    this.#options = options;
  }

  /** Starts probes for new containers, and stops those of containers that no longer run. `checks` is keyed by container id. */
  update(pod: Pod | undefined, observed: ObservedPod, checks: ReadonlyMap<string, HealthCheck>): void {
    const running = new Map<string, [PodContainer, Container]>();
    for (const container of observed.containers) {
      const wanted = container.role === "init" ? pod?.spec.initContainers : pod?.spec.containers;
      const spec = wanted?.find(({ name }) => name === container.name);
      if (container.state === "running" && spec !== undefined) running.set(container.id, [container, spec]);
    }
    for (const id of [...this.#ends.keys()])
      if (!running.has(id) || !sameJson(checks.get(id), this.#checks.get(id))) this.#stopProbes(id);
    for (const [id, [container, spec]] of running) {
      if (this.#ends.has(id)) continue;
      const check = checks.get(id);
      if (check !== undefined) this.#checks.set(id, check);
      const probed = check === undefined ? spec : { ...spec, readinessProbe: check.probe };
      this.#startProbes(container, probed, wasReportedReady(pod, container));
    }
    this.#hasChecked ||= pod !== undefined;
  }

  stop(): void {
    for (const id of [...this.#ends.keys()]) this.#stopProbes(id);
  }

  #startProbes(container: PodContainer, spec: Container, wasReady: boolean): void {
    const { id, startedAgoMs = 0 } = container;
    this.#ends.set(id, []);
    // After a restart of the agent, a ready container stays ready until a probe fails.
    if (spec.readinessProbe !== undefined && !wasReady) this.unready.add(id);
    const first = spec.startupProbe ?? spec.readinessProbe;
    const isAsked = first !== undefined && startedAgoMs >= (first.initialDelaySeconds ?? 0) * 1000;
    if (!this.#hasChecked && !wasReady && isAsked) this.undecided.add(id);
    if (spec.startupProbe === undefined || wasReady) {
      this.#startLivenessAndReadiness(container, spec);
      return;
    }
    this.starting.add(id);
    this.#startProbeLoop(container, spec, "Startup", (ok, end) => {
      end();
      if (ok) {
        this.starting.delete(id);
        this.#startLivenessAndReadiness(container, spec);
      } else this.unhealthy.add(id);
    });
  }

  #startLivenessAndReadiness(container: PodContainer, spec: Container): void {
    const { id } = container;
    this.#startProbeLoop(container, spec, "Liveness", (ok) => {
      if (!ok) this.unhealthy.add(id);
    });
    this.#startProbeLoop(container, spec, "Readiness", (ok) => {
      for (const set of [this.unready, this.failing]) {
        if (ok) set.delete(id);
        else set.add(id);
      }
    });
  }

  #startProbeLoop(
    container: PodContainer,
    spec: Container,
    kind: ProbeKind,
    conclude: (ok: boolean, end: () => void) => void,
  ): void {
    const probe = { Startup: spec.startupProbe, Liveness: spec.livenessProbe, Readiness: spec.readinessProbe }[kind];
    if (probe === undefined) return;
    const { clock, ask, onChange, onFailure } = this.#options;
    const check = kind === "Readiness" ? this.#checks.get(container.id) : undefined;
    const startPeriod = check?.startPeriod;
    const end = startProbeLoop({
      probe,
      startPeriod,
      clock,
      ranMs: container.startedAgoMs ?? 0,
      sparesStart: kind !== "Readiness" || startPeriod !== undefined,
      ask: (timeoutMs) => ask(probe, spec, container.id, timeoutMs),
      onFailure: (message) => onFailure(spec.name, kind, check?.hidesOutput ? "its output is hidden" : message),
      onVerdict: (ok) => {
        conclude(ok, end);
        // After the startup probe has succeeded, the readiness probe runs at once.
        if (kind === "Readiness" || (kind === "Startup" && !(ok && spec.readinessProbe !== undefined)))
          this.undecided.delete(container.id);
        onChange();
      },
    });
    this.#ends.get(container.id)?.push(end);
  }

  #stopProbes(id: string): void {
    for (const end of this.#ends.get(id) ?? []) end();
    this.#ends.delete(id);
    this.#checks.delete(id);
    for (const set of [this.starting, this.unready, this.failing, this.unhealthy, this.undecided]) set.delete(id);
  }
}

function wasReportedReady(pod: Pod | undefined, { id, attempt }: PodContainer): boolean {
  const { initContainerStatuses = [], containerStatuses = [] } = pod?.status ?? {};
  return [...initContainerStatuses, ...containerStatuses].some(
    ({ containerID, ready, restartCount }) =>
      ready && containerID === `docker://${engineIdOf(id)}` && restartCount === attempt,
  );
}
