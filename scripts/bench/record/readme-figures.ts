/** The README's table of figures, from the same records as docs/benchmarks.md. */
import { medianText, table } from "../figures.ts";
import { fleetFigureText } from "./fleet-section.ts";
import { figuresOf, type Records } from "./record-file.ts";

const tablePattern = /^\| \[measured on .*\n(?:\|.*\n)+/m;

export function withReadmeFigures(readme: string, { main, working, fleet }: Records): string {
  if (!tablePattern.test(readme)) throw new Error("README.md has no table that begins with '| [measured on'");
  const figures = { ...figuresOf(main), ...figuresOf(working), ...figuresOf(fleet) };
  const byEngine = (name: string, unit: string) =>
    ["Podman", "Docker"].map((engine) => medianText(figures[`${engine} of Debian 13: ${name}`]?.ours, unit)).join("; ");
  const written = ["leader", "board", "metered board"].flatMap((role) => figures[`${role}: written`]?.ours ?? []);
  const link = (text: string, anchor: string) => `[${text}](docs/benchmarks.md#${anchor})`;
  const rows = [
    [`${link("memory of an idle board", "memory")}, engine included: with Podman; with Docker`, byEngine("idle", "MB")],
    [
      `bytes that ${link("an idle fleet", "an-idle-fleet")} writes to its disks`,
      medianText(written.length === 0 ? [] : [written.reduce((sum, bytes) => sum + bytes)]),
    ],
    [
      `memory of ${link("a working board", "a-working-board")} with ten pods: with Podman; with Docker`,
      byEngine("between runs", "MB"),
    ],
    ["what that board writes to its card in a day: with Podman; with Docker", byEngine("working board, a day", "MB")],
    [
      `traffic of a board ${link("among 48 complete ones", "a-large-fleet")}, the largest fleet that has run: idle and metered, a month; a rollout`,
      (["idle metered board: MB a month", "rollout, board: kB"] as const)
        .map((row) => fleetFigureText(figures, "sites, 48 boards, checkout", row))
        .join("; "),
    ],
    [
      `time until writes succeed again after ${link("the leader falls silent", "loss-of-the-leader")}`,
      medianText(figures["leader-paused"]?.ours, "ms"),
    ],
  ];
  return readme.replace(tablePattern, () => `${table(["[measured on x86-64](docs/benchmarks.md)", ""], rows)}\n`);
}
