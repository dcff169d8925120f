/** Registers `bramble card`: boards that set themselves up at their first start. */
import { type Command, Option } from "commander";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { approvalOption, chooseTokenLife, ttlOption } from "#cli/fleet-commands.ts";
import { kubeconfigLine } from "#cli/kubeconfig-line.ts";
import { durationParser, nameParser, parseLabelOption, parseServer } from "#cli/option-values.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { engineNames } from "#lib/engines.ts";
import { FleetUnreachableError } from "#lib/errors.ts";
import { parseJoinToken } from "#lib/join-token.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { retry } from "#lib/poll.ts";
import type { CardActions } from "./card-actions.ts";
import { addReleaseOptions } from "./install-release.ts";
import type { PrepareFlags } from "./prepare-card.ts";

const askAgainMs = 3_000;

export function addCardCommands(program: Command, actions: CliActions & CardActions, io: CliContext): void {
  const card = program.command("card").description("prepare SD cards whose boards install themselves");
  const prepare = card
    .command("prepare")
    .description("make a freshly written card install Bramble, and join or found a fleet")
    .argument("<boot-partition>", "the folder of the card's boot partition, such as /Volumes/bootfs");
  addConnectionOptions(addReleaseOptions(prepare))
    .addOption(
      new Option("--found <fleet>", "found a fleet of this name, which this laptop may then sign in to")
        .argParser(nameParser("--found"))
        .conflicts("join"),
    )
    .option("--join <address>", "the voter to join at; by default the one in the kubeconfig", parseServer)
    .addOption(
      new Option("--token <token>", "a token from `bramble token create`; by default a new one is made")
        .env("BRAMBLE_TOKEN")
        .argParser(parseJoinToken),
    )
    .addOption(ttlOption(lifetimes.joinToken.lifeMs))
    .addOption(approvalOption().conflicts(["found", "voter", "label", "token"]))
    .option("--voter", "make the board a voter; a fleet has 1, 3 or 5 voters", false)
    .option("--name <name>", "the board's name in the fleet; by default its host name", nameParser("--name"))
    .option("--label <key=value>", "a label for the board; may be repeated", parseLabelOption)
    .addOption(
      new Option("--engine <name>", "by default podman on boards of up to 1 GB, else docker").choices(engineNames),
    )
    .addOption(new Option("--arch <name>", "the board's architecture").choices(["arm64", "amd64"]).default("arm64"))
    .action(async (path: string, flags: PrepareFlags, command: Command) => {
      const { prepareCard } = await import("./prepare-card.ts");
      await prepareCard(path, { ...flags, ttl: chooseTokenLife(command) }, actions, io);
    });

  const waitValue = durationParser("--wait");
  card
    .command("sign-in")
    .description("get this laptop's kubeconfig from the board that has founded a fleet from its card")
    .argument("<board>", "the board's host name or address, such as kitchen.local", parseServer)
    .addOption(
      new Option("--wait <duration>", "how long to wait for the board")
        .argParser(waitValue)
        .default(waitValue("30m"), "30m"),
    )
    .action((server: string, { wait }: { wait: number }) => signIn(server, wait, actions, io));
}

async function signIn(
  server: string,
  timeoutMs: number,
  actions: CliActions & CardActions,
  io: CliContext,
): Promise<void> {
  let isWaiting = false;
  const isTemporary = (thrown: unknown) => {
    if (!(thrown instanceof FleetUnreachableError)) return false;
    if (!isWaiting) io.err(`waiting for ${server}: a first start takes several minutes\n`);
    isWaiting = true;
    return true;
  };
  const polling = { everyMs: askAgainMs, timeoutMs };
  const { fleet, kubeconfig, ownerKey } = await retry(io, polling, isTemporary, () => actions.completeSignIn(server));
  io.out(`This laptop is an administrator of the fleet ${fleet}. To use it:

    ${kubeconfigLine(kubeconfig)}
    bramble get boards
`);
  if (ownerKey === undefined) return;
  const { trustOwner } = await import("./trust-owner.ts");
  await trustOwner(kubeconfig, ownerKey, actions, io);
}
