import { type Command, CommanderError } from "commander";
import { ApiError } from "#api/api-error.ts";
import { messageOf } from "#lib/errors.ts";
import { ownValue } from "#lib/own-value.ts";
import type { CliActions } from "./cli-actions.ts";
import type { CommandLists } from "./command-set.ts";
import { type ProcessContext, withEscapedOutput } from "./escape-output.ts";
import { explainMissingRoot } from "./needs-root.ts";
import {
  countsFindings,
  ExitCode,
  failedCode,
  givesVerdict,
  RolloutError,
  uncountedCode,
  wrongCallCode,
} from "./objects/exit-code.ts";
import { buildRunProgram } from "./run-command.ts";

/**
 * Runs the command in `args`, and returns the exit code. An error is one line on standard error; stack traces are shown only
 * on request. `bramble run` loads no other commands.
 */
export async function runCli(
  args: readonly string[],
  actions: CliActions,
  context: ProcessContext,
  lists: CommandLists,
): Promise<number> {
  const io = withEscapedOutput(context);
  let errorCode = wrongCallCode;
  const addHooks = (program: Command) =>
    program
      .hook("preSubcommand", (_, command) => {
        if (command.getOptionValue(countsFindings)) errorCode = uncountedCode;
      })
      .hook("preAction", (_, command) => {
        io.selectFormat(command.getOptionValue("output"));
        if (errorCode === wrongCallCode && !command.getOptionValue(givesVerdict)) errorCode = failedCode;
      });
  try {
    if (args[0] === "run") await addHooks(buildRunProgram(actions, io)).parseAsync(args, { from: "user" });
    else await (await import("./program.ts")).runProgram(args, actions, io, lists, addHooks);
    return 0;
  } catch (error) {
    if (io.signal.aborted && isCausedBy(error, io.signal.reason)) return 0;
    // Commander has already printed the error or the requested help.
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : errorCode;
    if (error instanceof ExitCode) {
      if (error.message !== "") io.err(`${error.message}\n`);
      return error.code;
    }
    const message = explainMissingRoot(error) ?? messageOf(error);
    io.err(`bramble: ${message.replaceAll("\n", " ")}${await findAccessAdvice(error, args, lists)}\n`);
    if (io.debug && error instanceof Error) io.err(`${error.stack ?? ""}${formatCauseChain(error)}\n`);
    return error instanceof RolloutError ? failedCode : errorCode;
  }
}

function isCausedBy(error: unknown, reason: unknown): boolean {
  return error === reason || (error instanceof Error && isCausedBy(error.cause, reason));
}

function formatCauseChain(error: Error): string {
  return error.cause instanceof Error ? `\ncaused by ${error.cause.stack ?? ""}${formatCauseChain(error.cause)}` : "";
}

/** The API's refusal behind an error, if the error still shows its words. */
function findRefusal(error: unknown): ApiError | undefined {
  if (error instanceof ApiError) return error;
  const refusal = error instanceof Error ? findRefusal(error.cause) : undefined;
  return refusal !== undefined && messageOf(error).includes(refusal.message) ? refusal : undefined;
}

/** Returns advice to append to the API's refusals, which have Kubernetes' words and name no remedy. */
async function findAccessAdvice(error: unknown, args: readonly string[], lists: CommandLists): Promise<string> {
  const refusal = findRefusal(error);
  // An error that adds to the refusal's words has advice of its own.
  if (refusal?.details?.isCredentialRefused === true && messageOf(error) === refusal.message)
    return ": the fleet refuses this kubeconfig's token or certificate, which may be revoked or expired; an administrator can make a new kubeconfig with `bramble access grant`";
  if (refusal?.reason !== "Forbidden") return "";
  const { verb = "", resource, namespace } = refusal.details?.missingRight ?? {};
  const command = (await import("./leading-options.ts")).findCommandWord(args);
  if (command === "dashboard") return "; ask an administrator for a link from Access > Give access in the dashboard";
  if (["access", "telemetry"].includes(command) && args.includes("grant"))
    return "; ask an administrator of the fleet to run this";
  if (resource === undefined || namespace !== undefined) return "";
  const isRead = ["get", "list", "watch"].includes(verb);
  // Commands for devices and data also begin by listing the boards.
  if (isRead && resource === "nodes")
    return "; you can see the boards of your pods with `bramble get pods -o wide`, but this needs a ClusterRoleBinding to view, or for more than looking at boards to cluster-admin";
  const sets = isRead ? await lists.loadSets() : [];
  const [role] = sets.flatMap(({ readerRoles }) => ownValue(readerRoles, resource) ?? []);
  return `; this needs a ClusterRoleBinding to ${role ?? "a role with that right, such as cluster-admin"}`;
}
