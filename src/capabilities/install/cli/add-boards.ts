/** `boards add`: checks and installs boards, and founds or joins a fleet. If one board fails, the others continue. */

import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { byteText } from "#lib/byte-text.ts";
import type { EngineName } from "#lib/engines.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { BoardLines } from "./board-lines.ts";
import { BoardLink, type LinkContext } from "./board-link.ts";
import { readTrustedKeys, readVoters, withToken } from "./fleet-control.ts";
import type { InstallRelease, ReleaseFlags } from "./install-release.ts";
import {
  chooseAddress,
  enterFleet,
  type FleetEntry,
  finishInstallation,
  needsReboot,
  readFindings,
  runInstaller,
  sendRelease,
} from "./install-steps.ts";
import type { LaptopActions } from "./laptop-actions.ts";
import {
  chooseFleet,
  type FleetIdentity,
  type FoundBoard,
  type InstallPlan,
  type KnownFleet,
  planBoards,
} from "./plan.ts";
import { type BoardResults, printResults } from "./print-results.ts";
import { proposeVoters, type VoterFlags } from "./propose-voters.ts";
import { connectToFleet, type Fleet } from "./reach-fleet.ts";
import { replaceBoard, requireReplaceable } from "./replace-board.ts";

export interface BoardArgument {
  readonly destination: string;
  readonly name: string | undefined;
}

export interface AddFlags extends AdministratorFiles, ReleaseFlags, VoterFlags {
  readonly fleet?: string;
  readonly engine?: EngineName;
  readonly reboot: boolean;
  /** The board whose place the only new board takes. */
  readonly replaces?: string;
  readonly sudoPasswordFile?: string;
}

interface Board extends FoundBoard {
  readonly link: BoardLink;
}

interface NewBoard extends Board {
  readonly plan: InstallPlan;
}

const boardsAtOnce = 8;
const secondFleetWarning =
  "this fleet is new, and not every board could be examined: if one of those has a fleet already, run `sudo bramble leave --keep-data --yes` on the new boards, delete the new kubeconfig, and add them again";

/** Installs and adds the boards, and prints a report. Then throws `ExitCode` if anything failed. */
export async function addBoards(
  given: readonly BoardArgument[],
  flags: AddFlags,
  actions: CliActions & LaptopActions,
  io: CliContext,
  signal: AbortSignal,
): Promise<void> {
  const known = await actions.findKnownFleets(flags);
  requireOneFleet(flags, known);
  const givenPassword =
    flags.sudoPasswordFile === undefined ? undefined : await actions.readPassword(flags.sudoPasswordFile);
  await using release = await actions.openInstallRelease(flags, signal);
  const context = { actions, io, signal, givenPassword, lines: new BoardLines(io) };
  const boards = given.map(({ destination, name = flags.replaces }) => ({
    destination,
    name,
    link: new BoardLink(destination, context),
  }));
  const addition = new Addition({ flags, actions, context, known, release });
  try {
    await addition.run(boards);
  } catch (error) {
    signal.throwIfAborted();
    addition.results.fleetFailure = messageOf(error);
  } finally {
    context.lines.clear();
    await Promise.all(boards.map(({ link }) => link.close()));
  }
  printResults(
    given.map(({ destination }) => destination),
    addition.results,
    io,
  );
}

/** Refuses a `--fleet` that contradicts `--kubeconfig`, because a mistyped name would found a second fleet. */
function requireOneFleet({ fleet, kubeconfig }: AddFlags, [given]: readonly KnownFleet[]): void {
  if (kubeconfig === undefined || fleet === undefined || given === undefined || given.fleet === fleet) return;
  throw new UsageError(
    `${kubeconfig} is for the fleet ${given.fleet}, not ${fleet}: remove --fleet, or give --kubeconfig the name of a new file`,
  );
}

interface Setting {
  readonly flags: AddFlags;
  readonly actions: CliActions & LaptopActions;
  readonly context: LinkContext;
  readonly known: readonly KnownFleet[];
  readonly release: InstallRelease;
}

