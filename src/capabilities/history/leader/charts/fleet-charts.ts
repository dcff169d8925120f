/** A voter's charts. Every voter hears every board's measurements, so an election or an offline board takes none away. */
import { configMapResource } from "#api/kinds/config-map.ts";
import type { Environment } from "#client/controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { epochMs } from "#lib/dates.ts";
import type { BoardTelemetry } from "#protocol/telemetry/carriers.ts";
import type { Attentions } from "#telemetry/attention/attention-watch.ts";
import type { LeaderContext, TelemetryExtension } from "#telemetry/extension.ts";
import { historySettingsMap, savesHourlyKey } from "../../contract/chart-settings.ts";
import {
  applicationMeasures,
  boardMeasures,
  type ChartRange,
  type ChartSubject,
  type Charts,
  chartRanges,
} from "../../contract/charts.ts";
import { boardValues, historyTopic } from "./board-series.ts";
import { ChartExchange, type ChartExchangeOptions } from "./chart-exchange.ts";
import { ChartSaver, type ChartsFile } from "./chart-saver.ts";
import { ChartSubjects } from "./chart-subjects.ts";
import { stepAt } from "./series.ts";
import { boardKey, SeriesTable, sweepEveryMs } from "./series-table.ts";
import { UsageSums } from "./usage-sums.ts";

export interface FleetChartsOptions extends Environment, Pick<ChartExchangeOptions, "voters" | "otherVoterCount"> {
  /** They must not have started yet. */
  readonly informers: SharedInformers;
  readonly file: ChartsFile;
}

export class FleetCharts {
  readonly #options: FleetChartsOptions;
  readonly #subjects: ChartSubjects;
  readonly #table: SeriesTable;
  readonly #saver: ChartSaver;
  readonly #exchange: ChartExchange;
  readonly #configMaps;
  #loading: Promise<void> | undefined;
  #cancelHour = () => {};

  constructor(options: FleetChartsOptions, signal: AbortSignal) {
    this.#options = options;
    this.#subjects = new ChartSubjects(options.informers);
    this.#configMaps = options.informers.for(configMapResource).cache;
    this.#table = new SeriesTable(() => this.#subjects.boardCount);
    this.#saver = new ChartSaver(this.#table, options.file, options, signal);
    const onProblem = () => this.#saveForProblem();
    this.#exchange = new ChartExchange({ ...options, table: this.#table, onProblem });
    signal.addEventListener("abort", () => this.#cancelHour(), { once: true });
  }

  /** Takes the boards' measurements, makes the topic `history`, and on the leader watches for new problems. */
  readonly extension: TelemetryExtension = ({ boards }) => {
    const sums = new UsageSums((board) => boards.presenceOf(board).state === "online");
    return {
      measured: (board, telemetry) => this.#add(board, telemetry, sums),
      nodeHistory: (board) => {
        const series = this.#table.get(boardKey(board));
        return series && historyTopic(series, this.#nowMs);
      },
      lead: (context, signal) => this.#watchProblems(context, signal),
    };
  };

  /** Reads the saved charts, and starts the hourly work. Call it when the informers have synced. Never rejects. */
  start(): Promise<void> {
    this.#scheduleHour();
    this.#loading = this.#saver.load();
    return this.#loading;
  }

  /** Saves the charts at a clean stop, after the signal has aborted. Never rejects. */
  async close(): Promise<void> {
    if (this.#loading !== undefined) await this.#saver.save(true);
  }

  /** The caller must have checked the reader's rights. */
  async read(subject: ChartSubject, range: ChartRange): Promise<Charts> {
    await this.#loading;
    const key = this.#subjects.keyOf(subject);
    const exists = key !== undefined && this.#subjects.listExisting().has(key);
    if (exists) await this.#exchange.complete(key, range);
    const series = key === undefined ? undefined : this.#table.get(key);
    const nowMs = this.#nowMs;
    const columns = series?.read(range, nowMs) ?? [];
    const lines: Charts["lines"] = {};
    for (const [index, measure] of ("board" in subject ? boardMeasures : applicationMeasures).entries()) {
      const [mean = [], peak = []] = columns.slice(2 * index);
      if (mean.some((value) => value !== null)) lines[measure] = { mean, peak };
    }
    const notes = this.#saver.note === undefined ? [] : [this.#saver.note];
    if (exists && series === undefined && !("board" in subject) && this.#table.isFull)
      notes.push(
        `This fleet keeps ${this.#table.applicationsMax} charts of applications and services, and this namespace has used its share. Delete those that you no longer need.`,
      );
    const { steps, stepSeconds } = chartRanges[range];
    const startSeconds = (stepAt(range, nowMs) - steps + 1) * stepSeconds;
    return { startSeconds, stepSeconds, lines, savesHourly: this.#savesHourly, notes };
  }

  get #nowMs(): number {
    return epochMs(this.#options.clock.now());
  }

  get #savesHourly(): boolean {
    return this.#configMaps.get(objectKey({ metadata: historySettingsMap }))?.data?.[savesHourlyKey] === "true";
  }

  #add(board: string, { metrics, usage = [] }: BoardTelemetry, sums: UsageSums): void {
    if (metrics === undefined) return;
    const nowMs = this.#nowMs;
    this.#table.open(boardKey(board))?.add(boardValues(metrics), nowMs);
    for (const [key, { millicores, kibibytes }] of sums.report(board, usage, this.#subjects.mapPods(board)))
      this.#table.open(key)?.add([millicores / 1_000, kibibytes / 1_024], nowMs);
  }

  #scheduleHour(): void {
    this.#cancelHour = this.#options.clock.after(sweepEveryMs, () => {
      this.#table.sweep(this.#subjects.listExisting());
      if (this.#savesHourly) void this.#saver.save(false);
      this.#scheduleHour();
    });
  }

  #watchProblems({ telemetry }: LeaderContext, signal: AbortSignal): void {
    let known: ReadonlySet<string> = new Set();
    const saveIfNew = (attentions: Attentions) => {
      const isNew = attentions.keys().some((id) => !known.has(id));
      known = new Set(attentions.keys());
      if (!isNew) return;
      this.#exchange.announceProblem();
      this.#saveForProblem();
    };
    const end = telemetry.watchAttention(saveIfNew, { isPatient: true });
    signal.addEventListener("abort", end, { once: true });
  }

  #saveForProblem(): void {
    if (this.#loading !== undefined) this.#saver.saveForProblem();
  }
}
