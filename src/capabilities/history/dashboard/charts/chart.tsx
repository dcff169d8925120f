/** One chart, with its marks. Its caption has the latest values, or those under the pointer. */
import { useEffect, useRef, useState } from "preact/hooks";
import Plot from "uplot";
import { paint } from "#dashboard/parts/theme.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import type { ChartRange, Charts } from "../../contract/charts.ts";
import { type ChartLayout, formatMoment } from "./chart-layouts.ts";
import { ChartMarks, placeMarks } from "./chart-marks.tsx";
import { marginPixels, plotHeight, plotOptions } from "./plot-options.ts";

interface ChartProps {
  readonly layout: ChartLayout;
  readonly range: ChartRange;
  readonly charts: Charts;
  readonly entries: readonly HistoryEntry[];
  readonly isFirst: boolean;
}

export function Chart({ layout, range, charts, entries, isFirst }: ChartProps) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot | undefined>(undefined);
  const [width, setWidth] = useState(0);
  const [cursor, setCursor] = useState<number | undefined>(undefined);
  const times = listTimes(charts);
  const lines = layout.lines.map((line) => {
    const none = times.map(() => null);
    return { ...line, ...(charts.lines[line.measure] ?? { mean: none, peak: none }) };
  });
  const data: Plot.AlignedData = [times, ...lines.flatMap(({ mean, peak }) => [mean, peak])];

  useEffect(() => {
    const { current } = place;
    if (current === null) return undefined;
    const made = new Plot({ ...plotOptions(layout, range, setCursor), width: current.clientWidth }, data, current);
    plot.current = made;
    const resized = new ResizeObserver(() => {
      made.setSize({ width: current.clientWidth, height: plotHeight });
      setWidth(current.clientWidth - marginPixels.left - marginPixels.right);
    });
    resized.observe(current);
    return () => {
      resized.disconnect();
      made.destroy();
    };
  }, [range, paint.value]);
  useEffect(() => plot.current?.setData(data), [charts]);

  const shown = cursor ?? Math.max(...lines.map(({ mean }) => mean.findLastIndex((value) => value !== null)));
  const write = (value: number | null = null) => (value === null ? "–" : layout.format(value));
  const summary = lines.map(({ name, peak }) => {
    const highest = peak.reduce((one, other) => (other !== null && other >= (one ?? other) ? other : one), null);
    return `${name} was at most ${write(highest)}`;
  });
  return (
    <figure class="chart">
      <figcaption>
        <strong>{layout.title}</strong>
        <span class="chart-time">{formatMoment(times[shown] ?? 0)}</span>
      </figcaption>
      <ChartMarks marks={placeMarks(entries, times[0] ?? 0, times.at(-1) ?? 1, width)} isFirst={isFirst} />
      <div ref={place} class="chart-plot" role="img" aria-label={`Last ${range}: ${summary.join(", ")}`} />
      <p class="chart-legend">
        {lines.map(({ name, colour, mean, peak }) => (
          <span key={name} style={{ "--swatch": `var(${colour})` }}>
            {name} <b>{write(mean[shown])}</b>, peak {write(peak[shown])}
          </span>
        ))}
      </p>
    </figure>
  );
}

function listTimes({ startSeconds, stepSeconds, lines }: Charts): number[] {
  return (Object.values(lines)[0]?.mean ?? []).map((_, index) => startSeconds + index * stepSeconds);
}
