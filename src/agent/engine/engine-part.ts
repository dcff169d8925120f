/**
 * Connects to the container engine: waits until it answers, adopts its containers, follows its events, and reconnects when
 * it stops. A frozen engine keeps its event stream open, so it is also pinged.
 */
import { endsWithin, pulseMs } from "#lib/clock.ts";
import { type EngineName, engines } from "#lib/engines.ts";
import { type Fault, FaultError } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { ensurePauseImage } from "../pause-image/pause-image.ts";
import { label } from "../pod/observed-pod.ts";
import type { ContainerChange, Runtime, RuntimeContainer } from "../ports/runtime.ts";

const pingEveryMs = 8 * pulseMs;
/** The ping timeout. An engine answers pings without a lock, even while it starts a hundred containers. */
const probeAnswerMs = 12_000;
const retryAnswerMs = 5_000;

const engineDownFault = (engine: EngineName): Fault => ({
  reason: "ContainerEngineDown",
  message: "the container engine does not answer",
  remedy: `see \`systemctl status ${engines[engine].service}\` on the board`,
  condition: "Ready",
});

interface EngineOptions extends PartContext {
  readonly runtime: Runtime;
  readonly arch: string;
  /** Called with all of Bramble's containers when the engine is connected. */
  readonly onReady: (engine: string, containers: readonly RuntimeContainer[]) => void;
  readonly onChange: (podUid: string, change: ContainerChange) => void;
}

export class EnginePart {
  readonly #options: EngineOptions;
  readonly #loop: PartLoop;
  /** Aborts the event stream; undefined while no stream is open. */
  #following: AbortController | undefined;
  #silentSinceMs: number | undefined;
  #faults: readonly Fault[] = [];

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#loop = new PartLoop(
      {
        name: "engine",
        failure: engineDownFault(options.runtime.engine),
        retryMsMax: 4_000,
        reconcile: (_, signal) => this.#reconcile(signal),
        probe: {
          everyMs: pingEveryMs,
          run: async () => ((await this.#answersPing(probeAnswerMs)) ? undefined : "the container engine was frozen"),
        },
      },
      options,
    );
    this.#loop.wake();
  }

  /** Disconnects without waiting for the engine, which may be frozen. */
  stop(): void {
    void this.#loop.stop();
    this.#following?.abort();
  }

  async #reconcile(signal: AbortSignal): Promise<Outcome> {
    const { clock, runtime } = this.#options;
    if (this.#silentSinceMs !== undefined) runtime.revive(clock.monotonicMs() - this.#silentSinceMs);
    const wasSilent = this.#silentSinceMs !== undefined;
    if (!(await this.#answersPing(retryAnswerMs))) {
      const down = engineDownFault(runtime.engine);
      const message = `${down.message}: it accepts requests but does not answer them`;
      throw new FaultError({ ...down, message, isSteady: wasSilent && this.#following !== undefined });
    }
    if (this.#following === undefined) await this.#connect(signal);
    return { faults: this.#faults };
  }

  /** Whether the engine answers a ping within `limitMs`. Rejects if the engine refuses the connection. */
  async #answersPing(limitMs: number): Promise<boolean> {
    const { runtime, clock } = this.#options;
    const silentSinceMs = this.#silentSinceMs ?? clock.monotonicMs();
    this.#silentSinceMs = undefined;
    const asking = new AbortController();
    if (await endsWithin(clock, limitMs, runtime.ping(asking.signal))) return true;
    asking.abort();
    this.#silentSinceMs = silentSinceMs;
    return false;
  }

  async #connect(signal: AbortSignal): Promise<void> {
    const { runtime, arch, onChange, onReady } = this.#options;
    const { name, version, problem } = await runtime.version();
    this.#faults = problem === undefined ? [] : [engineTooOldFault(problem)];
    await ensurePauseImage(runtime, arch);
    signal.throwIfAborted();
    const following = new AbortController();
    this.#following = following;
    const { promise: opened, resolve: onOpen, reject } = Promise.withResolvers<void>();
    const events = runtime.events(
      label.uid,
      onOpen,
      (change) => onChange(change.labels[label.uid] ?? "", change),
      following.signal,
    );
    try {
      events.catch(reject);
      await opened;
      // Lists after the event stream is open, so that no change in between is missed.
      const containers = await runtime.list(label.uid);
      signal.throwIfAborted();
      onReady(`${name}://${version}`, containers);
    } catch (error) {
      following.abort();
      this.#following = undefined;
      throw error;
    }
    void events.catch(() => {}).then(() => this.#reconnect());
  }

  #reconnect(): void {
    this.#following = undefined;
    this.#loop.wake();
  }
}

function engineTooOldFault(problem: string): Fault {
  return {
    reason: "EngineTooOld",
    message: problem,
    remedy: "see bramble doctor on the board",
    condition: "Degraded",
    isSteady: true,
  };
}
