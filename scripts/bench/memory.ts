/** The memory of whole boards, with each engine: a fleet's only voter, and a plain board without pods and with ten. */

import { setTimeout as pause } from "node:timers/promises";
import { type Lab, type LabRequest, upLab } from "../../test/lab/lab.ts";
import { removeLab } from "../../test/lab/remove-lab.ts";
import type { BenchRun } from "./bench-run.ts";
import { type BoardMemory, boardMemory } from "./board-memory.ts";
import { DeployedPods } from "./deployed-pods.ts";
import { leaves } from "./leftovers.ts";
import { benchLab } from "./on-lab.ts";

const pods = 10;
const podMbMax = 4;
const dockerGoals = { idle: 180, withPods: 230, voter: 205 };
const podmanGoals = { idle: 130, withPods: 160, voter: 160 };

interface Engine {
  readonly title: string;
  readonly lab: Pick<LabRequest, "systems" | "engines">;
  readonly goals: typeof dockerGoals;
}

const engines: readonly Engine[] = [
  { title: "Docker of Debian 12", lab: { systems: ["debian-12"] }, goals: dockerGoals },
  { title: "Docker of Debian 13", lab: { systems: ["debian-13"] }, goals: dockerGoals },
  { title: "Podman of Debian 12", lab: { systems: ["debian-12"], engines: ["podman"] }, goals: podmanGoals },
  { title: "Podman of Debian 13", lab: { systems: ["debian-13"], engines: ["podman"] }, goals: podmanGoals },
];

type Figures = Readonly<Record<keyof typeof dockerGoals, BoardMemory>>;

/** The fleets rest side by side, twice for half of `seconds`. */
export async function memory(bench: BenchRun): Promise<void> {
  const restMs = (bench.quick ? 60 : bench.seconds / 2) * 1_000;
  const nameOf = (at: number) => `${benchLab}-${at + 1}`;
  const removeAll = async () => {
    for (const at of engines.keys()) await removeLab(nameOf(at));
  };
  const forgotten = leaves(removeAll);
  try {
    await removeAll();
    const fleets: { engine: Engine; lab: Lab }[] = [];
    for (const [at, engine] of engines.entries()) {
      const say = (line: string) => console.error(`${engine.title}: ${line}`);
      const lab = await upLab({ name: nameOf(at), boards: 2, voters: 1, bramble: true, ...engine.lab, say });
      fleets.push({ engine, lab });
    }
    const results = await Promise.all(
      fleets.map(async ({ engine, lab }) => ({ engine, figures: await measure(lab, restMs) })),
    );
    for (const { engine, figures } of results) report(engine, figures, bench);
    bench.keep(results);
  } finally {
    await removeAll();
    forgotten();
  }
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

function report({ title, goals }: Engine, figures: Figures, { reached }: BenchRun): void {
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
    const cells = [allMb, ownMb, goals[key]].map((mb) => mb.toFixed(0).padStart(6));
    console.log(`  ${board.padEnd(26)}${cells.join("")}    ${parts.sort().join(", ")}`);
    reached({ row: "memory", name: `${title}, ${board}`, value: allMb, goal: { atMost: goals[key] } });
  }
  const podMb = (figures.withPods.allMb - figures.idle.allMb) / pods;
  const ownPodMb = (figures.withPods.ownMb - figures.idle.ownMb) / pods;
  console.log(
    `  ${"each pod".padEnd(26)}${[podMb, ownPodMb, podMbMax].map((mb) => mb.toFixed(1).padStart(6)).join("")}`,
  );
  reached({ row: "memory", name: `${title}, each pod`, value: podMb, goal: { atMost: podMbMax } });
}
