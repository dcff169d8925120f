/** What a board pays in a large fleet, as the tables of docs/benchmarks.md. */
import { type Figures, medianText, table } from "../figures.ts";

const builds = { checkout: "Bramble", b857c232: "0.8.0" };

const boardRows = {
  "idle board: B/s": ["an idle board, bytes a second", ""],
  "idle metered board: MB a month": ["an idle board with `--metered`, a month", "MB"],
  "rollout, board: kB": ["a board in the rollout", "kB"],
} as const;

const costRows = {
  "idle board: % of a core": ["an idle board's share of a core", "%"],
  "idle board: MB of memory": ["its memory", "MB"],
  "idle leader: B/s": ["the idle leader, bytes a second", ""],
  "idle leader: % of a core": ["its share of a core", "%"],
  "idle leader: MB of memory": ["its memory", "MB"],
  "rollout, leader: processor s": ["its processor time for the rollout", "s"],
} as const;

const connectionRows = {
  "connection between sites: ms for the first": ["the first connection between two sites", "ms"],
  "connection between sites: ms for a later one": ["a later one", "ms"],
} as const;

type Rows = Readonly<Record<string, readonly [title: string, unit: string]>>;

export function fleetTables(figures: Figures): string {
  return [
    layoutTable(figures, "lan", "on one LAN", [8, 48], { ...boardRows, ...costRows }),
    layoutTable(figures, "sites", "at sites, behind NAT", [8, 48], { ...boardRows, ...connectionRows }),
    layoutTable(figures, "simulated", "among 300 simulated boards, which have no tunnels", [305], boardRows),
  ].join("\n\n");
}

export function fleetFigureText(figures: Figures, fleet: string, row: keyof typeof boardRows): string {
  return medianText(figures[`${fleet}: ${row}`]?.ours, boardRows[row][1]);
}

function layoutTable(figures: Figures, layout: string, title: string, sizes: readonly number[], rows: Rows): string {
  const columns = Object.entries(builds).flatMap(([build, name]) =>
    sizes.map((size) => ({ head: `${name}, ${size} boards`, fleet: `${layout}, ${size} boards, ${build}` })),
  );
  const measured = columns.filter(({ fleet }) => Object.keys(figures).some((name) => name.startsWith(`${fleet}:`)));
  const lines = Object.entries(rows).map(([row, [words, unit]]) => [
    words,
    ...measured.map(({ fleet }) => medianText(figures[`${fleet}: ${row}`]?.ours, unit)),
  ]);
  return table([title, ...measured.map(({ head }) => head)], lines);
}
