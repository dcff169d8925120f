/** The figures of the benchmark `fleet`: each is printed as soon as it is known, and all together in a table at the end. */
import type { BenchRun } from "../bench-run.ts";
import { notMeasured, numberText, table } from "../figures.ts";
import type { BoardUse } from "./board-meter.ts";
import { type ConnectionTimes, connectSecondsMax } from "./first-connection.ts";

/** One lab of the benchmark. */
export interface FleetCase {
  readonly layout: string;
  /** All boards, simulated ones too. */
  readonly size: number;
  readonly build: string;
}

type Row = FleetCase & { readonly figure: string; readonly value: number };

const monthSeconds = 30 * 86_400;

export class FleetFigures {
  readonly #bench: BenchRun;
  readonly #rows: Row[] = [];

  constructor(bench: BenchRun) {
    this.#bench = bench;
  }

  noteIdle(fleet: FleetCase, who: string, use: BoardUse): void {
    this.#note(
      fleet,
      `idle ${who}`,
      { "B/s": use.bytes / use.seconds, ...idleCosts(use) },
      kindsText(use, use.seconds),
    );
  }

  noteMetered(fleet: FleetCase, use: BoardUse): void {
    const divisor = (use.seconds / monthSeconds) * 1e6;
    this.#note(
      fleet,
      "idle metered board",
      { "MB a month": use.bytes / divisor, ...idleCosts(use) },
      kindsText(use, divisor),
    );
  }

  noteRollout(fleet: FleetCase, who: string, use: BoardUse): void {
    const values = { kB: use.bytes / 1e3, "processor s": use.cpuSeconds, "MB of memory": use.memoryMb };
    this.#note(fleet, `rollout, ${who}`, values, kindsText(use, 1e3));
  }

  noteRolloutTime(fleet: FleetCase, seconds: number): void {
    this.#note(fleet, "rollout", { s: seconds }, "");
  }

  noteConnections(fleet: FleetCase, { firstMs, laterMs }: ConnectionTimes, remark: string): void {
    this.#note(
      fleet,
      "connection between sites",
      { "ms for the first": firstMs, "ms for a later one": laterMs },
      remark,
    );
  }

  /** A table for each layout: a column for each build and size, and the ratio of a build's largest size to its smallest. */
  printTables(): void {
    for (const [layout, rows] of Map.groupBy(this.#rows, (row) => row.layout)) {
      const builds = [...new Set(rows.map(({ build }) => build))];
      const sizes = [...new Set(rows.map(({ size }) => size))].sort((a, b) => a - b);
      const hasRatio = sizes.length > 1;
      const head = builds.flatMap((build) => [
        ...sizes.map((size) => `${build}, ${size}`),
        ...(hasRatio ? [`${sizes.at(-1)} to ${sizes[0]}`] : []),
      ]);
      const lines = Array.from(
        Map.groupBy(rows, (row) => row.figure),
        ([figure, found]) => {
          const cells = builds.flatMap((build) => {
            const values = sizes.map((size) => found.find((row) => row.build === build && row.size === size)?.value);
            return [...values.map(valueText), ...(hasRatio ? [ratioText(values)] : [])];
          });
          return [figure, ...cells];
        },
      );
      console.log(`\n${table([layout, ...head], lines)}`);
    }
  }

  #note(fleet: FleetCase, subject: string, values: Readonly<Record<string, number>>, remark: string): void {
    const { layout, size, build } = fleet;
    const title = `${layout}, ${size} boards, ${build}: ${subject}`;
    const texts = Object.entries(values).map(([unit, value]) => `${valueText(value)} ${unit}`);
    console.log(`${title}: ${texts.join(", ")}${remark === "" ? "" : ` (${remark})`}`);
    for (const [unit, value] of Object.entries(values)) {
      this.#rows.push({ layout, size, build, figure: `${subject}: ${unit}`, value });
      this.#bench.report(`${title}: ${unit}`, { ours: Number.isFinite(value) ? [value] : [] });
    }
  }
}

function idleCosts({ cpuSeconds, seconds, memoryMb }: BoardUse): Record<string, number> {
  return { "% of a core": (100 * cpuSeconds) / seconds, "MB of memory": memoryMb };
}

function kindsText({ bytes, mqttBytes, apiBytes, udpBytes }: BoardUse, divisor: number): string {
  // The counters are not read at quite the same moment.
  const other = Math.max(0, bytes - mqttBytes - apiBytes - udpBytes);
  const parts = Object.entries({ MQTT: mqttBytes, UDP: udpBytes, API: apiBytes, other });
  return parts.map(([kind, part]) => `${kind} ${numberText(part / divisor)}`).join(", ");
}

function valueText(value: number | undefined): string {
  if (value === undefined) return notMeasured;
  return Number.isFinite(value) ? numberText(value) : `over ${numberText(connectSecondsMax * 1_000)}`;
}

function ratioText(values: readonly (number | undefined)[]): string {
  const ratio = (values.at(-1) ?? Number.NaN) / (values[0] ?? Number.NaN);
  return Number.isFinite(ratio) ? ratio.toFixed(2) : "–";
}
