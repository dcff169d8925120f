/** `bramble convert`: prints the manifests of a Compose project, without a fleet. */

import type { Command } from "commander";
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import { withoutSecretHashes } from "../contract/salt-content.ts";
import { addComposeOptions, type ComposeActions, type ComposeFlags } from "./compose-options.ts";
import { readInput } from "./read-input.ts";

export function addConvertCommand(program: Command, actions: CliActions & ComposeActions, io: CliContext): void {
  const command = program
    .command("convert")
    .description("print the manifests that apply creates from a Compose file")
    .argument("[files...]", "as with -f")
    .option(
      "-f, --filename <files...>",
      "a Compose file and its overrides, a folder, or - for standard input; by default this folder",
    )
    .option("-n, --namespace <namespace>", "an existing namespace; by default one with the project's name");
  addConnectionOptions(addComposeOptions(command)).action(
    async (words: string[], flags: ComposeFlags & { readonly filename?: string[] }) => {
      const named = [...(flags.filename ?? []), ...words];
      const { projects } = await readInput(named.length > 0 ? named : ["."], { onlyCompose: true }, actions);
      if (projects.length === 0)
        throw new UsageError(`there is no compose.yaml in ${named.join(", ") || "this folder"}: name the file with -f`);
      const { printNotes, readProject } = await import("./read-project.ts");
      const { sealProject } = await import("../contract/seal-project.ts");
      const texts: string[] = [];
      for (const project of projects) {
        const converted = (await readProject(project, flags, actions)).convert();
        printNotes(converted, io);
        const objects = withoutSecretHashes(converted.objects.map(({ object }) => object));
        texts.push(...sealProject(objects.map((object) => ({ object }))).map(({ object }) => yamlText(object)));
      }
      io.verbatim.out(texts.join("---\n"));
    },
  );
}
