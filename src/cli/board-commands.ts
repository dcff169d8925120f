/** Registers the commands for this board, from founding or joining a fleet to removing the program. */

import { Argument, type Command, Option } from "commander";
import { defaultServiceCidr } from "#api/services/service-range.ts";
import { type EngineName, engineNames, engines } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";
import { parseJoinToken } from "#lib/join-token.ts";
import { listFacts } from "./answer.ts";
import {
  type CliActions,
  type CliContext,
  defaultPodCidr,
  type FirstBootOptions,
  type InitOptions,
  type NewBoard,
} from "./cli-actions.ts";
import type { CliExtension } from "./command-set.ts";
import { joinPatiently } from "./join-patiently.ts";
import {
  durationParser,
  nameParser,
  parseLabelOption,
  parseMqttUrl,
  parsePodCidr,
  parseServer,
  parseServiceCidr,
  requireNoOverlap,
} from "./option-values.ts";
import { formatOption } from "./output.ts";
import { addResetAndLeaveCommands, addUninstallCommand } from "./reset-commands.ts";
import { addRunCommand } from "./run-command.ts";
import {
  addBoardOptions,
  addConnectionOptions,
  type BoardFlags,
  dataDirOption,
  startCommandLine,
  toBoardOptions,
} from "./shared-options.ts";
import {
  type StatusFlags,
  showApplicationStatus,
  showFleetStatus,
  showStatus,
  wantsFleetStatus,
} from "./status-command.ts";
import { warnOfVoterCount } from "./voter-commands.ts";

interface InitFlags extends BoardFlags {
  readonly fleet: string;
  readonly podCidr: string;
  readonly serviceCidr: string;
  readonly mqttUrl?: string;
  readonly mqttCa?: string;
}

interface JoinFlags extends BoardFlags {
  readonly token: ReturnType<typeof parseJoinToken>;
  readonly voter: boolean;
  readonly voterOnly: boolean;
  readonly ifNew: boolean;
  readonly wait: boolean;
  readonly label?: Readonly<Record<string, string>>;
}

/** Registers the commands for this board, in the order in which `bramble help` lists them. */
export function addBoardCommands(
  program: Command,
  actions: CliActions,
  io: CliContext,
  extensions: readonly CliExtension[],
): void {
  addInitCommand(program, actions, io);
  addJoinCommand(program, actions, io);

  program
    .command("first-boot")
    .description("set up this board from bramble.yaml on its boot partition, and join or found its fleet")
    .addOption(dataDirOption())
    .option("--boot-dir <dir>", "where the boot partition is mounted", "/boot/firmware")
    .option("--keep-system", "leave the system's host name, network and logins as they are", false)
    .action((options: FirstBootOptions) => actions.firstBoot(options, (line) => io.out(`${line}\n`)));

  addRunCommand(program, actions, io);

  program
    .command("engine")
    .description("show or change this board's container engine")
    .addArgument(new Argument("[name]", "the engine to use from now on").choices(engineNames))
    .option("--yes", "confirm that the board's pods end, and start again with the other engine", false)
    .addOption(formatOption())
    .action(async (engine: EngineName | undefined, { yes }: { yes: boolean }) => {
      if (engine !== undefined) await actions.chooseEngine({ engine, isConfirmed: yes }, (line) => io.err(`${line}\n`));
      const chosen = { engine: await actions.chosenEngine() };
      await io.show({
        text: `This board uses ${engines[chosen.engine].title}.\n`,
        items: listFacts([chosen], "engine"),
      });
    });

  program
    .command("end-pods")
    .description("end this board's pods in their order before its container engine stops; they start again with it")
    .action(async () => {
      const isRunning = await actions.endPods();
      io.out(
        isRunning ? "The container engine can stop now.\n" : "bramble does not run here, so no pods were ended.\n",
      );
    });

  const deletionSteps = extensions.flatMap(({ beforeDataDeletion }) => beforeDataDeletion ?? []);
  addResetAndLeaveCommands(program, actions, io, deletionSteps);

  addConnectionOptions(
    program.command("status").description("show whether this board is Ready, and the state of the applications"),
  )
    .argument("[application]", "show only this application and its problems")
    .option("-n, --namespace <namespace>", "with a kubeconfig: show only this namespace")
    .option("--wait <duration>", "wait until the board is Ready, at most this long", durationParser("--wait"))
    .addOption(formatOption("problems", "versions", "faults", "data", "writes"))
    .action(async (name: string | undefined, flags: StatusFlags, command: Command) => {
      if (name !== undefined) return showApplicationStatus(actions, name, flags, io);
      const isNamed = command.getOptionValueSource("kubeconfig") === "cli" || flags.context !== undefined;
      const show = (await wantsFleetStatus(actions, flags, isNamed)) ? showFleetStatus : showStatus;
      await show(actions, flags, io, extensions);
    });

  addUninstallCommand(program, actions, io, deletionSteps);
}

