/** Signed releases of systems that differ a little from a flashed one, without building each of them anew. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { descriptionPath } from "#capabilities/upgrades/linux/system-files.ts";
import { layoutOf } from "#scripts/image/layout.ts";
import { bundleName, makeBundle } from "#scripts/image/make-bundle.ts";
import type { Recipe } from "#scripts/image/recipe.ts";
import { runProgram } from "#scripts/image/run-program.ts";
import { brambleProgram } from "#test/lab/lab-board.ts";

export interface SystemRelease {
  readonly recipe: Recipe;
  /** The uncompressed image. */
  readonly image: string;
  readonly version: string;
  /** Texts by their absolute paths, in directories that the system has. */
  readonly files: Readonly<Record<string, string>>;
  readonly secretKey: string;
}

/** Returns the release's directory, which is in `scratch`. */
export async function makeSystemRelease(release: SystemRelease, scratch: string): Promise<string> {
  const { recipe, image, version, secretKey } = release;
  const at = (name: string) => join(scratch, name);
  const directory = at(version);
  const fileSystem = at("root.part");
  const content = at("content");
  const log = at("release.log");
  const [, { offsetBytes, sizeBytes }] = layoutOf(recipe).partitions;
  const range = [`skip=${offsetBytes}`, `count=${sizeBytes}`, "iflag=skip_bytes,count_bytes"];
  await runProgram(["dd", `if=${image}`, `of=${fileSystem}`, "bs=4M", "conv=sparse", ...range], { log });
  const system = { compatible: recipe.board, version };
  for (const [path, text] of Object.entries({ ...release.files, [descriptionPath]: JSON.stringify(system) })) {
    writeFileSync(content, text);
    const input = `cd ${dirname(path)}\nrm ${basename(path)}\nwrite ${content} ${basename(path)}\n`;
    await runProgram(["debugfs", "-w", "-f", "-", fileSystem], { input, log });
  }
  mkdirSync(directory);
  await makeBundle({ ...system, isQuick: true }, fileSystem, join(directory, bundleName(recipe.board)), log);
  rmSync(fileSystem);
  await runProgram([brambleProgram, "release", "sign", directory, "--key", secretKey, "--as", version], { log });
  return directory;
}
