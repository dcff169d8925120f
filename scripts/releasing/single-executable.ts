/** Makes the one file that is `bramble`: Node, the program, LevelDB's native part and the dashboard. */

import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { basename, join, sep } from "node:path";
import { assert } from "#lib/assert.ts";
import { bundleEntry } from "../bundle.ts";
import { dashboardInputs } from "../bundle-dashboard.ts";
import { type BundledPart, bundleParts } from "../bundle-parts.ts";
import { type Architecture, runnerOf } from "./architectures.ts";
import { type Component, listComponents } from "./components.ts";
import { dropLibatomic } from "./drop-libatomic.ts";
import { appendEmbeddedIndex } from "./embedded-index.ts";
import { compileParts, nodeFlags } from "./node-flags.ts";
import { nodeRuntime } from "./node-runtime.ts";
import { writeParts } from "./parts-file.ts";
import { runTool } from "./run-tool.ts";
import { stripSymbols } from "./strip-symbols.ts";

const root = join(import.meta.dirname, "../..");
/** All architectures have the same parts. */
let bundling: Promise<readonly BundledPart[]> | undefined;

/** Writes `outfile` and returns the components in it. `scratch` is a directory for what comes in between; its files are made anew. */
export async function makeSingleExecutable(
  architecture: Architecture,
  scratch: string,
  outfile: string,
  dashboard = join(root, "dist/dashboard"),
): Promise<readonly Component[]> {
  const { levelPrebuild, name } = architecture;
  const runtime = await nodeRuntime(architecture);
  mkdirSync(scratch, { recursive: true });
  const path = (file: string) => join(scratch, `${name}-${file}`);

  const node = path("node");
  const first = path("first.cjs");
  const parts = path("parts");
  const compiled = path("compiled");
  const whole = path("whole");
  const stripped = stripSymbols(readFileSync(runtime.program));
  dropLibatomic(stripped, architecture);
  writeFileSync(node, stripped, { mode: 0o755 });
  writeFileSync(first, await bundleEntry(join(root, "src/daemon/single-executable.ts")));
  bundling ??= bundleParts(join(root, "src/daemon/main.ts"), "carried");
  const program = await bundling;
  writeParts(parts, program);

  const target = [...runnerOf(architecture), node];
  const hasCode = await canRun(target);
  if (hasCode) await compileParts(target, parts, compiled);
  else console.error(`note: the program for ${name} will start more slowly, because it cannot be precompiled here`);
  const assets = {
    "bramble.parts": hasCode ? compiled : parts,
    "classic-level.node": join(root, "node_modules/classic-level/prebuilds", levelPrebuild),
    ...dashboardAssets(dashboard),
  };
  writeFileSync(
    path("sea.json"),
    JSON.stringify({
      // By name alone: the path goes into the executable, and the directory is another one each time.
      main: basename(first),
      executable: node,
      output: whole,
      disableExperimentalSEAWarning: true,
      // Without `--`, Node takes the user's `--env-file` for itself.
      execArgv: [...nodeFlags, "--"],
      // What NODE_OPTIONS says is added: a dialler is run in less memory.
      execArgvExtension: "env",
      assets,
    }),
  );
  // Without V8's code for the main script, what Node adds depends only on its version.
  assert(process.versions.node === runtime.version, "the pinned Node builds the executable");
  await runTool([process.execPath, "--build-sea", path("sea.json")], { cwd: scratch });
  appendEmbeddedIndex(whole, assets);
  copyFileSync(whole, `${outfile}.new`);
  chmodSync(`${outfile}.new`, 0o755);
  // In one step: somebody may be running the old one.
  renameSync(`${outfile}.new`, outfile);
  return listComponents([...program.flatMap(({ inputs }) => inputs), ...(await dashboardInputs())], runtime);
}

/** Only a board's own Node makes code that the board accepts. It needs Linux, and on another architecture the emulator. */
async function canRun(node: readonly string[]): Promise<boolean> {
  if (process.platform !== "linux") return false;
  return runTool([...node, "--version"]).then(
    () => true,
    () => false,
  );
}

/** By their names in the executable, `dashboard/index.html`; none where the dashboard was not built. */
function dashboardAssets(directory: string): Record<string, string> {
  if (!existsSync(directory)) return {};
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name)).sort();
  return Object.fromEntries(
    paths.map((path) => [`dashboard/${path.slice(directory.length + 1).replaceAll(sep, "/")}`, path]),
  );
}
