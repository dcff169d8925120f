import { existsSync } from "node:fs";
import { join } from "node:path";
import { type RunCommand, runCommand, runLongCommand } from "#platform/host/run-command.ts";
import { kubeconfigPath } from "./lab-names.ts";

/** Where `scripts/setup test` unpacks Debian 13's kubectl. */
export const toolsDirectory = join(import.meta.dirname, "../../.tools");
const debiansOwn = join(toolsDirectory, "kubectl");

/** Debian's, unpacked by `scripts/setup test`, before one in the path. */
export function kubectlProgram(): string {
  return existsSync(debiansOwn) ? debiansOwn : "kubectl";
}

/** Runs `kubectl` as the lab's administrator: for 30 s at most, unless `args` have a `--timeout` of their own. */
export function kubectlOf(lab: string): (args: readonly string[], input?: string) => ReturnType<RunCommand> {
  return (args, input) => {
    const run = args.some((arg) => arg.startsWith("--timeout")) ? runLongCommand : runCommand;
    return run([kubectlProgram(), "--kubeconfig", kubeconfigPath(lab), ...args], input);
  };
}
