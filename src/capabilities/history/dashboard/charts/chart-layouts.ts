/** Which measures share a chart, and how their values and times are written. */
import { formatBytes } from "#dashboard/state/format-values.ts";
import type { ChartRange, Measure } from "../../contract/charts.ts";

export interface ChartLayout {
  readonly title: string;
  /** `colour` is the name of a CSS custom property. */
  readonly lines: readonly { readonly measure: Measure; readonly name: string; readonly colour: string }[];
  readonly format: (value: number) => string;
  /** The axis reaches at least this value, so that noise looks small. */
  readonly top: number;
  /** The steps between the axis's labels, unless they are decimal. */
  readonly tickSteps?: readonly number[];
}

const percent = (value: number) => `${Math.round(value)} %`;

export const chartLayouts: readonly ChartLayout[] = [
  {
    title: "CPU and memory",
    lines: [
      { measure: "cpuPercent", name: "CPU", colour: "--line-1" },
      { measure: "memoryPercent", name: "Memory", colour: "--line-2" },
    ],
    format: percent,
    top: 100,
  },
  {
    title: "Temperature",
    lines: [{ measure: "celsius", name: "Temperature", colour: "--line-3" }],
    format: (value) => `${Math.round(value)} °C`,
    top: 80,
  },
  {
    title: "Load",
    lines: [{ measure: "load", name: "Load", colour: "--line-1" }],
    format: (value) => String(Number(value.toFixed(2))),
    top: 1,
  },
  { title: "Disk", lines: [{ measure: "diskPercent", name: "Disk", colour: "--line-2" }], format: percent, top: 100 },
  {
    title: "Memory",
    lines: [{ measure: "memoryMebibytes", name: "Memory", colour: "--line-2" }],
    format: (value) => formatBytes(value * 2 ** 20),
    top: 4,
    tickSteps: Array.from({ length: 24 }, (_, power) => 2 ** power),
  },
  {
    title: "CPU, in % of one core",
    lines: [{ measure: "cpuCores", name: "CPU", colour: "--line-1" }],
    format: (value) => `${Number((value * 100).toFixed(1))} %`,
    top: 0.1,
  },
];

const timeOfDay = { hour: "2-digit", minute: "2-digit" } as const;
const dayOfYear = { month: "short", day: "numeric" } as const;

/** Formats a label of the time axis, in the browser's time zone. */
export function formatTick(seconds: number, range: ChartRange): string {
  return new Date(seconds * 1_000).toLocaleString([], range === "month" ? dayOfYear : timeOfDay);
}

export function formatMoment(seconds: number): string {
  return new Date(seconds * 1_000).toLocaleString([], { ...dayOfYear, ...timeOfDay });
}
