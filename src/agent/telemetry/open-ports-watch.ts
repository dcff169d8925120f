/**
 * Follows at which ports the board's ready pods listen. A pod that has just started is checked often; later only a
 * measurement checks it, so an idle board has no timer for this.
 */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import type { Clock } from "#lib/clock.ts";
import { sameJson } from "#lib/same-json.ts";
import type { PodPorts } from "#protocol/telemetry/open-ports.ts";
import type { AgentExtension } from "../extension.ts";
import { findLatestContainer, type ObservedPod, type PodContainer } from "../pod/observed-pod.ts";
import { PodRun } from "./pod-run.ts";
import type { ContainerGauge } from "./ports.ts";

/** A young run is checked after a quarter of its age, within these limits. */
const checkMsMin = 1_000;
const checkMsMax = 15_000;
/** A measurement reuses a check for this long. */
const freshMs = 50_000;

interface Watched {
  readonly run: PodRun;
  cancelCheck(): void;
}

export class OpenPortsWatch implements AgentExtension {
  /** Called when a pod that is starting has changed in a way that a verdict may show. */
  onNews: () => void = () => {};
  readonly #gauge: ContainerGauge;
  readonly #clock: Clock;
  /** Both by pod uid. */
  readonly #watched = new Map<string, Watched>();
  readonly #observed = new Map<string, ObservedPod>();

  constructor(gauge: ContainerGauge, clock: Clock) {
    this.#gauge = gauge;
    this.#clock = clock;
  }

  /** Returns the ports of all pods for which they are known. */
  async read(): Promise<PodPorts[]> {
    const all: PodPorts[] = [];
    for (const [uid, { run }] of this.#watched) {
      if (run.checkedAgoMs >= freshMs) await run.check();
      const { ports } = run;
      if (ports !== undefined) all.push({ uid, ...ports });
    }
    return all;
  }

  async podObserved(pod: Pod, observed: ObservedPod): Promise<void> {
    if (canJudgePorts(pod)) this.#observed.set(observed.uid, observed);
  }

  podSeen(pod: Pod, status: PodStatus | undefined): void {
    const { uid = "" } = pod.metadata;
    const observed = this.#observed.get(uid);
    const isReady = observed !== undefined && status !== undefined && isPodReady({ status });
    const containers = isReady ? listRunningContainers(pod, observed) : [];
    const known = this.#watched.get(uid)?.run.containers ?? [];
    const running = containers.map(({ id, pid }) => ({ id, pid }));
    if (sameJson(running, known)) return;
    this.#endWatch(uid);
    if (running.length === 0) return;
    const ageMs = Math.min(...containers.map(({ startedAgoMs = 0 }) => startedAgoMs));
    const watched = { run: new PodRun(running, ageMs, this.#gauge, this.#clock), cancelCheck: () => {} };
    this.#watched.set(uid, watched);
    this.#scheduleCheck(uid, watched, checkMsMin);
  }

  podGone(uid: string): void {
    this.#endWatch(uid);
    this.#observed.delete(uid);
  }

  async stop(): Promise<void> {
    for (const uid of this.#observed.keys()) this.podGone(uid);
  }

  #endWatch(uid: string): void {
    this.#watched.get(uid)?.cancelCheck();
    this.#watched.delete(uid);
  }

  #scheduleCheck(uid: string, watched: Watched, delayMs: number): void {
    watched.cancelCheck = this.#clock.after(delayMs, () => void this.#check(uid, watched));
  }

  async #check(uid: string, watched: Watched): Promise<void> {
    const { run } = watched;
    const hasNews = await run.check();
    if (this.#watched.get(uid) !== watched) return;
    if (hasNews) this.onNews();
    if (run.isYoung) this.#scheduleCheck(uid, watched, Math.min(Math.max(run.ageMs / 4, checkMsMin), checkMsMax));
  }
}

/** Whether the sockets in the pod's network namespace tell at which ports it answers. */
function canJudgePorts({ spec }: Pod): boolean {
  // Another runtime, such as gVisor, may keep its sockets to itself.
  if (spec.hostNetwork === true || spec.runtimeClassName !== undefined) return false;
  return ![...(spec.initContainers ?? []), ...spec.containers].some(mayRedirectPackets);
}

/** VPN clients and the proxies of service meshes answer at ports that have no socket. */
function mayRedirectPackets({ securityContext }: Pod["spec"]["containers"][number]): boolean {
  const added = securityContext?.capabilities?.add ?? [];
  return securityContext?.privileged === true || added.some((name) => /^(CAP_)?(NET_ADMIN|ALL)$/i.test(name));
}

/** Empty unless all of the pod's containers run. */
function listRunningContainers({ spec }: Pod, observed: ObservedPod): readonly PodContainer[] {
  const running = spec.containers
    .flatMap(({ name }) => findLatestContainer(observed, "app", name) ?? [])
    .filter(({ state, pid }) => state === "running" && pid > 0);
  return running.length === spec.containers.length ? running : [];
}
