/** What a small change costs a site, as a table of docs/benchmarks.md. */
import { type Figures, medianText, table } from "../figures.ts";

const engines = ["Docker", "Docker with containerd's store", "Podman"];

/** Each row's title, and the row that has the others' figures for the same layers. */
const rows = {
  loaded: ["two lines, loaded", "registry"],
  registry: ["two lines, from a registry", "registry"],
  rebuild: ["Node-RED with one more package, from a registry", "rebuild"],
  upgrade: ["Bramble's upgrade from `b857c232`", "upgrade"],
} as const;

export function differencesTable(figures: Figures): string {
  const cell = (row: string, column: string) => medianText(figures[`${row}: ${column}`]?.ours, "MB");
  const lines = Object.entries(rows).map(([row, [title, beside]]) => [
    title,
    ...engines.map((engine) => cell(row, engine)),
    cell(beside, "pull"),
    cell(beside, "xdelta3"),
  ]);
  return table(["", ...engines, "`docker pull`, or the whole file", "xdelta3"], lines);
}
