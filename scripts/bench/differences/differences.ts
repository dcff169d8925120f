/** What a site's uplink carries for a small change, beside `docker pull` and xdelta3, and what that costs a board's memory. */
import { appendFileSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { runLongCommand } from "#platform/host/run-command.ts";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import { brambleProgram } from "#test/lab/lab-board.ts";
import { buildsDirectory, makeBuild } from "#test/lab/lab-builds.ts";
import { boardPaths } from "#test/lab/lab-names.ts";
import type { BenchRun } from "../bench-run.ts";
import { earlierRelease } from "../fleet/fleet.ts";
import { onNewLab } from "../on-lab.ts";
import { residentMb } from "../process-figures.ts";
import { makeImageOf, makeRebuild, makeTwoLinesChange, measureXdelta, type Versions } from "./layer-versions.ts";
import { SiteFleet, shapeOfSites, siteEngines } from "./site-fleet.ts";

/** gzip's usual level, as of `docker push`. An archive for `image load` has plain layers, so its level does not count. */
const pushLevel = 6;

const root = join(import.meta.dirname, "../../..");

function reportBytes({ report }: BenchRun, row: string, column: string, bytes: number): void {
  console.log(`${row}, ${column}: ${(bytes / 1e6).toFixed(3)} MB`);
  report(`${row}: ${column}`, { ours: [bytes / 1e6] });
}

function reportSites(bench: BenchRun, row: string, bytes: readonly number[]): void {
  for (const [at, engine] of Object.keys(siteEngines).entries()) reportBytes(bench, row, engine, bytes[at] ?? 0);
}

export async function siteDifferences(bench: BenchRun): Promise<void> {
  const { directory, quick } = bench;
  const twoLines = await makeTwoLinesChange(directory, quick);
  const rebuild = await makeRebuild(directory);
  await onNewLab(async (lab) => {
    await using fleet = await SiteFleet.start(lab, directory);
    const measureLoaded = async (row: string, name: string, [before, after]: Versions) => {
      const update = async (layer: string, tag: number) => {
        await fleet.load(await makeImageOf(name, layer, 0), `${name}:${tag}`);
        await fleet.run(name, `${name}:${tag}`);
      };
      await update(before, 1);
      reportSites(bench, row, await fleet.measureUplinks(() => update(after, 2)));
    };
    const measurePulled = async (row: string, name: string, versions: Versions) => {
      const first = await fleet.push(await makeImageOf(name, versions[0], pushLevel), `${name}:1`);
      const second = await fleet.push(await makeImageOf(name, versions[1], pushLevel), `${name}:2`);
      const pulls = await fleet.measureUplinks(() => fleet.pullByEngines(second));
      reportBytes(bench, row, "pull", Math.min(...pulls));
      reportBytes(bench, row, "xdelta3", await measureXdelta(versions));
      await fleet.run(name, first);
      reportSites(bench, row, await fleet.measureUplinks(() => fleet.run(name, second)));
    };
    await measurePulled("registry", "kiosk", twoLines);
    await measureLoaded("loaded", "till", twoLines);
    await measurePulled("rebuild", "flows", rebuild);
  }, shapeOfSites(3));
}

/**
 * The earlier release makes no differences. So the boards run this checkout, from a package whose program is a script
 * followed by the earlier executable: that is the base which a board of that release would have.
 */
export async function upgradeDifferences(bench: BenchRun): Promise<void> {
  const { directory } = bench;
  const release = join(directory, "release");
  mkdirSync(release);
  const version = "99.0.0";
  const before = join(directory, "earlier");
  const after = join(release, `bramble-linux-${process.arch}`);
  await buildExecutable(await unpackEarlierRelease(join(directory, "source")), before, "1.0.0");
  await buildExecutable(root, after, version);
  reportBytes(bench, "upgrade", "pull", gzipSync(readFileSync(after)).length);
  reportBytes(bench, "upgrade", "xdelta3", await measureXdelta([before, after], join(directory, "patch")));
  const key = join(directory, "farm");
  await runLongCommand([brambleProgram, "release", "keygen", key]);
  await runLongCommand([brambleProgram, "release", "sign", release, "--key", `${key}.key`, "--as", version]);
  const shape = { ...shapeOfSites(3), package: { version: "1.0.0", trialSeconds: 80 } };
  await onNewLab(async (lab) => {
    for (const { name } of lab.record.boards)
      appendFileSync(join(boardPaths(lab.record.name, name).directory, "package/bramble"), readFileSync(before));
    await using fleet = await SiteFleet.start(lab, directory);
    await fleet.bramble("upgrade", "trust", `${key}.pub`);
    const upgrade = () => fleet.bramble("upgrade", "--to", release, "--skip", "b1");
    reportSites(bench, "upgrade", await fleet.measureUplinks(upgrade));
  }, shape);
}

/** The lab's build of a commit has no build tools any more, so the source gets this checkout's. */
async function unpackEarlierRelease(place: string): Promise<string> {
  const built = join(buildsDirectory, await makeBuild(earlierRelease));
  mkdirSync(place);
  const sources = readdirSync(built).filter((name) => name !== "node_modules");
  await runLongCommand(["cp", "-a", ...sources.map((name) => join(built, name)), join(root, "node_modules"), place]);
  return place;
}

async function buildExecutable(checkout: string, path: string, version: string): Promise<void> {
  const script = `
    const { architectures } = await import("./scripts/releasing/architectures.ts");
    const { makeSingleExecutable } = await import("./scripts/releasing/single-executable.ts");
    const [, scratch, path] = process.argv;
    await makeSingleExecutable(architectures.find(({ name }) => name === process.arch), scratch, path);`;
  const scratch = join(path, "../.building");
  const node = [process.execPath, "--input-type=module", "--eval", script, scratch, path];
  await runLongCommand(["env", `--chdir=${checkout}`, `BRAMBLE_BUILD_VERSION=${version}`, ...node]);
}

/** The most that the `bramble` processes grow while the voter makes a difference, and a board rebuilds from its engine. */
export async function memoryOfDifferences({ directory, quick, report }: BenchRun): Promise<void> {
  const [before, after] = await makeTwoLinesChange(directory, quick);
  const shape = { ...shapeOfSites(1), like: "pi-3" } as const;
  await onNewLab(async (lab) => {
    await using fleet = await SiteFleet.start(lab, directory);
    await fleet.run("kiosk", await fleet.push(await makeImageOf("kiosk", before, pushLevel), "kiosk:1"));
    const image = await fleet.push(await makeImageOf("kiosk", after, pushLevel), "kiosk:2");
    await pause(30_000);
    const processes = Object.entries({ sender: "b1", receiver: "b2" }).map(([role, board]) => {
      const pid = brambleProcess(lab.record.name, board);
      return { role, pid, startMb: residentMb(pid), peakMb: 0 };
    });
    const sampling = setInterval(() => {
      for (const each of processes) each.peakMb = Math.max(each.peakMb, residentMb(each.pid));
    }, 50);
    const [bytes = 0] = await fleet
      .measureUplinks(() => fleet.run("kiosk", image))
      .finally(() => clearInterval(sampling));
    if (bytes > 10e6) throw new Error("the layer was sent whole, so the memory says nothing about differences");
    for (const { role, startMb, peakMb } of processes) {
      console.log(`${role} like a Pi 3: ${startMb.toFixed(1)} MB, and at most ${(peakMb - startMb).toFixed(1)} more`);
      report(`memory: ${role}`, { ours: [peakMb - startMb] });
    }
  }, shape);
}
