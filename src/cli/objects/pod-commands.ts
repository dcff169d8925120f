/** Registers the commands for boards' maintenance and for pods. */

import { type Command, Option } from "commander";
import { podResource } from "#api/kinds/pod.ts";
import { isMissing, isNotFound } from "#client/refusal.ts";
import { UsageError } from "#lib/errors.ts";
import { type BoardChoice, hasBoardChoice } from "../board-choice.ts";
import type { CliActions, CliContext } from "../cli-actions.ts";
import { podNameOf } from "../local/local-session.ts";
import type { FallBack } from "../local/without-fleet.ts";
import { pastTimeParser, toAgeMs } from "../option-values.ts";
import { addGroupOptions, type GroupFlags } from "../run-on-boards.ts";
import { addConnectionOptions } from "../shared-options.ts";
import { ExitCode } from "./exit-code.ts";
import { findKindCommands, type KindCommands } from "./kind-commands.ts";
import { addLogFilterOptions, findLogBoards } from "./log-filter-options.ts";
import {
  findLogHistory,
  findStoredLogs,
  type HistoryFlags,
  printStoredLogs,
  requireHistoryFlags,
} from "./log-history.ts";
import type { LogsFlags } from "./logs-command.ts";
import { type Flags, namespacedCommand, type Open, selectorOption } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import { parseWholeNumber } from "./object-values.ts";
import { explainStoppedContainer } from "./stopped-container.ts";

class NoPodsError extends UsageError {}

export function addCordonCommands(program: Command, open: Open): void {
  for (const [word, schedulable, what] of [
    ["cordon", false, "stop scheduling new pods on a board"],
    ["uncordon", true, "schedule new pods on a board again"],
  ] as const) {
    addConnectionOptions(program.command(word).description(what))
      .argument("<board>")
      .action(async (board: string, flags: Flags) =>
        (await import("./cordon-command.ts")).setSchedulable(await open(flags), board, schedulable),
      );
  }
}

export type GivenLogsFlags = LogsFlags & { readonly since?: Date | number };

type GivenHistory = { readonly history: boolean; readonly until?: Date | number };
type ShowFlags = Flags & HistoryFlags & BoardChoice;

export interface ExecFlags {
  readonly container?: string;
  readonly stdin: boolean;
  readonly tty: boolean;
}

export function addPodCommands(
  program: Command,
  actions: CliActions,
  open: Open,
  fallBack: FallBack,
  kinds: readonly KindCommands[],
  io: CliContext,
): void {
  const logs = namespacedCommand(
    program.command("logs").description("show the logs of an application or a pod, also of a deleted one"),
  );
  addLogFilterOptions(addLogsOptions(logs.argument("[pod]", "a pod, an application, or KIND/NAME of a workload")))
    .option("--no-prefix", "do not begin the lines of several pods with their board and pod")
    .option("--history", "also earlier containers and deleted pods, from all boards, sorted by time", false)
    .addOption(
      new Option("--until <time>", "with --history: only lines older than this")
        .argParser(pastTimeParser("--until"))
        .implies({ history: true }),
    )
    .action((pod: string | undefined, { until, ...given }: Flags & BoardChoice & GivenLogsFlags & GivenHistory) => {
      const end = until === undefined ? {} : { until: toAgeMs(until, io.nowMs()) };
      const flags = { ...given, ...toLogsFlags(given, io.nowMs()), ...end };
      return flags.history ? showHistory(pod, flags, open, kinds) : showLogs(pod, flags, open, fallBack, kinds);
    });
  const exec = namespacedCommand(
    program
      .command("exec")
      .description("run a command in a pod, or in an application or KIND/NAME, also on several boards"),
  );
  addGroupOptions(addExecOptions(exec)).action(
    async (word: string, command: string[], flags: Flags & ExecFlags & GroupFlags) => {
      const inPods = async () =>
        (await import("./exec-command.ts")).execInPods(await open(flags), { word, command, flags }, actions);
      const pod = podNameOf(word);
      if (pod === undefined || hasBoardChoice(flags)) return requireSuccess(await inPods());
      const request = { ...flags, pod, command };
      const inApplication = (error: unknown) =>
        isMissing(error, podResource, word) ? inPods() : Promise.reject(error);
      const onBoard = async (error: unknown) => (await fallBack(error, flags)).exec(pod, request);
      requireSuccess(
        await actions.exec(flags, request).catch(inApplication).catch(onBoard).catch(explainStoppedContainer),
      );
    },
  );
}

/** Prints a pod's logs. Falls back to the local board only before any output, so that no line is printed twice. */
async function showLogs(
  pod: string | undefined,
  flags: ShowFlags,
  open: Open,
  fallBack: FallBack,
  kinds: readonly KindCommands[],
) {
  let print: () => Promise<void>;
  try {
    const session = await open(flags);
    const chosen = { ...flags, ...(await findLogBoards(session, flags)) };
    print = findLogsOfAddedKind(session, pod ?? "", chosen, kinds) ?? (await findLogs(session, pod, chosen));
  } catch (error) {
    // The local fallback works only for pods, because a board does not store workloads. It knows no other board.
    if ((pod !== undefined && podNameOf(pod) === undefined) || hasBoardChoice(flags) || flags.search !== undefined)
      throw error;
    const board = await fallBack(error, flags);
    print = () => board.logs(pod, flags);
  }
  await print();
}

