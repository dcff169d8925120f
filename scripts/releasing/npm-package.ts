/** A release's npm package: what `npm pack` makes, but from the programs that are built already, and fit to be published. */
import { cpSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import packageJson from "../../package.json" with { type: "json" };
import { type BoardProgram, writePackagedRelease } from "./board-files.ts";
import { runTool } from "./run-tool.ts";

const root = join(import.meta.dirname, "../..");
const boardsPath = "dist/boards";

const manifest = {
  name: packageJson.name,
  // npm refuses the fourth number of a build's version.
  version: packageJson.version,
  description: packageJson.description,
  license: packageJson.license,
  type: packageJson.type,
  engines: packageJson.engines,
  bin: packageJson.bin,
  scripts: { preinstall: packageJson.scripts.preinstall, postinstall: packageJson.scripts.postinstall },
  optionalDependencies: packageJson.optionalDependencies,
  allowScripts: packageJson.allowScripts,
};

/**
 * Packs the build in `dist` into the directory `out`, and returns the package's path. `scratch` must not exist yet. Without
 * `programs`, the package is only a client.
 */
export async function makeNpmPackage(
  scratch: string,
  out: string,
  programs: readonly BoardProgram[] = [],
): Promise<string> {
  for (const path of [...packageJson.files.filter((each) => each !== boardsPath), "LICENSE", "README.md"])
    cpSync(join(root, path), join(scratch, path), { recursive: true });
  if (programs.length > 0) await writePackagedRelease(programs, join(scratch, boardsPath));
  writeFileSync(join(scratch, "package.json"), `${JSON.stringify(manifest, undefined, 2)}\n`);
  await runTool(["npm", "pack", "--offline", "--pack-destination", resolve(out)], { cwd: scratch });
  return join(out, `${manifest.name}-${manifest.version}.tgz`);
}
