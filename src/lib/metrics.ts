/** Counters, gauges and histograms in memory, and their text for Prometheus. A plain board loads this at its first scrape. */
import { Counter, Histogram, Registry } from "@prometheus-io/client";
import type { WorkTimes } from "./work-times.ts";

export const metricsContentType = "text/plain; version=0.0.4; charset=utf-8";

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Values that are kept elsewhere. As usual in Prometheus, a name that ends in `_total` is a counter's, and any other a gauge's. */
export interface MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly samples: readonly Sample[];
}

export class MetricRegistry {
  /** Where measured work reports that it runs, if the event loop is watched. */
  readonly work: WorkTimes | undefined;
  readonly #counters = new Map<string, Counter<string>>();
  readonly #histograms = new Map<string, Histogram<string>>();
  readonly #readers = new Map<string, () => MetricFamily>();

  constructor(work?: WorkTimes) {
    this.work = work;
  }

  counter(name: string, help: string, labels: Sample["labels"] = {}): Counter.Internal {
    const create = () => new Counter({ name, help, labelNames: Object.keys(labels), registers: [] });
    const series = this.#counters.getOrInsertComputed(name, create).labels(labels);
    // A series is shown from its first value on.
    series.inc(0);
    return series;
  }

  histogram(name: string, help: string, buckets: number[], labels: Sample["labels"] = {}): Histogram.Internal<string> {
    const create = () => new Histogram({ name, help, buckets, labelNames: Object.keys(labels), registers: [] });
    return this.#histograms.getOrInsertComputed(name, create).labels(labels);
  }

  /** Calls `read` for each scrape. A second registration replaces the first, as when the voter is started again under a new id. */
  collect(name: string, help: string, read: () => number, labels: Sample["labels"] = {}): void {
    this.#readers.set(JSON.stringify([name, labels]), () => ({ name, help, samples: [{ labels, value: read() }] }));
  }

  /** Prometheus' text of all metrics, and of the `further` ones. */
  render(further: readonly MetricFamily[] = []): Promise<string> {
    const families = [...this.#readers.values().map((read) => read()), ...further].map(({ name, help, samples }) => {
      return { name, help, type: name.endsWith("_total") ? "counter" : "gauge", values: samples, aggregator: "first" };
    });
    const registry = Registry.aggregate([families]);
    for (const metric of [...this.#counters.values(), ...this.#histograms.values()]) registry.registerMetric(metric);
    return registry.metrics();
  }
}
