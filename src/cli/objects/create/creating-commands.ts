/** Registers `bramble create` and `bramble expose`, which have the options of kubectl's commands. */

import { type Command, InvalidArgumentError, Option } from "commander";
import type { CliContext } from "../../cli-actions.ts";
import { refuseCommand } from "../../mistyped-commands.ts";
import { portParser } from "../../option-values.ts";
import type { KindCommands } from "../kind-commands.ts";
import { type Flags, namespacedCommand, type Open, outputOption } from "../object-options.ts";
import { collectValues, parseWholeNumber } from "../object-values.ts";
import type { AddKind, CreateFlags } from "./create-object.ts";
import type { RegistryFlags, TlsFlags } from "./data-objects.ts";
import type { ExposeFlags } from "./expose-command.ts";
import type { DeploymentFlags, IngressFlags } from "./other-objects.ts";

const loadData = () => import("./data-objects.ts");
const loadOthers = () => import("./other-objects.ts");

export function addCreatingCommands(
  program: Command,
  open: Open,
  io: CliContext,
  kinds: readonly KindCommands[],
): void {
  const create = program.command("create").description("create an object without a manifest");
  create.on("command:*", ([word = ""]: string[]) => refuseCommand(create, word));
  const addKind: AddKind = (parent, word, description, build) =>
    addCreateOptions(parent.command(word).description(description))
      .argument("<name>")
      .action(async (name: string, ...given: unknown[]) => {
        const command = given.at(-1) as Command;
        const flags = command.opts<Flags & CreateFlags & Parameters<typeof build>[0]>();
        const draft = await build(flags, name, command.args.slice(1));
        await (await import("./create-object.ts")).createObject(open, io, draft, name, flags, "created");
      });
  addDataCommands(create, addKind, io);
  addApplicationCommands(create, addKind);
  for (const { job } of kinds) job?.addCreateCommand(create, addKind, open);
  addAccountCommands(create, addKind);
  namespacedCommand(create.command("job").description("run a CronJob now"))
    .argument("<name>", "name of the new Job")
    .requiredOption("--from <cronjob>", "the CronJob to run, as in cronjob/backup or app/backup")
    .action(async (name: string, flags: Flags & { readonly from: string }) =>
      (await import("../job-commands.ts")).createJob(await open(flags), name, flags),
    );
  addCreateOptions(program.command("expose").description("create a Service for a workload's pods"))
    .argument("<object...>", "as in app/notes or deployment/web")
    .option("--port <port>", "the Service's port; by default the containers' ports", portParser("--port"))
    .option("--target-port <port>", "the number or name of the pods' port; by default the same")
    .addOption(new Option("--protocol <protocol>", "with --port: its protocol").choices(["TCP", "UDP"]))
    .addOption(new Option("--type <type>", "the Service's type").choices(["ClusterIP", "NodePort", "LoadBalancer"]))
    .option("--name <name>", "the Service's name; by default the workload's")
    .action(async (words: string[], flags: Flags & ExposeFlags) =>
      (await import("./expose-command.ts")).exposeWorkload(await open(flags), words, flags),
    );
}

function addDataCommands(create: Command, addKind: AddKind, io: CliContext): void {
  const warn = (warning: string) => io.err(`Warning: ${warning}\n`);
  const addDataOptions = (command: Command) =>
    command
      .option("--from-literal <key=value>", "one key and its value; may be repeated", collectValues)
      .option("--from-file <path>", "a file, KEY=FILE, or a folder of files; may be repeated", collectValues)
      .option("--from-env-file <file>", "a file with a KEY=VALUE on each line; may be repeated", collectValues);
  addDataOptions(
    addKind(create, "configmap", "create a ConfigMap from values and files", async (flags: object) =>
      (await loadData()).buildConfigMap(flags, warn),
    ).alias("cm"),
  );
  const secret = create.command("secret").description("create a Secret");
  addDataOptions(
    addKind(secret, "generic", "create a Secret from values and files", async (flags: object) =>
      (await loadData()).buildSecret(flags, warn),
    ),
  ).option("--type <type>", "the Secret's type; by default Opaque");
  addKind(secret, "tls", "create a Secret from a certificate and its key", async (flags: TlsFlags) =>
    (await loadData()).buildTlsSecret(flags),
  )
    .requiredOption("--cert <file>", "the certificate, in PEM")
    .requiredOption("--key <file>", "its private key, in PEM");
  addKind(secret, "docker-registry", "create a Secret with the password of a registry", async (flags: RegistryFlags) =>
    (await loadData()).buildRegistrySecret(flags),
  )
    .option("--docker-server <host>", "the registry", "https://index.docker.io/v1/")
    .requiredOption("--docker-username <name>", "the user's name")
    .requiredOption("--docker-password <text>", "the password or token")
    .option("--docker-email <address>", "the user's e-mail address");
}

function addApplicationCommands(create: Command, addKind: AddKind): void {
  addKind(create, "deployment", "run an image", async (flags: DeploymentFlags, name, command) =>
    (await loadOthers()).buildDeployment(flags, name, command),
  )
    .alias("deploy")
    .argument("[command...]", "the container's command, after --")
    .requiredOption("--image <image>", "the container's image; may be repeated", collectValues)
    .option("--port <port>", "the port on which the container listens", portParser("--port"))
    .option("-r, --replicas <n>", "number of pods", parseWholeNumber, 1);
  addKind(create, "ingress", "serve a Service as a web site", async (flags: IngressFlags) =>
    (await loadOthers()).buildIngress(flags),
  )
    .requiredOption(
      "--rule <rule>",
      "HOST/PATH=SERVICE:PORT[,tls[=SECRET]]; a path that ends in * is a prefix; may be repeated",
      collectValues,
    )
    .option("--class <name>", "the IngressClass; by default the fleet's");
  addKind(create, "namespace", "create a namespace", async () => ({ apiVersion: "v1", kind: "Namespace" })).alias("ns");
}

function addAccountCommands(create: Command, addKind: AddKind): void {
  addKind(create, "serviceaccount", "create an account for a program", async () => ({
    apiVersion: "v1",
    kind: "ServiceAccount",
  })).alias("sa");
  for (const [kind, place] of [
    ["RoleBinding", "one namespace"],
    ["ClusterRoleBinding", "the whole fleet"],
  ] as const) {
    const command = addKind(create, kind.toLowerCase(), `give a role in ${place}`, async (flags: object) =>
      (await loadOthers()).buildBinding(kind, flags),
    )
      .option("--clusterrole <name>", "the ClusterRole to give")
      .option("--user <name>", "a user who gets it; may be repeated", collectValues)
      .option("--group <name>", "a group that gets it; may be repeated", collectValues)
      .option("--serviceaccount <namespace:name>", "a ServiceAccount that gets it; may be repeated", collectValues);
    if (kind === "RoleBinding")
      command.addOption(new Option("--role <name>", "the Role to give").conflicts("clusterrole"));
  }
}

function addCreateOptions(command: Command): Command {
  return namespacedCommand(command)
    .addOption(
      new Option("--dry-run [where]", "create nothing; with client, do not ask the fleet either")
        .default(false)
        .argParser(parseDryRun),
    )
    .addOption(outputOption());
}

function parseDryRun(text: string): CreateFlags["dryRun"] {
  if (text === "client") return text;
  if (text === "server" || text === "none") return text === "server";
  throw new InvalidArgumentError("write --dry-run=client or --dry-run=server");
}
