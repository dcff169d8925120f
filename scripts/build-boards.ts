/**
 * Builds the release that the npm package carries, into `dist/boards`. It needs only Node and npm, after `scripts/build.ts`.
 *
 *   --if-needed   only if that release is not of these sources; it then builds its own dashboard too
 */
import { existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "#lib/errors.ts";
import { bundledVersion } from "./bundle.ts";
import { bundleDashboard } from "./bundle-dashboard.ts";
import { architectures } from "./releasing/architectures.ts";
import type { BoardProgram } from "./releasing/board-files.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, { "if-needed": { type: "boolean", default: false } });
const out = join(import.meta.dirname, "../dist/boards");
/** Always the same folder, so that the next build removes what an interrupted one has left. */
const scratch = `${out}.new`;

try {
  if (!values["if-needed"] || !isBuilt()) await build(values["if-needed"]);
} catch (error) {
  console.error(`bramble: ${messageOf(error)}`);
  process.exitCode = 1;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

function isBuilt(): boolean {
  const list = join(out, "release.json");
  return existsSync(list) && JSON.parse(readFileSync(list, "utf8")).version === bundledVersion;
}

async function build(needsDashboard: boolean): Promise<void> {
  console.log(`Building Bramble ${bundledVersion} for boards. This takes a few minutes, once for each version.`);
  const { buildBoardProgram, writePackagedRelease } = await import("./releasing/board-files.ts");
  rmSync(scratch, { recursive: true, force: true });
  const stepCount = architectures.length + (needsDashboard ? 2 : 1);
  let step = 0;
  const begin = (what: string) => {
    step += 1;
    console.log(`  ${step} of ${stepCount}: ${what}`);
  };

  // The dashboard in `dist` may be a quick build, or an older one.
  const dashboard = needsDashboard ? join(scratch, "dashboard") : undefined;
  if (dashboard !== undefined) {
    begin("the dashboard");
    await bundleDashboard(dashboard);
  }
  const programs: BoardProgram[] = [];
  for (const architecture of architectures) {
    begin(`the program for ${architecture.name}`);
    programs.push(await buildBoardProgram(architecture, scratch, scratch, dashboard));
  }
  begin("the packages");
  await writePackagedRelease(programs, join(scratch, "release"));
  rmSync(out, { recursive: true, force: true });
  renameSync(join(scratch, "release"), out);
}
