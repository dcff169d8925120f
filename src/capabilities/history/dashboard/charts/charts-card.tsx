/** The charts of a board or an application, for an hour, a day or a month, with the entries of its history. */
import { signal } from "@preact/signals";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { Choices } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import {
  type ChartRange,
  type ChartSubject,
  type Charts,
  chartRangeNames,
  chartRanges,
  chartsPath,
  chartsSchema,
} from "../../contract/charts.ts";
import { readHistory } from "../../contract/read-history.ts";
import { Chart } from "./chart.tsx";
import { chartLayouts } from "./chart-layouts.ts";
import { HourlySwitch } from "./hourly-switch.tsx";

/** The choice stays from page to page, so that boards are easy to compare. */
const chosenRange = signal<ChartRange | undefined>(undefined);
const rangeOptions = chartRangeNames.map((value) => ({ value, words: value.charAt(0).toUpperCase() + value.slice(1) }));
const refreshMs = 30_000;

export function ChartsCard({ subject }: { readonly subject: ChartSubject }) {
  const chosen = chosenRange.value;
  const answer = useAnswer(
    (api) => (chosen === undefined ? readFirstCharts(api, subject) : readCharts(api, subject, chosen)),
    chosen ?? "",
    refreshMs,
  );
  const range = chosen ?? answer.value?.range ?? "day";
  const marks = useAnswer((api) => readEntries(api, subject, range), range, 2 * refreshMs);
  return (
    <section class="card stack" aria-labelledby="charts">
      <div class="card-head">
        <h2 id="charts">Charts</h2>
        <Choices
          label="Time shown"
          options={rangeOptions}
          value={range}
          onChange={(value) => (chosenRange.value = value)}
        />
      </div>
      <Answered answer={answer}>
        {(shown) => (
          <>
            <ChartGrid {...shown} entries={marks.value?.range === shown.range ? marks.value.entries : []} />
            {marks.trouble !== undefined && <p class="quiet">The history is not marked. {marks.trouble}</p>}
            <HourlySwitch isOn={shown.charts.savesHourly} />
          </>
        )}
      </Answered>
    </section>
  );
}

interface ChartGridProps {
  readonly range: ChartRange;
  readonly charts: Charts;
  readonly entries: readonly HistoryEntry[];
}

function ChartGrid(props: ChartGridProps) {
  const { range, charts } = props;
  const layouts = chartLayouts.filter(({ lines }) => lines.some(({ measure }) => measure in charts.lines));
  return (
    <>
      {charts.notes.map((note) => (
        <p key={note} class="notice tone-warning">
          {note}
        </p>
      ))}
      {layouts.length === 0 ? (
        <p class="quiet">Nothing was measured in the last {range}.</p>
      ) : (
        <div class="charts">
          {layouts.map((layout, index) => (
            <Chart key={layout.title} {...props} layout={layout} isFirst={index === 0} />
          ))}
        </div>
      )}
    </>
  );
}

/** Reads the day, or the hour of something so new that its day would be a dot. */
async function readFirstCharts(api: KubeApi, subject: ChartSubject) {
  const day = await readCharts(api, subject, "day");
  const stepsOfHour = 3_600 / day.charts.stepSeconds;
  const isOlder = Object.values(day.charts.lines).some(({ mean }) =>
    mean.slice(0, -stepsOfHour).some((value) => value !== null),
  );
  return isOlder ? day : readCharts(api, subject, "hour");
}

async function readCharts(api: KubeApi, subject: ChartSubject, range: ChartRange) {
  const answer = await api.send({ method: "GET", path: chartsPath, query: { ...subject, range } });
  return { range, charts: chartsSchema.parse(answer) };
}

async function readEntries(api: KubeApi, subject: ChartSubject, range: ChartRange) {
  const { steps, stepSeconds } = chartRanges[range];
  const about = "board" in subject ? subject : { namespace: subject.namespace, application: subject.name };
  const { entries } = await readHistory(api.send, { ...about, since: { seconds: steps * stepSeconds } });
  return { range, entries };
}
