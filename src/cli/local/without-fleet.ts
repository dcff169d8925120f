/** Fallbacks for a board that cannot reach its fleet: use the local pods, or suggest `bramble local`. */
import type { Command } from "commander";
import { ApiError } from "#api/api-error.ts";
import { FleetUnreachableError, messageOf, UsageError } from "#lib/errors.ts";
import type { CliActions, CliContext } from "../cli-actions.ts";
import type { PlaceFlags } from "../objects/object-options.ts";
import { LocalSession } from "./local-session.ts";

function isFleetUnreachable(error: unknown): boolean {
  if (error instanceof ApiError) return error.details?.isFleetUnavailable === true;
  return error instanceof FleetUnreachableError || (error instanceof Error && isFleetUnreachable(error.cause));
}

/**
 * Opens this board's pods in place of the fleet's, after a command has failed with `error`. Throws `error` again unless
 * the fleet is unreachable, this machine is one of its boards, and the user is root.
 */
export type FallBack = (error: unknown, flags: PlaceFlags) => Promise<LocalSession>;

export function fallBackToBoard(actions: CliActions, io: CliContext): FallBack {
  return async (error, flags) => {
    const board = isFleetUnreachable(error) ? await actions.boardOfFleet(flags) : undefined;
    if (board?.isRoot !== true) throw error;
    io.err(`warning: ${messageOf(error)}\n`);
    const namespace = flags.allNamespaces === true ? undefined : (flags.namespace ?? board.namespace);
    return LocalSession.open(actions, { dataDir: flags.dataDir, namespace }, io);
  };
}

/** Runs the command. If it fails on a board because the fleet is unreachable, the error suggests `bramble local`. */
export async function runWithLocalHint(program: Command, args: readonly string[], actions: CliActions): Promise<void> {
  let flags: PlaceFlags | undefined;
  program.hook("preAction", (_, command) => {
    if (command.options.some(({ long }) => long === "--kubeconfig")) flags = command.opts<PlaceFlags>();
  });
  try {
    await program.parseAsync(args, { from: "user" });
  } catch (cause) {
    const board = flags !== undefined && isFleetUnreachable(cause) ? await actions.boardOfFleet(flags) : undefined;
    if (board === undefined) throw cause;
    const command = `${board.isRoot ? "" : "sudo "}bramble local pods`;
    const hint = `for the pods of this board only, use \`${command}\` (also: logs, exec, restart)`;
    throw new UsageError(`${messageOf(cause)}; ${hint}`, { cause });
  }
}
