/**
 * What one board pays in a small fleet and in a large one: on one LAN, at sites, and among simulated boards.
 *
 * A build's labs of one layout idle side by side in the same minutes. Whatever needs the processor, they do one after the other.
 * So do the builds, because 0.8.0's idle boards alone keep two cores busy.
 */
import { setTimeout as pause } from "node:timers/promises";
import { messageOf, UsageError } from "#lib/errors.ts";
import { FleetApi } from "#test/lab/fleet-api.ts";
import { applyDaemonSet, waitForRollout } from "#test/lab/fleet-daemon-set.ts";
import { podsOf } from "#test/lab/fleet-view.ts";
import type { Lab } from "#test/lab/lab.ts";
import { ownBuild } from "#test/lab/lab-builds.ts";
import { readinessOf } from "#test/lab/lab-fleet.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { leaderOf } from "#test/lab/leader.ts";
import type { BenchRun } from "../bench-run.ts";
import { joinSimulatedBoards } from "../join-simulated-boards.ts";
import { type LabShape, onNewLabs } from "../on-lab.ts";
import { startMeter } from "./board-meter.ts";
import { timeConnections } from "./first-connection.ts";
import { type FleetCase, FleetFigures } from "./fleet-figures.ts";

/** 0.8.0, whose boards paid for the size of their fleet. */
export const earlierRelease = "b857c232";

const layouts = ["lan", "sites", "simulated"];
const voters = 3;
/** The first boards that do not vote. With sites, each is at another one. */
const plainBoard = "b4";
const meteredBoard = "b5";
const farBoard = "b6";
const completeBoardsAmongSimulated = 5;
const sizeMin = 6;
const sitesMax = 6;
const delayMs = 50;
const app = "hello";
/** Boards choose their relays, and report the lab's missing resolver, within this. */
const restSeconds = 120;
/** Changes that a voter gathers, or sends late, count too. */
const aftermathMs = 5_000;
/** WireGuard uses no session that is older. */
const sessionSeconds = 180;

interface RunningCase extends FleetCase {
  readonly lab: Lab;
}

export async function fleet(bench: BenchRun): Promise<void> {
  const chosen = bench.only?.split(",") ?? layouts;
  if (!chosen.every((layout) => layouts.includes(layout)))
    throw new UsageError(`--only takes some of ${layouts.join()}`);
  if (bench.sizes?.some((size) => size < sizeMin)) throw new UsageError(`--sizes must be ${sizeMin} or more`);
  const figures = new FleetFigures(bench);
  const failures: string[] = [];
  for (const layout of chosen) {
    for (const build of bench.builds ?? [ownBuild, earlierRelease]) {
      await measureLayout(layout, build, bench, figures).catch((error: unknown) => {
        const failure = `${layout}, ${build}: ${messageOf(error)}`;
        console.error(failure);
        failures.push(failure);
      });
    }
  }
  figures.printTables();
  if (failures.length > 0) throw new Error(failures.join("\n"));
}

async function measureLayout(layout: string, build: string, bench: BenchRun, figures: FleetFigures): Promise<void> {
  const { boards: simulated = bench.quick ? 30 : 300 } = bench;
  const complete = bench.sizes ?? (bench.quick ? [8] : [8, 48]);
  const sizes = layout === "simulated" ? [completeBoardsAmongSimulated + simulated] : complete;
  const cases = sizes.map((size) => ({ layout, size, build }));
  await onNewLabs(cases.map(shapeOf), async (labs) => {
    const fleets = labs.flatMap((lab, at) => cases.slice(at, at + 1).map((each) => ({ ...each, lab })));
    await using joined = new AsyncDisposableStack();
    for (const { lab, size } of fleets) {
      if (layout === "simulated") joined.use(await joinSimulatedBoards(lab, simulated, bench.directory));
      await rollOut(lab, size, 1);
    }
    const silentSinceMs = performance.now();
    await announcePause(`${layout}: resting`, bench.quick ? restSeconds / 8 : restSeconds);
    await measureIdle(fleets, bench.quick ? 30 : bench.seconds, figures);
    if (layout === "sites") {
      const leftSeconds = (bench.silenceSeconds ?? 0) - secondsSince(silentSinceMs);
      if (leftSeconds > 0) await announcePause("sites: staying silent", leftSeconds);
      for (const each of fleets) await measureConnections(each, secondsSince(silentSinceMs), figures);
    }
    for (const each of fleets) await measureRollout(each, figures);
  });
}