class Addition {
  readonly results: BoardResults = { ready: new Map(), failures: new Map() };
  readonly #setting: Setting;
  readonly #lines: BoardLines;
  /** Whether the user allows reboots. The question is asked once for all boards. */
  #mayReboot: Promise<boolean> | undefined;

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#lines = setting.context.lines;
  }

  async run(given: readonly Omit<Board, "facts">[]): Promise<void> {
    const { flags, known, context } = this.#setting;
    const boards = await this.#forEachBoard(given, async (board) => {
      this.#lines.show(board.destination, "connecting");
      return { ...board, facts: await board.link.readFacts() };
    });
    if (boards.length === 0) return;
    const identity = chooseFleet(boards, known, flags.fleet);
    const members = boards.filter(
      ({ facts }) => identity !== undefined && facts.membership?.caSha256 === identity.caSha256,
    );
    const { replaces } = flags;
    const other = members.map(({ facts }) => facts.membership?.node).find((node) => node !== replaces);
    if (replaces !== undefined && other !== undefined)
      throw new UsageError(
        `this board is ${other} of the fleet already, so it cannot replace ${replaces}: give a new one`,
      );
    // Finish boards that have already joined: an interrupted run may not have started their service.
    const running = await this.#forEachBoard(members, (board) =>
      this.#finishBoard(board, board.facts.membership?.node ?? ""),
    );
    const existing = identity && (await this.#connectToFleet(identity, running));
    if (replaces !== undefined && members.length === 0) await requireReplaceable(existing?.control, replaces);
    const takenNames = existing?.takenNames.filter((name) => name !== replaces) ?? [];
    const plans = planBoards(boards, { fleet: identity, takenNames, engine: flags.engine });
    for (const [board, plan] of plans) if (plan.kind === "refused") this.#recordFailure(board, plan.reason);
    const planned = [...plans].flatMap(([board, plan]) => (plan.kind === "install" ? [{ ...board, plan }] : []));
    const installed = await this.#forEachBoard(planned, (board) => this.#install(board));
    const fleet = existing ?? (await this.#createFleet(installed.shift()));
    if (fleet === undefined) return;
    if (existing === undefined && boards.length < given.length) this.results.warning = secondFleetWarning;
    try {
      await this.#forEachBoard(installed, (board) => this.#join(board, fleet));
      this.#lines.clear();
      // A replacement keeps the number of voters.
      if (replaces === undefined || flags.voters !== undefined)
        this.results.voters = await proposeVoters(fleet.control, flags, context.io);
    } finally {
      // Save the kubeconfig last, so that it lists the new voters too.
      this.results.fleet = { name: fleet.name, kubeconfig: await fleet.keepKubeconfig() };
    }
  }

  /** Runs `step` for several boards at once. Returns its results for those that did not fail, in their order. */
  async #forEachBoard<Given extends BoardArgument, Result>(
    boards: readonly Given[],
    step: (board: Given) => Promise<Result>,
  ): Promise<Result[]> {
    const results = new Map<Given, Result>();
    await inParallel(boards, boardsAtOnce, async (board) => {
      try {
        results.set(board, await step(board));
      } catch (error) {
        this.#setting.context.signal.throwIfAborted();
        this.#recordFailure(board, messageOf(error));
      }
    });
    return boards.flatMap((board) => results.get(board) ?? []);
  }

  #recordFailure({ destination }: BoardArgument, reason: string): void {
    this.results.failures.set(destination, reason);
    this.#lines.finish(destination, "failed");
  }

  async #connectToFleet({ fleet: name, caSha256 }: FleetIdentity, members: readonly Board[]): Promise<Fleet> {
    const { flags, actions, known, context } = this.#setting;
    const voter = members.find(({ facts }) => facts.membership?.isVoter)?.link;
    const routes = { name, voter, known: known.find((each) => each.caSha256 === caSha256) };
    // The kubeconfig is saved last, so a founding that was interrupted has left none, and has given no advice on the key.
    if (voter !== undefined && routes.known === undefined)
      this.results.ownerKeyPath = await this.#findTrustedKey(voter);
    return connectToFleet(routes, flags, actions, context.io);
  }

  /** Returns the path of the user's key if the voter's fleet trusts it. It serves only advice, so errors are ignored. */
  async #findTrustedKey(voter: BoardLink): Promise<string | undefined> {
    const key = await this.#setting.actions.findOwnerKey().catch(() => undefined);
    if (key === undefined) return undefined;
    const trusted = await readTrustedKeys(voter).catch((): readonly string[] => []);
    return trusted.includes(key.text) ? key.secretPath : undefined;
  }

  /** Installs the release and reboots if needed. This comes before joining, so that the reboot disturbs no pod. */
  async #install(board: NewBoard): Promise<NewBoard> {
    const { link, destination, facts, plan } = board;
    const { release, flags } = this.#setting;
    this.#lines.show(destination, `checking the release for ${plan.architecture}`);
    const files = await release.filesFor({ ...plan, hasDpkg: facts.hasDpkg }, (what, bytes, totalBytes) =>
      this.#lines.update(destination, `${what}, ${byteText(bytes)} of ${byteText(totalBytes)}`),
    );
    await sendRelease(link, files, this.#lines);
    const settings = { engine: plan.engine, isEngineDefault: flags.engine === undefined, aptUrl: release.aptUrl };
    await runInstaller(link, settings, this.#lines);
    if (needsReboot(await readFindings(link)) && (await this.#askToReboot(destination))) {
      this.#lines.show(destination, "rebooting, to turn memory limits on");
      await link.reboot();
    }
    this.#lines.show(destination, "installed");
    return board;
  }

  async #askToReboot(destination: string): Promise<boolean> {
    const { flags, context } = this.#setting;
    if (!flags.reboot || flags.yes) return flags.reboot;
    const question = `${destination} needs a reboot to turn memory limits on. Reboot it now, and every other new board that needs it?`;
    this.#mayReboot ??= this.#lines.withTerminal(async () => (await context.io.ask?.(question)) ?? false);
    return this.#mayReboot;
  }

  /** Creates a new fleet on this board. After a failure no other board tries, because that could create two fleets. */
  async #createFleet(founder: NewBoard | undefined): Promise<Fleet | undefined> {
    if (founder === undefined) return undefined;
    const { flags, actions, context } = this.#setting;
    const { fleet: name = "bramble" } = flags;
    // Whoever brings a release has a key of their own for it.
    const ownerKey = flags.release === undefined ? await actions.ensureOwnerKey() : undefined;
    const founded = await this.#forEachBoard([founder], (board) =>
      this.#enterFleet(board, "founding the fleet", { args: ["init", "--fleet", name], ownerKey: ownerKey?.text }),
    );
    if (founded.length === 0)
      throw new UsageError(
        `${founder.destination} could not found the fleet: fix the problem, or leave that board out, and run this command again`,
      );
    const running = await this.#forEachBoard(founded, (board) => this.#finishBoard(board, board.plan.node));
    if (running.length === 0)
      throw new UsageError(
        `${founder.destination} has founded the fleet, but could not finish: fix the problem, and run this command again; without that board it would found a second fleet`,
      );
    this.results.ownerKeyPath = ownerKey?.secretPath;
    return connectToFleet({ name, voter: founder.link, known: undefined }, flags, actions, context.io);
  }

  async #join(board: NewBoard, { control }: Fleet): Promise<void> {
    const { server } = await readVoters(control);
    const { replaces } = this.#setting.flags;
    if (replaces !== undefined) {
      const args = ["join", server, ...(await this.#listOwnArguments(board))];
      this.#lines.show(board.destination, `replacing ${replaces}`);
      this.results.inheritance = await replaceBoard(board.link, control, replaces, args);
      await this.#finishBoard(board, replaces);
      return;
    }
    await withToken(control, async (token) => {
      await this.#enterFleet(board, "joining the fleet", { args: ["join", server], token });
      await this.#finishBoard(board, board.plan.node);
    });
  }

  async #enterFleet(board: NewBoard, doing: string, entry: FleetEntry): Promise<NewBoard> {
    const args = [...entry.args, ...(await this.#listOwnArguments(board))];
    this.#lines.show(board.destination, doing);
    await enterFleet(board.link, { ...entry, args });
    return board;
  }

  async #listOwnArguments({ link, plan, facts }: NewBoard): Promise<readonly string[]> {
    const address = await chooseAddress(link, facts);
    return ["--name", plan.node, ...(address === undefined ? [] : ["--address", address])];
  }

  async #finishBoard(board: Board, node: string): Promise<Board> {
    const { link, destination, facts } = board;
    this.#lines.show(destination, "waiting until it is Ready");
    await finishInstallation(link);
    const isNew = facts.membership === undefined;
    this.results.ready.set(destination, { node, isNew, findings: await readFindings(link) });
    this.#lines.finish(destination, "Ready");
    return board;
  }
}
