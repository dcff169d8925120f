/**
 * Connects to the container engine: waits until it answers, adopts its containers, follows its events, and reconnects
 * when it stops.
 */
import { backoffMs } from "../lib/backoff.ts";
import { type Clock, delay } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import type { Logger } from "../lib/logger.ts";
import type { Random } from "../lib/random.ts";
import { ensurePauseImage } from "./pause-image/pause-image.ts";
import { label } from "./pod/observed-pod.ts";
import { type ContainerChange, type Runtime, type RuntimeContainer, RuntimeUnavailableError } from "./ports.ts";

const again = { delayMsMin: 250, delayMsMax: 5_000 };
/** A short restart of the engine is not reported to the fleet. */
const downAfterMs = 10_000;

export interface EngineWatchOptions {
  readonly runtime: Runtime;
  readonly arch: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** The engine answers. `containers` are all containers of Bramble that it has. */
  readonly onReady: (engine: string, containers: readonly RuntimeContainer[]) => void;
  readonly onChange: (podUid: string, change: ContainerChange) => void;
  readonly onDown: () => void;
  /** The engine is too old. It is used nevertheless. */
  readonly onUnsupported: (problem: string) => void;
}

/** Resolves when `signal` aborts. */
export async function watchEngine(options: EngineWatchOptions, signal: AbortSignal): Promise<void> {
  const { clock, random, log, onDown } = options;
  let attempt = 0;
  let cancelDown: (() => void) | undefined;
  const onReady = () => {
    attempt = 0;
    cancelDown?.();
    cancelDown = undefined;
  };
  while (!signal.aborted) {
    try {
      await followEngine(options, onReady, signal);
    } catch (thrown) {
      if (signal.aborted) break;
      if (attempt === 0) log.warn("the container engine does not answer", { error: messageOf(thrown) });
      cancelDown ??= clock.after(downAfterMs, onDown);
    }
    await delay(clock, backoffMs(again, attempt, random), signal).catch(() => {});
    attempt += 1;
  }
  cancelDown?.();
}

async function followEngine(options: EngineWatchOptions, onReady: () => void, signal: AbortSignal): Promise<void> {
  const { runtime, arch } = options;
  const { name, version, problem } = await runtime.version();
  if (problem !== undefined) options.onUnsupported(problem);
  await ensurePauseImage(runtime, arch);
  let failAdopting: (reason: unknown) => void = () => {};
  const adopting = new Promise<never>((_, reject) => {
    failAdopting = reject;
  });
  const following = runtime.events(
    label.uid,
    () => {
      // Lists after the event stream is open, so that no change in between is missed.
      runtime.list(label.uid).then((containers) => {
        onReady();
        options.onReady(`${name}://${version}`, containers);
      }, failAdopting);
    },
    (change) => options.onChange(change.labels[label.uid] ?? "", change),
    signal,
  );
  await Promise.race([following, adopting]);
  if (!signal.aborted) throw new RuntimeUnavailableError("the engine ended its stream of events");
}
