/** Registers `bramble volume files`. */
import type { Command } from "commander";
import type { CliContext } from "#cli/cli-actions.ts";
import { type Flags, namespacedCommand, type Open } from "#cli/objects/object-options.ts";
import { formatOption } from "#cli/output.ts";
import type { FilesSession } from "./run-files-commands.ts";
import type { VolumeActions } from "./volume-actions.ts";

type Commands = typeof import("./run-files-commands.ts");

export function addFilesCommands(volume: Command, open: Open, actions: VolumeActions, io: CliContext): void {
  const files = volume.command("files").description("list, get, put and remove a claim's files, without its pod");
  const add = (name: string, description: string) =>
    namespacedCommand(files.command(name).description(description)).argument(
      "<claim>",
      "a claim, or an application that has one",
    );
  const run = async (claim: string, flags: Flags, action: (code: Commands, on: FilesSession) => Promise<void>) => {
    const code = await import("./run-files-commands.ts");
    const session = await open(flags);
    await io.interruptible(async (signal) =>
      action(code, await code.openFilesSession(session, claim, flags, actions, signal)),
    );
  };

  add("list", "show a folder's entries")
    .alias("ls")
    .argument("[path]", "from the top of the claim", "/")
    .option("--after <name>", "go on after this name, in a folder with many entries")
    .addOption(formatOption())
    .action((claim: string, path: string, flags: Flags & { readonly after?: string }) =>
      run(claim, flags, (code, on) => code.listFiles(on, path, flags)),
    );
  add("get", "copy a file to this machine")
    .argument("<path>", "the file in the claim")
    .argument("[file]", "a new file, a folder, or - for standard output", ".")
    .action((claim: string, path: string, file: string, flags: Flags) =>
      run(claim, flags, (code, on) => code.getFile(on, path, file)),
    );
  add("put", "copy a file into the claim; one that it replaces goes to the trash")
    .argument("<file>", "a file on this machine, or - for standard input")
    .argument("[path]", "its path in the claim, or a folder with / at its end", "/")
    .option("--if-version <version>", "only if the file is still as `get` has found it; `none` for a new file")
    .action((claim: string, file: string, path: string, flags: Flags & { readonly ifVersion?: string }) =>
      run(claim, flags, (code, on) => code.putFile(on, file, path, flags.ifVersion)),
    );
  add("remove", "move a file or a folder to the trash")
    .alias("rm")
    .argument("<path>")
    .option("-r, --recursive", "also a folder that is not empty", false)
    .action((claim: string, path: string, flags: Flags & { readonly recursive: boolean }) =>
      run(claim, flags, (code, on) => code.removeFile(on, path, flags.recursive)),
    );
  add("trash", "show the files that were removed or replaced")
    .option("--empty", "remove them permanently", false)
    .option("--yes", "do not ask", false)
    .addOption(formatOption().conflicts("empty"))
    .action((claim: string, flags: Flags & { readonly empty: boolean; readonly yes: boolean }) =>
      run(claim, flags, (code, on) => (flags.empty ? code.emptyTrash(on, flags.yes) : code.listTrash(on))),
    );
  add("restore", "bring one file back from the trash; the present one goes there")
    .argument("<id>", "from `bramble volume files trash`, or a path for its latest entry")
    .action((claim: string, id: string, flags: Flags) => run(claim, flags, (code, on) => code.restoreFile(on, id)));
}
