/** How uPlot draws a chart: the means as a line, and a band from there up to the peaks. A step without samples is a gap. */
import type Plot from "uplot";
import { cssColour } from "#dashboard/parts/theme.ts";
import type { ChartRange } from "../../contract/charts.ts";
import { type ChartLayout, formatTick } from "./chart-layouts.ts";

export const plotHeight = 150;
/** The space beside the plotted area. `charts.css` has the same figures. */
export const marginPixels = { left: 60, right: 14 };

/** The data has the times, and then the means and the peaks of each line. */
export function plotOptions(
  { lines, format, top, tickSteps }: ChartLayout,
  range: ChartRange,
  onCursor: (index: number | undefined) => void,
): Omit<Plot.Options, "width"> {
  const axis = {
    stroke: cssColour("--quiet"),
    grid: { stroke: cssColour("--line"), width: 1 },
    ticks: { show: false },
    font: "12px system-ui",
  };
  const faint = (colour: string, alpha: number) => cssColour(colour).replace(")", `, ${alpha})`);
  return {
    height: plotHeight,
    padding: [8, marginPixels.right, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false } },
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx ?? undefined)] },
    scales: { y: { range: (_, __, max) => [0, max > top ? max * 1.1 : top] } },
    axes: [
      { ...axis, size: 26, space: 72, values: (_, ticks) => ticks.map((tick) => formatTick(tick, range)) },
      {
        ...axis,
        size: marginPixels.left,
        space: 24,
        values: (_, ticks) => ticks.map(format),
        ...(tickSteps && { incrs: [...tickSteps] }),
      },
    ],
    series: [
      {},
      ...lines.flatMap(({ colour }): Plot.Series[] => [
        {
          stroke: cssColour(colour),
          width: 2,
          points: { show: false, size: 5, fill: cssColour(colour), filter: listLoneSamples },
        },
        {
          stroke: faint(colour, 0.5),
          width: 1,
          points: { show: false, size: 3, filter: listLoneSamples },
        },
      ]),
    ],
    bands: lines.map(({ colour }, index) => ({ series: [2 * index + 2, 2 * index + 1], fill: faint(colour, 0.18) })),
  };
}

/** A sample between two gaps has no line, so it gets a dot. */
function listLoneSamples(plot: Plot, series: number): number[] {
  const values = Array.from(plot.data[series] ?? []);
  const has = (index: number) => typeof values[index] === "number";
  return Array.from(values.keys()).filter((index) => has(index) && !has(index - 1) && !has(index + 1));
}
