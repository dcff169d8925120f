/** Commands in one of a lab's network namespaces. */
import { type RunCommand, runCommand, runCommandWithPrefix } from "#platform/host/run-command.ts";
import { namespacePath } from "./lab-names.ts";

/** The start of a command line whose rest runs in the namespace. */
export const enterNamespace = (namespace: string): readonly string[] => [
  "nsenter",
  `--net=${namespacePath(namespace)}`,
];

export const runIn = (namespace: string): RunCommand => runCommandWithPrefix(...enterNamespace(namespace));

/** Runs several commands of `ip`. */
export async function batchIn(namespace: string, lines: readonly string[]): Promise<void> {
  await runCommand(["ip", "-netns", namespace, "-batch", "-"], `${lines.join("\n")}\n`);
}
