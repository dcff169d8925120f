import { CommanderError } from "commander";
import { messageOf } from "../lib/errors.ts";
import type { CliActions } from "./cli-actions.ts";
import type { CommandSet } from "./command-set.ts";
import { type ProcessContext, withEscapedOutput } from "./escape-output.ts";
import { ExitCode } from "./objects/exit-code.ts";
import { buildRunProgram } from "./run-command.ts";

/**
 * Runs the command in `args`, and returns the exit code: 0, 1 after one line on standard error, or that of a program that
 * the command ran. Stack traces are shown only on request. `bramble run` loads no other commands.
 */
export async function runCli(
  args: readonly string[],
  actions: CliActions,
  context: ProcessContext,
  loadSets: () => Promise<readonly CommandSet[]>,
): Promise<number> {
  const io = withEscapedOutput(context);
  try {
    if (args[0] === "run") await buildRunProgram(actions, io).parseAsync(args, { from: "user" });
    else await (await import("./program.ts")).runProgram(args, actions, io, await loadSets());
    return 0;
  } catch (error) {
    // Commander has already printed the error or the requested help.
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 1;
    if (error instanceof ExitCode) {
      if (error.message !== "") io.err(`${error.message}\n`);
      return error.code;
    }
    io.err(`bramble: ${messageOf(error).replaceAll("\n", " ")}${findAccessAdvice(error)}\n`);
    if (io.debug && error instanceof Error) io.err(`${error.stack ?? ""}${formatCauseChain(error)}\n`);
    return 1;
  }
}

function formatCauseChain(error: Error): string {
  return error.cause instanceof Error ? `\ncaused by ${error.cause.stack ?? ""}${formatCauseChain(error.cause)}` : "";
}

/** Returns advice to append to the API's refusals, which have Kubernetes' words and name no remedy. */
function findAccessAdvice(error: unknown): string {
  if (messageOf(error) === "Unauthorized")
    return ": the fleet refuses this kubeconfig's token or certificate, which may be revoked or expired; an administrator can make a new kubeconfig with `bramble access grant`";
  const isFleetWide = /User ".*" cannot \w+ resource ".*" at the cluster scope/.test(messageOf(error));
  return isFleetWide ? "; this needs a ClusterRoleBinding to a role with that right, such as cluster-admin" : "";
}
