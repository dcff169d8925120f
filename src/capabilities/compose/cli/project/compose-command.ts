/** Registers `bramble compose`, whose subcommands have the names and options of Docker Compose's. */

import { type Command, InvalidArgumentError, Option } from "commander";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { refuseCommand } from "#cli/mistyped-commands.ts";
import { givesVerdict } from "#cli/objects/exit-code.ts";
import { addLogFilterOptions } from "#cli/objects/log-filter-options.ts";
import { dryRunOption, sessionOpener } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { parseWholeNumber } from "#cli/objects/object-values.ts";
import { nameParser, pastTimeParser } from "#cli/option-values.ts";
import { formatOption } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import type { ComposeActions } from "../compose-options.ts";
import type { ProjectChoice } from "./find-project.ts";

/** Turns a function into a subcommand's action. The function gets the options from before and after the subcommand. */
type Act = <Flags>(
  run: (session: ObjectSession, flags: ProjectChoice & Flags, actions: CliActions & ComposeActions) => Promise<void>,
) => (...given: unknown[]) => Promise<void>;

export function addComposeCommand(program: Command, actions: CliActions & ComposeActions, io: CliContext): void {
  const compose = addChoiceOptions(program.command("compose").description("work with a Compose project as a whole"));
  compose.on("command:*", ([word = ""]: string[]) => refuseCommand(compose, word));
  const act: Act =
    (run) =>
    async (...given) => {
      const command = given.at(-1) as Command;
      const flags = { ...compose.opts(), ...command.opts(), names: command.args } as Parameters<typeof run>[1];
      await run(await sessionOpener(actions, io)(flags), flags, actions);
    };
  addUpCommand(compose, act);
  addListingCommands(compose, act);
  addLogsCommand(compose, act);
  addChangingCommands(compose, act);
}

function addUpCommand(compose: Command, act: Act): void {
  addWaitOptions(addServicesCommand(compose, "up", "apply the Compose file, and start its stopped services"))
    .option("-d, --detach", "always on; accepted as in Docker Compose")
    .option("--remove-orphans", "always on; accepted as in Docker Compose")
    .option("-m, --message <text>", "describes the revision; by default the git commit of the project's folder")
    .option("--build", "build images; this is the default")
    .option("--no-build", "build no images, and use the loaded ones")
    .option("--no-deps", "leave out the services that the named ones depend on")
    .option("--force-recreate", "also give new containers to the services that have not changed")
    .option("--force-conflicts", "take over fields that other managers have set", false)
    .option("--board <board>", "the board that has the file's absolute paths and devices", nameParser("--board"))
    .addOption(dryRunOption())
    .action(act(async (...given) => (await import("./apply-project.ts")).applyProject(...given)));
}

function addListingCommands(compose: Command, act: Act): void {
  const dockerFormatOption = () =>
    new Option("--format <format>", "the form of the output, as in Docker Compose").choices(["table", "json"]);
  addConnectionOptions(compose.command("ls").description("list the projects"))
    .option("-n, --namespace <namespace>", "only the projects of this namespace")
    .option("-a, --all", "also stopped projects, and those of which only data is left")
    .option("-q, --quiet", "only the names")
    .option("--filter <name=text>", "only projects whose names contain the text", filterParser("name"))
    .addOption(dockerFormatOption())
    .addOption(formatOption().conflicts(["format", "quiet", "services"]))
    .action(act(async (session, flags) => (await import("./list-services.ts")).printProjects(session, flags)));
  addServicesCommand(compose, "ps", "list the containers of a project")
    .option("-a, --all", "also the services that are stopped or have ended")
    .option("-q, --quiet", "only the names of the pods")
    .option("--services", "only the names of the services")
    .addOption(new Option("--status <state>", "only in this state").choices(states))
    .option("--filter <status=state>", "the same as --status", filterParser("status"))
    .addOption(dockerFormatOption())
    .addOption(formatOption().conflicts(["format", "quiet", "services"]))
    .action(act(async (...given) => (await import("./list-services.ts")).printContainers(...given)));
}

const states = ["running", "restarting", "created", "exited", "removing"];

