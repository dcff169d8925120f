/** `bramble release`: creates a key, and signs releases with it. Neither command needs a fleet. */

import type { Command } from "commander";
import type { CliContext } from "#cli/cli-actions.ts";
import { durationParser } from "#cli/option-values.ts";
import { UsageError } from "#lib/errors.ts";
import type { UpgradeActions } from "./upgrade-actions.ts";

export function addReleaseCommands(program: Command, actions: UpgradeActions, io: CliContext): void {
  const release = program.command("release").description("sign releases, so that a fleet can upgrade to them");
  release
    .command("keygen")
    .description("make a key for signing releases")
    .argument("<name>", "writes NAME.key, which is secret, and NAME.pub")
    .action(async (name: string) => {
      const stem = name.replace(/\.(key|pub)$/, "");
      if (/(^|[/\\])$/.test(stem))
        throw new UsageError("the key has no name: give one, as in 'bramble release keygen farm'");
      const id = await actions.makeReleaseKey(`${stem}.key`, `${stem}.pub`);
      io.out(
        `${stem}.key is the secret key ${id}. Its holder can run any program on your boards: keep it off them, and keep a copy.\n` +
          `Let the fleet trust it:  bramble upgrade trust ${stem}.pub\n` +
          `Sign a release:          bramble release sign DIRECTORY --key ${stem}.key\n`,
      );
    });
  release
    .command("sign")
    .description("list the files of a release in release.json, and sign that list")
    .argument("<directory>", "the release's directory from scripts/release; files may have been added")
    .requiredOption("--key <file>", "the secret key")
    .option(
      "--valid-for <duration>",
      "how long upgrades to it can be started (default: 365d)",
      durationParser("--valid-for"),
    )
    .option("--as <version>", "list the files as they are now, under this version")
    .action(async (directory: string, flags: { key: string; validFor?: number; as?: string }) => {
      const options = { key: flags.key, version: flags.as, validMs: flags.validFor };
      const { list, keyId } = await actions.signRelease(directory, options);
      const names = list.files.filter(({ kind }) => kind !== "other").map(({ name }) => `  ${name}\n`);
      io.out(`Signed release ${list.version} with the key ${keyId}, valid until ${list.expires}:\n${names.join("")}`);
    });
}
