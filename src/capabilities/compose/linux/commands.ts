import type { CommandSet } from "#cli/command-set.ts";
import { findCommand } from "#cli/program-commands.ts";
import { composeFormat } from "../cli/compose-format.ts";
import type { ComposeActions } from "../cli/compose-options.ts";
import { addConvertCommand } from "../cli/convert-command.ts";
import { addComposeCommand } from "../cli/project/compose-command.ts";

export function composeCommands(
  ofOthers: Pick<ComposeActions, "loadBuiltImage" | "offerLogins" | "warnOfSource">,
): CommandSet<ComposeActions> {
  return {
    actions: {
      buildImage: async (...given) => (await import("./build-image.ts")).buildImage(...given),
      describeCommit: async (folder) => (await import("./describe-commit.ts")).describeCommit(folder),
      ...ofOthers,
      readAgeKeys: async () => (await import("#platform/host/age-keys.ts")).readAgeKeys(),
    },
    extend: (actions, io) => ({
      inputFormat: composeFormat(actions),
      commands: {
        afterAnnotate(program) {
          findCommand(program, ["apply"])
            .option("--no-build", "Compose: build no images, and use the loaded ones")
            .option("-m, --message <text>", "Compose: describes the revision; by default the git commit of the folder");
          addConvertCommand(program, actions, io);
          addComposeCommand(program, actions, io);
        },
      },
    }),
  };
}