async function findLogs(session: ObjectSession, word: string | undefined, flags: ShowFlags) {
  const ofApplication = await findLogsOfApplicationWord(session, word ?? "", flags);
  if (ofApplication !== undefined) return ofApplication;
  try {
    const { findGroupLogs } = await import("./group-logs.ts");
    const print = await findGroupLogs(session, { words: word === undefined ? [] : [word] }, flags);
    if (print === undefined) throw new NoPodsError("no pods match: see `bramble get pods`");
    return print;
  } catch (error) {
    if (word !== undefined && isMissing(error, podResource, word)) return findLogsOfName(session, word, flags, error);
    return findDeletedPodLogs(session, word, flags, error);
  }
}

/** The logs of `KIND/NAME` for a capability's kind; undefined for any other word. */
function findLogsOfAddedKind(
  session: ObjectSession,
  word: string,
  flags: HistoryFlags,
  kinds: readonly KindCommands[],
) {
  const [kind = "", name] = word.split(/\/(.*)/s);
  const added = findKindCommands(kinds, session.kinds.find(kind))?.job;
  return added && name ? () => added.printLogs(session, name, flags) : undefined;
}

/** The logs of `app/NAME`; undefined for any other word. */
async function findLogsOfApplicationWord(session: ObjectSession, word: string, flags: ShowFlags) {
  if (!word.includes("/")) return undefined;
  const application = await (await import("./named-application.ts")).findApplicationWord(session, word, flags);
  return application && (await import("./application-pods.ts")).findApplicationLogs(application, flags);
}

/** For a name that no pod has: the logs of that application, or else those of a deleted pod. */
async function findLogsOfName(session: ObjectSession, name: string, flags: Flags & HistoryFlags, miss: unknown) {
  const { findNamedApplication } = await import("./named-application.ts");
  const { findApplicationLogs } = await import("./application-pods.ts");
  return findNamedApplication(session, name, flags, miss).then(
    (application) => findApplicationLogs(application, flags),
    (error: unknown) => findDeletedPodLogs(session, name, flags, miss).catch(() => Promise.reject(error)),
  );
}

/** Returns a function that prints a deleted pod's last logs. Rethrows `error` if no board has them. */
async function findDeletedPodLogs(
  session: ObjectSession,
  word: string | undefined,
  flags: HistoryFlags,
  error: unknown,
) {
  if (word === undefined || !(isNotFound(error) || error instanceof NoPodsError)) throw error;
  const runs = await findStoredLogs(session, word, flags).catch(() => []);
  const [last] = runs;
  if (last === undefined) throw error;
  session.io.err(`the last log of ${word} is that of pod ${last.pod} on ${last.node}; --history shows all\n`);
  return () => printStoredLogs(session, runs, flags);
}

async function showHistory(
  word: string | undefined,
  given: ShowFlags,
  open: Open,
  kinds: readonly KindCommands[],
): Promise<void> {
  const name = requireHistoryFlags(word, given);
  const session = await open(given);
  const flags = { ...given, ...(await findLogBoards(session, given)) };
  const ofAddedKind = findLogsOfAddedKind(session, name, flags, kinds);
  if (ofAddedKind !== undefined) return ofAddedKind();
  const ofApplication = await findLogsOfApplicationWord(session, name, flags);
  if (ofApplication !== undefined) return ofApplication();
  const ofObject = await findLogHistory(session, [name], flags);
  if (ofObject !== undefined) return ofObject();
  const miss = new UsageError(`no board has a log of ${name} in namespace ${session.namespace} for this time`);
  if (name.includes("/")) throw miss;
  const print = await findLogsOfName(session, name, flags, miss);
  await print();
}

export function addLogsOptions(command: Command): Command {
  const sinceValue = pastTimeParser("--since");
  return command
    .option("-c, --container <name>", "logs of this container")
    .option("--all-containers", "logs of all containers", false)
    .option("-f, --follow", "keep showing new lines", false)
    .option("-p, --previous", "logs of the previous container", false)
    .option("--timestamps", "show the time of each line", false)
    .addOption(new Option("--tail <lines>", "show only this many of the last lines").argParser(parseWholeNumber))
    .addOption(
      new Option("--since <time>", "show only lines newer than this, as in 10m or 2026-05-01T08:00:00Z").argParser(
        sinceValue,
      ),
    )
    .addOption(new Option("--limit-bytes <bytes>", "stop after this many bytes").argParser(parseWholeNumber))
    .addOption(selectorOption())
    .option("--prefix", "begin each line with the pod's name");
}

export function toLogsFlags(flags: GivenLogsFlags, nowMs: number): LogsFlags {
  return { ...flags, ...(flags.since !== undefined && { sinceMs: toAgeMs(flags.since, nowMs) }) };
}

export function addExecOptions(command: Command): Command {
  return command
    .argument("<pod>")
    .argument("<command...>", "the command and its arguments, after --")
    .option("-c, --container <name>", "run the command in this container")
    .option("-i, --stdin", "pass standard input to the command", false)
    .option("-t, --tty", "run the command on a terminal", false);
}

/** Throws `ExitCode` if a command in a pod ended with another code than 0. */
export function requireSuccess(code: number): void {
  if (code !== 0) throw new ExitCode(code, `command terminated with exit code ${code}`);
}
