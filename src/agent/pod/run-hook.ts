/** Runs a container's `postStart` and `preStop` hooks. */
import type { Container } from "../../api/kinds/container.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import type { LifecycleHandler } from "../../api/kinds/probe.ts";
import { delay } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { AgentContext } from "../agent-context.ts";
import { fetchHttpStatus, runProbeAction } from "../probes/probe-action.ts";
import type { ProbeOutcome } from "../probes/probe-loop.ts";
import { podFieldValues } from "./pod-mounts.ts";

export interface HookLimits {
  /** Infinite for a hook without a time limit. */
  readonly timeoutMs: number;
  /** Aborts when the result of the hook no longer matters. */
  readonly signal: AbortSignal | undefined;
}

const well: ProbeOutcome = { ok: true, message: "" };

/** Runs a hook and returns its outcome. Rejects only if `signal` aborts. */
export async function runHook(
  hook: LifecycleHandler,
  pod: Pod,
  { container, containerId }: { readonly container: Container; readonly containerId: string },
  { timeoutMs, signal }: HookLimits,
  context: AgentContext,
): Promise<ProbeOutcome> {
  const { clock, runtime } = context;
  const target = { container, containerId, address: podFieldValues(pod, context).podAddress };
  try {
    if (hook.sleep !== undefined) {
      await delay(clock, Math.min(hook.sleep.seconds * 1_000, timeoutMs), signal);
      return well;
    }
    if (hook.exec !== undefined) {
      const { exitCode, output } = await runtime.exec(containerId, hook.exec.command ?? [], timeoutMs, signal);
      return { ok: exitCode === 0, message: output.trim() || `command ended with ${exitCode}` };
    }
    if (hook.httpGet !== undefined) {
      // Any answer counts as success, because the container has received the request.
      await fetchHttpStatus(hook.httpGet, target, signalWithTimeout(timeoutMs, signal));
      return well;
    }
  } catch (thrown) {
    signal?.throwIfAborted();
    return { ok: false, message: messageOf(thrown) };
  }
  return runProbeAction(hook, target, runtime, Math.min(timeoutMs, connectMsMax));
}

const connectMsMax = 10_000;

function signalWithTimeout(timeoutMs: number, signal: AbortSignal | undefined): AbortSignal {
  const signals = signal === undefined ? [] : [signal];
  return AbortSignal.any(Number.isFinite(timeoutMs) ? [...signals, AbortSignal.timeout(timeoutMs)] : signals);
}
