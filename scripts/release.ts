/** The command line of `scripts/release`. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { Command, Option } from "commander";
import { readSecretKey } from "#capabilities/upgrades/linux/key-files.ts";
import { writeReleaseLists } from "#capabilities/upgrades/linux/list-release.ts";
import { messageOf } from "#lib/errors.ts";
import packageJson from "../package.json" with { type: "json" };
import { bundledVersion } from "./bundle.ts";
import { requireAptKey, writeAptRepository } from "./releasing/apt-repository.ts";
import { type Architecture, architectures } from "./releasing/architectures.ts";
import { formatBillOfMaterials } from "./releasing/bill-of-materials.ts";
import { type BoardProgram, buildBoardProgram, copyInstaller, packBoardProgram } from "./releasing/board-files.ts";
import { formatNotices } from "./releasing/components.ts";
import type { Compression } from "./releasing/debian-archive.ts";
import { findMissingNodePackages } from "./releasing/missing-node-packages.ts";
import { makeNpmPackage } from "./releasing/npm-package.ts";
import { packageMin } from "./releasing/package-min.ts";
import { runTool } from "./releasing/run-tool.ts";
import { apiReadyMs, versionMs } from "./releasing/start-times.ts";

const root = join(import.meta.dirname, "..");

interface Flags {
  readonly arch?: Architecture["name"];
  readonly out: string;
  readonly key?: string;
  readonly aptKey?: string;
  readonly compression: Compression;
  readonly figures: boolean;
}

await new Command("release")
  .description("Builds what people install: an executable and a Debian package for each architecture, and the manual.")
  .addOption(new Option("--arch <name>", "for one architecture only").choices(architectures.map(({ name }) => name)))
  .option("--out <dir>", "where to put it", join(root, "dist/release"))
  .option("--key <file>", "the secret key to sign it with")
  .option("--apt-key <name>", "make it an apt repository, signed with this key of your GnuPG")
  .addOption(new Option("--compression <kind>", "of the packages; gzip is quick").choices(["xz", "gzip"]).default("xz"))
  .option("--no-figures", "do not measure how long they take to start")
  .action(async (flags: Flags) => {
    const { arch, out } = flags;
    const wanted = architectures.filter(({ name }) => arch === undefined || name === arch);
    const key = flags.key === undefined ? undefined : await readSecretKey(flags.key);
    if (flags.key !== undefined && resolve(flags.key).startsWith(`${resolve(out)}/`))
      throw new Error(`${flags.key} is in ${out}, which is emptied first: keep the key elsewhere`);
    if (flags.aptKey !== undefined) await requireAptKey(flags.aptKey);
    // Files that lie there already are not of this release.
    rmSync(out, { recursive: true, force: true });
    mkdirSync(out, { recursive: true });
    const scratch = mkdtempSync(join(tmpdir(), "bramble-release-"));
    try {
      const programs: BoardProgram[] = [];
      for (const architecture of wanted) programs.push(await release(architecture, scratch, flags));
      copyInstaller(out);
      for (const file of ["voter.Dockerfile", "voter.compose.yaml"])
        copyFileSync(join(root, "packaging", file), join(out, file));
      await makeNpmPackage(join(scratch, "npm"), out, programs);
      await runTool([process.execPath, join(root, "scripts/manual.ts"), "--out", join(out, "manual")]);
      if (flags.aptKey !== undefined) await writeAptRepository(out, flags.aptKey);
      await writeReleaseLists(out, { version: bundledVersion, packageMin, key });
      const signed =
        key === undefined
          ? "not signed: fleets need --key, or 'bramble release sign'"
          : `signed with the key ${key.publicKey.id}`;
      console.log(`release ${bundledVersion}, ${signed}`);
      // A build for one architecture is a trial, which may have no network.
      if (arch === undefined)
        for (const warning of await findMissingNodePackages(packageJson.optionalDependencies.node))
          console.error(`warning: ${warning}`);
    } finally {
      rmSync(scratch, { recursive: true, force: true });
    }
  })
  .parseAsync()
  .catch((error: unknown) => {
    console.error(`release: ${messageOf(error)}`);
    process.exitCode = 1;
  });

async function release(architecture: Architecture, scratch: string, flags: Flags): Promise<BoardProgram> {
  const { out, compression, figures } = flags;
  const program = await buildBoardProgram(architecture, scratch, out);
  // Both architectures have the same components.
  writeFileSync(join(out, "NOTICES"), formatNotices(program.components));
  writeFileSync(join(out, "bramble.cdx.json"), formatBillOfMaterials(bundledVersion, program.components));
  for (const file of [program.executable, await packBoardProgram(program, compression, out)])
    console.log(`${basename(file).padEnd(40)} ${megabytes(file)}`);
  if (figures) await printStartTimes(program);
  return program;
}

async function printStartTimes({ architecture, executable }: BoardProgram): Promise<void> {
  const emulated = process.arch === architecture.name ? "" : " (emulated)";
  console.log(
    `${"  bramble version".padEnd(40)} ${milliseconds(await versionMs(architecture, executable))}${emulated}`,
  );
  if (process.arch !== architecture.name) return;
  const readyMs = await apiReadyMs(executable);
  const ready = readyMs === undefined ? "not measured: it needs root, and scripts/setup lab" : milliseconds(readyMs);
  console.log(`${"  exec to API ready".padEnd(40)} ${ready}`);
}

function megabytes(path: string): string {
  return `${(statSync(path).size / 1e6).toFixed(1).padStart(7)} MB`;
}

function milliseconds(duration: number): string {
  return `${duration.toFixed(0).padStart(7)} ms`;
}