function addInitCommand(program: Command, actions: CliActions, io: CliContext): void {
  addBoardOptions(program.command("init").description("create a fleet, with this board as its first voter"))
    .option("--fleet <name>", "the fleet's name", nameParser("--fleet"), "bramble")
    .option(
      "--pod-cidr <range>",
      "addresses of pods; a /16 is enough for 1,024 boards, a /12 for 16,384",
      parsePodCidr,
      defaultPodCidr,
    )
    .option("--service-cidr <range>", "addresses of Services", parseServiceCidr, defaultServiceCidr)
    .option("--mqtt-url <url>", "an external broker for the whole fleet, instead of one in each voter", parseMqttUrl)
    .option("--mqtt-ca <file>", "the CA of that broker's certificate, when it is not the fleet's own")
    .action(async (flags: InitFlags) => {
      const { fleet, podCidr, serviceCidr } = flags;
      requireNoOverlap(podCidr, serviceCidr);
      const board = await actions.init({
        ...toBoardOptions(flags),
        fleet,
        podCidr,
        serviceCidr,
        ...toBrokerOptions(flags),
      });
      for (const reason of board.overlaps ?? []) io.err(`warning: ${reason}, before other boards join\n`);
      io.out(
        `Created the fleet ${board.fleet}; ${board.node} at ${board.address} is its first voter.\n${describeKeptData(board)}`,
      );
      io.out(
        `Start it with:\n\n    ${startCommandLine(flags.dataDir, io)}\n\nthen invite other boards with: bramble token create\n`,
      );
    });
}

function toBrokerOptions({ mqttUrl, mqttCa }: InitFlags): Pick<InitOptions, "mqtt"> {
  if (mqttUrl !== undefined) return { mqtt: { url: mqttUrl, ...(mqttCa !== undefined && { caFile: mqttCa }) } };
  if (mqttCa === undefined) return {};
  throw new UsageError("--mqtt-ca needs --mqtt-url: it is the CA of that broker");
}

function addJoinCommand(program: Command, actions: CliActions, io: CliContext): void {
  addBoardOptions(program.command("join").description("add this board to a fleet"))
    .argument("<server>", "address of any voter, with its API port when it is not 6443", parseServer)
    .addOption(
      new Option("--token <token>", "a token from `bramble token create`")
        .env("BRAMBLE_TOKEN")
        .argParser(parseJoinToken)
        .makeOptionMandatory(),
    )
    .option("--voter", "make this board a voter; a fleet has 1, 3 or 5 voters", false)
    .addOption(
      new Option("--voter-only", "only vote: without pods, an engine or root, as on a NAS")
        .default(false)
        .conflicts("label"),
    )
    .option("--if-new", "do nothing if the data directory has a fleet already", false)
    .option("--label <key=value>", "a label for the new board; may be repeated", parseLabelOption)
    .option("--no-wait", "with a token for approval: ask once, and end even if the board is not approved yet")
    .action(async (server: string, flags: JoinFlags) => {
      const { dataDir, token, voterOnly, label: labels } = flags;
      if (flags.ifNew && (await actions.hasFleet(dataDir))) return io.out(`${dataDir} has a fleet already.\n`);
      const options = {
        ...toBoardOptions(flags),
        server,
        token,
        voter: flags.voter || voterOnly,
        ...(voterOnly && { voterOnly }),
        ...(labels !== undefined && { labels }),
      };
      const board = await joinPatiently(() => actions.join(options), flags.wait, io);
      if (board === undefined) return;
      if (board.voterCount !== undefined) warnOfVoterCount(board.voterCount, io);
      if (board.unsavedProxy !== undefined) {
        io.err(
          `warning: the board needs the proxy ${board.unsavedProxy}, and its service does not see this command's https_proxy: set httpProxy in /etc/bramble/config.yaml\n`,
        );
      }
      io.out(
        `${describeJoin(board)}\n${describeKeptData(board)}Start it with:\n\n    ${startCommandLine(dataDir, io)}\n`,
      );
    });
}

function describeJoin({ fleet, node, address, voter }: NewBoard): string {
  return `${node} at ${address} has joined the fleet ${fleet}${voter ? " as a voter" : ""}.`;
}

function describeKeptData({ hasKeptData }: NewBoard): string {
  if (hasKeptData !== true) return "";
  return "Its data is still there. If the board had this name before, its claims use that data again; `bramble volume strays` lists the rest, for `bramble volume adopt`.\n";
}
