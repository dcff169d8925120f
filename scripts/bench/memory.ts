/** The memory of whole boards, with each engine: a fleet's only voter, and a plain board without pods and with ten. */

import { setTimeout as pause } from "node:timers/promises";
import { idleSeconds } from "#platform/podman/podman-files.ts";
import type { Lab } from "#test/lab/lab.ts";
import type { BenchRun } from "./bench-run.ts";
import { type BoardMemory, boardMemory } from "./board-memory.ts";
import { DeployedPods } from "./deployed-pods.ts";
import { type LabShape, onNewLabs } from "./on-lab.ts";

const pods = 10;
/** Podman's service has ended by then. */
const quickRestSeconds = idleSeconds + 25;

interface Figures {
  readonly idle: BoardMemory;
  readonly withPods: BoardMemory;
  readonly voter: BoardMemory;
}

interface Engine {
  readonly title: string;
  readonly lab: LabShape;
  /** In MB. With Docker, the engine's own memory is the floor. */
  readonly goals?: Readonly<Record<keyof Figures, number>>;
}

const engines: readonly Engine[] = [
  { title: "Docker of Debian 12", lab: { systems: ["debian-12"] } },
  { title: "Docker of Debian 13", lab: { systems: ["debian-13"] } },
  { title: "Podman of Debian 12", lab: { systems: ["debian-12"], engines: ["podman"] } },
  {
    title: "Podman of Debian 13",
    lab: { systems: ["debian-13"], engines: ["podman"] },
    goals: { idle: 131, withPods: 142, voter: 157 },
  },
];

/** The fleets rest side by side, twice for half of `seconds`. */
export async function memory(bench: BenchRun): Promise<void> {
  const restMs = (bench.quick ? quickRestSeconds : bench.seconds / 2) * 1_000;
  const chosen = engines.filter(({ title }) => title.includes(bench.only ?? ""));
  const shapes = chosen.map(({ lab }) => ({ boards: 2, voters: 1, ...lab }));
  await onNewLabs(shapes, async (labs) => {
    const results = await Promise.all(labs.map((lab) => measure(lab, restMs)));
    for (const [at, engine] of chosen.entries()) {
      const figures = results[at];
      if (figures !== undefined) report(engine, figures, bench);
    }
    bench.keep(results);
  });
}

async function measure(lab: Lab, restMs: number): Promise<Figures> {
  const { name } = lab.record;
  await pause(restMs);
  const voter = boardMemory(name, "b1");
  const idle = boardMemory(name, "b2");
  await lab.kubectl(["cordon", "b1"]);
  const deployed = new DeployedPods(lab, "ten");
  await deployed.apply(pods, 300);
  await deployed.whenReady(pods, performance.now());
  await pause(restMs);
  return { idle, withPods: boardMemory(name, "b2"), voter };
}

function report({ title, goals }: Engine, figures: Figures, bench: BenchRun): void {
  const print = (key: keyof Figures | "process", name: string, allMb: number, ownMb: number, parts = "") => {
    const goal = key === "process" ? undefined : goals?.[key];
    const cells = [allMb, ownMb, goal].map((mb) => (mb?.toFixed(0) ?? "").padStart(6));
    console.log(`  ${name.padEnd(26)}${cells.join("")}    ${parts}`.trimEnd());
    bench.report(`${title}: ${key}`, { ours: [allMb] });
    bench.report(`${title}: ${key}, own`, { ours: [ownMb] });
  };
  const boards = [
    ["idle", "plain board"],
    ["withPods", `plain board with ${pods} pods`],
    ["voter", "only voter"],
  ] as const;
  console.log(`\n${title.padEnd(28)}   all   own   goal`);
  for (const [key, board] of boards) {
    const { allMb, ownMb, programs } = figures[key];
    const parts = programs.map(
      (each) =>
        `${each.name}${each.processes > 1 ? ` × ${each.processes}` : ""} ${(each.ownMb + each.filesMb).toFixed(0)}`,
    );
    print(key, board, allMb, ownMb, parts.sort().join(", "));
  }
  const bramble = figures.idle.programs.find(({ name }) => name === "bramble");
  if (bramble === undefined) throw new Error(`bramble does not run on the plain board with ${title}`);
  print("process", "bramble on the plain board", bramble.ownMb + bramble.filesMb, bramble.ownMb);
  const podMb = (figures.withPods.allMb - figures.idle.allMb) / pods;
  const ownPodMb = (figures.withPods.ownMb - figures.idle.ownMb) / pods;
  console.log(`  ${"each pod".padEnd(26)}${[podMb, ownPodMb].map((mb) => mb.toFixed(1).padStart(6)).join("")}`);
}
