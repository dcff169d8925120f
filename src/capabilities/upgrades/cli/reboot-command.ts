/** `bramble reboot`: reboots boards in turn, now or whenever they require it. */

import { type Command, Option } from "commander";
import { nodeResource } from "#api/kinds/node.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import {
  addBoardChoiceOptions,
  type BoardChoice,
  evenIfBusyOption,
  formatChosenBoards,
  hasBoardChoice,
  type OverrideFlags,
  parseBoardSelector,
  selectBoards,
} from "#cli/board-choice.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type Reboot, rebootResource } from "../contract/reboot.ts";
import { isRebootUnfinished, requestedRebootName } from "../contract/reboot-request.ts";
import { createChangePrinter, FleetSession } from "./fleet-session.ts";

interface RebootFlags extends AdministratorFiles, OverrideFlags {
  readonly selector?: string;
  readonly all?: boolean;
  readonly whenRequired?: boolean;
  readonly policy?: string;
  readonly cancel?: boolean;
  readonly wait: boolean;
}

export function addRebootCommand(program: Command, actions: CliActions, io: CliContext): void {
  const command = program.command("reboot").description("reboot boards, one at a time and the leader last");
  addBoardChoiceOptions(addConnectionOptions(command))
    .argument("[board...]")
    .addOption(new Option("-l, --selector <labels>", "the same as --boards").conflicts(["boards", "allBoards"]))
    .addOption(new Option("--all", "the same as --all-boards").conflicts(["selector", "boards"]))
    .option(
      "--when-required",
      "from now on, reboot a board whenever it has /run/reboot-required; by default all boards",
    )
    .option("--policy <name>", "reboot only during the switch hours of this RolloutPolicy")
    .addOption(evenIfBusyOption("reboot").conflicts(["whenRequired", "cancel"]))
    .option("--cancel", "cancel the remaining reboots; with --when-required, stop the automatic reboots")
    .option("--no-wait", "do not wait; the fleet continues by itself")
    .action(async (names: string[], flags: RebootFlags) => {
      const name = flags.whenRequired ? "when-required" : requestedRebootName;
      const choice = toBoardChoice(names, flags);
      const next = flags.cancel ? undefined : buildReboot(name, choice, flags);
      const session = await FleetSession.open(actions, flags, io);
      const before = await session.find(rebootResource, name);
      if (next === undefined) return cancelReboot(session, before);
      const { items: nodes } = await session.client.list(nodeResource);
      const chosen = selectBoards(nodes, choice);
      const evenIfBusy = flags.evenIfBusy ? chosen.flatMap(({ status }) => status.nodeInfo.bootID || []) : undefined;
      if (before !== undefined && isRebootUnfinished(before) && evenIfBusy !== undefined)
        return overrideBusyBoards(session, before, evenIfBusy, flags.wait);
      if (before !== undefined && isRebootUnfinished(before))
        throw new UsageError(
          "earlier reboots have not ended: see `bramble get reboots`, or end them with `bramble reboot --cancel`",
        );
      const boards = chosen.map(({ metadata }) => metadata.name);
      await session.requirePolicy(flags.policy);
      const begun = await session.replace(rebootResource, before, { ...next, spec: { ...next.spec, evenIfBusy } });
      const hours = flags.policy === undefined ? "at any hour" : `within the hours of ${flags.policy}`;
      if (flags.whenRequired) return io.out(`Boards that require it now reboot by themselves, in turn, ${hours}.\n`);
      io.out(`Rebooting ${formatChosenBoards(boards)}\n`);
      io.out("The boards reboot in turn, also without this command: see `bramble get reboots`.\n");
      if (flags.wait) await followReboot(session, begun);
    });
}

function toBoardChoice(names: readonly string[], flags: RebootFlags): BoardChoice {
  const board = [...names, ...(flags.board ?? [])];
  const boards = flags.selector === undefined ? flags.boards : parseBoardSelector("--selector", flags.selector);
  return {
    board,
    boards,
    allBoards: flags.all || flags.allBoards || (flags.whenRequired && !hasBoardChoice({ board, boards })),
  };
}

function buildReboot(name: string, choice: BoardChoice, { whenRequired, policy }: RebootFlags): Reboot {
  if (!hasBoardChoice(choice)) throw new UsageError("no board is named: give names, --boards SELECTOR or --all-boards");
  const { board: nodeNames = [], boards, allBoards } = choice;
  const nodeSelector = allBoards ? {} : boards && { matchExpressions: boards };
  const spec = { ...(nodeNames.length > 0 && { nodeNames }), nodeSelector, whenRequired, policy };
  return parseOrRefuse(rebootResource, { apiVersion: "bramble.io/v1", kind: "Reboot", metadata: { name }, spec });
}

/** Lets boards of the reboots that are under way go without asking their containers. */
async function overrideBusyBoards(session: FleetSession, reboot: Reboot, bootIds: readonly string[], waits: boolean) {
  const { metadata, spec, status } = reboot;
  const waiting =
    status.boards?.filter(({ state, bootID = "" }) => state === "Waiting" && bootIds.includes(bootID)) ?? [];
  if (waiting.length === 0)
    throw new UsageError(
      "earlier reboots have not ended, and none of these boards waits in them: see `bramble get reboots`",
    );
  const evenIfBusy = [...new Set([...(spec.evenIfBusy ?? []), ...waiting.map(({ bootID }) => bootID)])];
  const patch = { metadata: { uid: metadata.uid }, spec: { evenIfBusy } };
  const changed = await session.client.mergePatch(rebootResource, metadata, patch);
  session.io.out(`Rebooting without asking the containers of ${formatChosenBoards(waiting.map(({ name }) => name))}\n`);
  if (waits) await followReboot(session, changed);
}

async function cancelReboot({ client, io }: FleetSession, reboot: Reboot | undefined): Promise<void> {
  if (reboot === undefined) throw new UsageError("there are no such reboots: see `bramble get reboots`");
  await client.remove(rebootResource, reboot);
  io.out("No further board reboots.\n");
}

async function followReboot(session: FleetSession, reboot: Reboot): Promise<void> {
  const print = createChangePrinter(session.io);
  const { status } = await session.follow(
    rebootResource,
    reboot,
    ({ status: { phase, message = "", boards = [] } }) => {
      for (const { name, state, message: why } of boards)
        if (state !== "Waiting" || why) print(name, why ? `${state}: ${toOneLine(why)}` : state);
      if (phase === "Running" && !boards.some(({ state }) => state === "Rebooting"))
        print("waiting", toOneLine(message));
      return phase === "Complete" || phase === "Stopped";
    },
  );
  const message = toOneLine(status.message ?? "");
  if (!status.boards?.every(({ state }) => state === "Done")) throw new UsageError(message);
  session.io.out(`${message}\n`);
}
