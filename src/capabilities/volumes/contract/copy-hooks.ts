/** Commands that a pod's annotations ask for around each copy or backup of its claims. */

import { commandAdvice, parseAnnotatedCommand } from "#api/rules/annotated-command.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { afterCopyAnnotation, beforeCopyAnnotation } from "./volume-names.ts";

/** On pods: the container that runs the commands before and after a copy; by default the first. */
const hookContainerAnnotation = "bramble.io/copy-hook-container";
/** On pods: the time limit of the commands before and after a copy. */
const hookTimeoutAnnotation = "bramble.io/copy-hook-timeout";

const defaultTimeoutMs = 30_000;
const timeoutMsMax = 600_000;

export interface CopyHooks {
  readonly container: string;
  readonly before: readonly string[] | undefined;
  readonly after: readonly string[] | undefined;
  readonly timeoutMs: number;
}

interface HookedPod {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
  readonly spec: { readonly containers: readonly { readonly name: string }[] };
}

/** Reads the copy hooks from a pod's annotations. Throws if an annotation is invalid. */
export function parseCopyHooks({ metadata: { annotations = {} }, spec }: HookedPod): CopyHooks {
  const readAnnotation = (key: string) => annotations[key]?.trim() || undefined;
  const timeout = readAnnotation(hookTimeoutAnnotation);
  const timeoutMs = timeout === undefined ? defaultTimeoutMs : (parseDurationMs(timeout) ?? 0);
  if (timeoutMs === 0 || timeoutMs > timeoutMsMax)
    throw new Error(`the annotation ${hookTimeoutAnnotation} must be a time from 1s to 10m, such as 30s`);
  return {
    container: readAnnotation(hookContainerAnnotation) ?? spec.containers[0]?.name ?? "",
    before: parseHookCommand(beforeCopyAnnotation, readAnnotation(beforeCopyAnnotation)),
    after: parseHookCommand(afterCopyAnnotation, readAnnotation(afterCopyAnnotation)),
    timeoutMs,
  };
}

function parseHookCommand(key: string, text: string | undefined): readonly string[] | undefined {
  if (text === undefined) return undefined;
  const command = parseAnnotatedCommand(text);
  if (command === undefined) throw new Error(`the annotation ${key} ${commandAdvice}`);
  return command;
}
