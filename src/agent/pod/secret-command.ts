/** Runs a command that stands in a Secret, also in an image without the shell that would read it. */
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import { textOfBase64 } from "#api/meta/base64.ts";
import { findWordsVariable } from "#api/rules/secret-scripts.ts";
import { splitShellWords } from "#lib/split-shell-words.ts";
import type { AgentContext } from "../agent-context.ts";

const shellTimeoutMs = 5_000;

type CommandContext = Pick<AgentContext, "runtime" | "slice">;

export interface RunningContainer {
  readonly pod: Pod;
  readonly name: string;
  readonly id: string;
}

/**
 * Returns the command's real words; undefined if it can run as it is. The shell is preferred, because it has the value that
 * the container started with, while the Secret may have changed since.
 */
export async function findSecretWords(
  command: readonly string[],
  { pod, name, id }: RunningContainer,
  context: CommandContext,
): Promise<string[] | undefined> {
  const variable = findWordsVariable(command);
  if (variable === undefined) return undefined;
  const hasShell = await context.runtime.exec(id, ["/bin/sh", "-c", ":"], shellTimeoutMs).then(
    ({ exitCode }) => exitCode === 0,
    () => false,
  );
  const { envFrom } = containersOf(pod).find((each) => each.name === name) ?? {};
  const secret = context.slice().secret(pod.metadata.namespace ?? "", envFrom?.[0]?.secretRef?.name ?? "");
  const encoded = secret?.data?.[variable];
  return hasShell || encoded === undefined ? undefined : splitShellWords(textOfBase64(encoded)).words;
}

type Exec = AgentContext["runtime"]["exec"];

/** Like the runtime's `exec`. A secret command has no output. */
export async function execCommand(
  context: CommandContext,
  container: RunningContainer,
  ...[command, timeoutMs, signal, settings]: Parameters<Exec> extends [string, ...infer Rest] ? Rest : never
): ReturnType<Exec> {
  const words = await findSecretWords(command, container, context);
  if (words === undefined) return context.runtime.exec(container.id, command, timeoutMs, signal, settings);
  const start = words.findIndex((word) => !/^\w+=/.test(word));
  const own = { ...settings, ...(start > 0 && { env: words.slice(0, start) }) };
  return { ...(await context.runtime.exec(container.id, words.slice(start), timeoutMs, signal, own)), output: "" };
}
