/** Registers `bramble local`: the pods of this board, for a person at a board that cannot reach its fleet. */

import type { Command } from "commander";
import type { CliActions, CliContext } from "../cli-actions.ts";
import { selectorOption } from "../objects/object-options.ts";
import {
  addExecOptions,
  addLogsOptions,
  type ExecFlags,
  type GivenLogsFlags,
  requireSuccess,
  toLogsFlags,
} from "../objects/pod-commands.ts";
import { createOutputOption } from "../output.ts";
import { dataDirOption } from "../shared-options.ts";
import type { RestartOptions } from "./local-pods.ts";
import { type LocalListFlags, type LocalPlace, LocalSession } from "./local-session.ts";

export function addLocalCommands(program: Command, actions: CliActions, io: CliContext): void {
  const local = program.command("local").description("work with the pods of this board, as root; needs no voter");
  const command = (name: string, description: string) =>
    local
      .command(name)
      .description(description)
      .addOption(dataDirOption())
      .option("-n, --namespace <namespace>", "namespace of the pods; by default all");
  const open = (place: LocalPlace) => LocalSession.open(actions, place, io);

  command("pods", "show the pods of this board")
    .argument("[pod...]", "by default all")
    .addOption(createOutputOption(["wide", "json", "csv"]))
    .addOption(selectorOption())
    .option("--show-labels", "show the labels", false)
    .action(async (pods: string[], flags: LocalPlace & LocalListFlags) => (await open(flags)).list(pods, flags));
  addLogsOptions(command("logs", "show the logs of a pod of this board").argument("[pod]")).action(
    async (pod: string | undefined, flags: LocalPlace & GivenLogsFlags) =>
      (await open(flags)).logs(pod, toLogsFlags(flags, io.nowMs())),
  );
  addExecOptions(command("exec", "run a command in a pod of this board")).action(
    async (pod: string, words: string[], flags: LocalPlace & ExecFlags) =>
      requireSuccess(await (await open(flags)).exec(pod, { ...flags, command: words })),
  );
  command("restart", "stop the containers of a pod of this board, and wait until they run again")
    .argument("<pod>")
    .option("-c, --container <name>", "restart only this container")
    .option("--force", "restart even if a Job loses its work, or the back-off keeps the pod stopped for minutes", false)
    .action(async (pod: string, flags: LocalPlace & RestartOptions) => (await open(flags)).restart(pod, flags));
}
