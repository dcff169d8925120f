/** Runs a container's `postStart` and `preStop` hooks. */

import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { AgentContext } from "../agent-context.ts";
import { fetchHttpStatus, runProbeAction } from "../probes/probe-action.ts";
import type { ProbeOutcome } from "../probes/probe-loop.ts";
import { firstHookResult, type HookCommand, type HookName } from "./pod-hooks.ts";
import { podFieldValues } from "./pod-mounts.ts";
import { execCommand, type RunningContainer } from "./secret-command.ts";

export interface HookLimits {
  /** Infinite for a hook without a time limit. */
  readonly timeoutMs: number;
  /** Aborts when the result of the hook no longer matters. */
  readonly signal: AbortSignal | undefined;
}

const well: ProbeOutcome = { ok: true, message: "" };

/** Runs a hook, if the container has it, and returns its outcome. Rejects only if `signal` aborts. */
export async function runHook(
  name: HookName,
  pod: Pod,
  { container, containerId }: { readonly container: Container; readonly containerId: string },
  { timeoutMs, signal }: HookLimits,
  context: AgentContext,
): Promise<ProbeOutcome> {
  const hook = container.lifecycle?.[name];
  if (hook === undefined) return well;
  const { clock, runtime, hooks } = context;
  const target = { container, containerId, address: podFieldValues(pod, context).podAddress };
  try {
    if (hook.sleep !== undefined) {
      await delay(clock, Math.min(hook.sleep.seconds * 1_000, timeoutMs), signal);
      return well;
    }
    if (hook.exec !== undefined) {
      const replaced = firstHookResult(hooks, (each) => each.listHookCommands?.(pod, container, name));
      const commands = replaced ?? [{ command: hook.exec.command ?? [] }];
      return await runCommands(
        commands,
        { pod, name: container.name, id: containerId },
        { timeoutMs, signal },
        context,
      );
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

/** Runs the commands one after another, within one time limit, until one fails. */
async function runCommands(
  commands: readonly HookCommand[],
  container: RunningContainer,
  { timeoutMs, signal }: HookLimits,
  context: AgentContext,
): Promise<ProbeOutcome> {
  const { clock } = context;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  let leftMs = timeoutMs;
  for (const { command, ...settings } of commands) {
    const { exitCode, output } = await execCommand(context, container, command, leftMs, signal, settings);
    if (exitCode !== 0) return { ok: false, message: output.trim() || `command ended with ${exitCode}` };
    leftMs = Math.max(1, Math.round(deadlineMs - clock.monotonicMs()));
  }
  return well;
}

const connectMsMax = 10_000;

function signalWithTimeout(timeoutMs: number, signal: AbortSignal | undefined): AbortSignal {
  const signals = signal === undefined ? [] : [signal];
  return AbortSignal.any(Number.isFinite(timeoutMs) ? [...signals, AbortSignal.timeout(timeoutMs)] : signals);
}