function addLogsCommand(compose: Command, act: Act): void {
  const parseTail = (text: string) => (text === "all" ? "all" : parseWholeNumber(text));
  const logs = addServicesCommand(compose, "logs", "show the logs of a project's services", "--file", "--namespace")
    .option("-f, --follow", "keep showing new lines, also of new containers")
    .option("--tail <lines>", "show only this many of each container's last lines, or all", parseTail)
    .option("-n <lines>", "the same as --tail; with a name, the same as --namespace")
    .option(
      "--since <time>",
      "show only lines newer than this, as in 10m or 2026-05-01T08:00:00Z",
      pastTimeParser("--since"),
    )
    .option("-t, --timestamps", "show the time of each line")
    .option("--no-log-prefix", "do not begin each line with the board and the service")
    .option("--no-color", "always on; accepted as in Docker Compose");
  addLogFilterOptions(logs);
  // In Docker Compose, -n is the number of lines. In Bramble's other commands, it is the namespace.
  logs.on("option:n", (text: string) =>
    /^(\d+|all)$/.test(text) ? logs.setOptionValue("tail", parseTail(text)) : logs.setOptionValue("namespace", text),
  );
  logs.action(
    act(async (session, flags, actions) => {
      // Here --board chooses logs. For the other subcommands it names the board that has the file's paths.
      const { board: _, ...rest } = flags;
      return (await import("./service-logs.ts")).printServiceLogs(session, rest, actions, logs.opts());
    }),
  );
}

function addChangingCommands(compose: Command, act: Act): void {
  const addEndingCommand = (name: string, description: string) =>
    addServicesCommand(compose, name, description)
      .option("-t, --timeout <seconds>", "shorten the time that containers have to stop", parseWholeNumber)
      .option("--force", "go on although a pod has data outside any claim, which is then lost");
  addEndingCommand("restart", "restart services")
    .option("--no-deps", "leave out the services whose depends_on has `restart: true`")
    .action(act(async (...given) => (await import("./steer-services.ts")).restartServices(...given)));
  addEndingCommand("stop", "stop services until they are started or applied again").action(
    act(async (...given) => (await import("./steer-services.ts")).stopServices(...given)),
  );
  addWaitOptions(addServicesCommand(compose, "start", "start stopped services")).action(
    act(async (...given) => (await import("./steer-services.ts")).startServices(...given)),
  );
  addEndingCommand("down", "remove a project's services, and keep their data")
    .option("-v, --volumes", "also delete the claims of its volumes, except external ones")
    .option("--remove-orphans", "always on; accepted as in Docker Compose")
    .addOption(dryRunOption())
    .action(act(async (...given) => (await import("./remove-project.ts")).removeProject(...given)));
}

function addServicesCommand(compose: Command, name: string, description: string, ...flags: string[]): Command {
  const command = compose.command(name).description(description).argument("[services...]", "by default all");
  return addConnectionOptions(addChoiceOptions(command, ...flags));
}

/** Adds the options that choose the project. They may stand before or after the subcommand. */
function addChoiceOptions(command: Command, file = "-f, --file", namespace = "-n, --namespace"): Command {
  const repeated = (text: string, earlier: readonly string[] = []) => [...earlier, text];
  return command
    .option(
      `${file} <file>`,
      "a Compose file or its folder; may be repeated; by default this folder or one above",
      repeated,
    )
    .option("--project-directory <folder>", "look for the Compose file in this folder")
    .option("-p, --project-name <name>", "the project's name; by default the file's, or its folder's")
    .option(`${namespace} <namespace>`, "the project's namespace, if it was applied with one")
    .option("--profile <name>", "also the services of this profile; may be repeated", repeated)
    .option("--env-file <file>", "read variables from this file instead of .env; may be repeated", repeated);
}

function addWaitOptions(command: Command): Command {
  return command
    .addOption(new Option("--wait", "wait until the services run and are healthy").implies({ [givesVerdict]: true }))
    .addOption(
      new Option("--wait-timeout <seconds>", "give up waiting after this long")
        .argParser(parseWholeNumber)
        .implies({ wait: true, [givesVerdict]: true }),
    );
}

function filterParser(key: string): (text: string) => string {
  return (text) => {
    if (!text.startsWith(`${key}=`)) throw new InvalidArgumentError(`write ${key}= and a value`);
    return text.slice(key.length + 1);
  };
}

/** Parses a date, or a duration in milliseconds. */