function shapeOf({ layout, size, build }: FleetCase): LabShape {
  return {
    boards: layout === "simulated" ? completeBoardsAmongSimulated : size,
    voters,
    build,
    engines: ["podman"],
    runOptions: { [meteredBoard]: ["--metered"] },
    ...(layout === "sites" && { sites: Math.min(sitesMax, size - voters), uplinks: { delayMs } }),
  };
}

async function measureIdle(fleets: readonly RunningCase[], seconds: number, figures: FleetFigures): Promise<void> {
  const endings: (() => Promise<void>)[] = [];
  for (const each of fleets) {
    await checkAllReady(each);
    const plain = await startMeter(each.lab, plainBoard);
    const metered = await startMeter(each.lab, meteredBoard);
    const leader = await startMeter(each.lab, await leaderOf(each.lab));
    endings.push(async () => {
      figures.noteIdle(each, "board", await plain());
      figures.noteMetered(each, await metered());
      figures.noteIdle(each, "leader", await leader());
    });
  }
  await announcePause("idling", seconds);
  for (const end of endings) await end();
  for (const each of fleets) await checkAllReady(each);
}

/** A board that has lost its voter is quiet too, and a fleet with lost boards is not idle. */
async function checkAllReady({ lab, size, build }: RunningCase): Promise<void> {
  const ready = [...((await readinessOf(lab.record))?.values() ?? [])].filter(Boolean).length;
  if (ready !== size)
    throw new Error(`only ${ready} of ${size} boards of ${build} are Ready, so their figures mean nothing`);
}

async function measureConnections(each: RunningCase, silentSeconds: number, figures: FleetFigures): Promise<void> {
  const far = (await podsOf(each.lab, app)).find(({ board }) => board === farBoard);
  if (far === undefined) throw new Error(`${farBoard} has no pod`);
  const warning = silentSeconds < sessionSeconds ? ", which is too short for WireGuard's sessions to end" : "";
  const remark = `each uplink has a delay of ${delayMs} ms; after ${silentSeconds.toFixed(0)} s of silence${warning}`;
  figures.noteConnections(each, await timeConnections(each.lab, plainBoard, far), remark);
}

async function measureRollout(each: RunningCase, figures: FleetFigures): Promise<void> {
  const plain = await startMeter(each.lab, plainBoard);
  const leader = await startMeter(each.lab, await leaderOf(each.lab));
  const startMs = performance.now();
  await rollOut(each.lab, each.size, 2);
  figures.noteRolloutTime(each, secondsSince(startMs));
  await pause(aftermathMs);
  figures.noteRollout(each, "board", await plain());
  figures.noteRollout(each, "leader", await leader());
}

async function rollOut(lab: Lab, pods: number, version: number): Promise<void> {
  // The questions are not to count at the leader.
  const follower = boardNamed(lab.record, (await leaderOf(lab)) === "b2" ? "b3" : "b2");
  await applyDaemonSet(lab, app, version);
  await waitForRollout(new FleetApi(lab.record.name, follower, { keepsConnection: true, isPatient: true }), app, pods);
}

const secondsSince = (startMs: number): number => (performance.now() - startMs) / 1_000;

async function announcePause(what: string, seconds: number): Promise<void> {
  console.error(`${what} for ${seconds.toFixed(0)} s`);
  await pause(seconds * 1_000);
}
