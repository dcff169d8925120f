/** Reports download progress: rarely as events, and often on the pods' telemetry topics, which are never stored. */

import type { EventRecorder } from "#agent/events/event-recorder.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { byteText } from "#lib/byte-text.ts";
import type { Clock } from "#lib/clock.ts";
import type { PodDownload } from "#protocol/telemetry/carriers.ts";
import type { FetchProgress } from "./ports.ts";

export interface DownloadsOptions {
  readonly clock: Clock;
  readonly events: Pick<EventRecorder, "record">;
  /** Receives all current downloads, at most once per `everyMs`. */
  readonly telemetry?: { readonly everyMs: number; send(downloads: PodDownload[]): void } | undefined;
}

export interface Download extends Disposable {
  progress(progress: FetchProgress): void;
  /** Returns the result of a step that depends on the registry. An event explains a long wait for the first data. */
  awaitRegistry<T>(step: Promise<T>): Promise<T>;
}

/** Minimum time between events. An event is due at each quarter of a download. */
const eventMsMin = 10_000;
/** A registry that is out of reach fails sooner, so a longer wait means that it holds its answer. */
const explainAfterMs = 15_000;

export class Downloads {
  readonly #options: DownloadsOptions;
  readonly #current = new Map<Download, PodDownload>();
  #isDue = false;
  #hasSent = false;

  constructor(options: DownloadsOptions) {
    this.#options = options;
  }

  /** Whether an image of the pod is being downloaded. */
  isUnderWay({ metadata: { namespace, name } }: Pod): boolean {
    return this.#current.values().some((download) => download.namespace === namespace && download.pod === name);
  }

  /** Starts tracking a download. Nothing is reported until it makes progress. */
  begin(pod: Pod, container: string, image: string): Download {
    const { clock, events } = this.#options;
    const { namespace = "", name } = pod.metadata;
    const record = (type: "Normal" | "Warning", reason: string, message: string) =>
      events.record(pod, type, reason, message, container);
    let last: { readonly quarter: number; readonly atMs: number } | undefined;
    let wasInterrupted = false;
    let firstBytes: number | undefined;
    let hasData = false;
    const download: Download = {
      awaitRegistry(step) {
        const message = `Waiting for the registry or mirror of "${image}": a cache that first copies the image may take 10 minutes`;
        return step.finally(clock.after(explainAfterMs, () => hasData || record("Normal", "Pulling", message)));
      },
      progress: (progress) => {
        const { bytes, totalBytes, source, problem } = progress;
        firstBytes ??= bytes;
        hasData = bytes > firstBytes || bytes === totalBytes;
        const now = { quarter: Math.floor((4 * bytes) / totalBytes), atMs: clock.monotonicMs() };
        const amounts = () => `${byteText(bytes)} of ${byteText(totalBytes)}`;
        if (last === undefined) record("Normal", "Pulling", `Pulling image "${image}"`);
        const isNews =
          last !== undefined && now.quarter > last.quarter && now.quarter < 4 && now.atMs - last.atMs >= eventMsMin;
        if (isNews) record("Normal", "Pulling", `Pulling image "${image}": ${amounts()}, from ${source}`);
        if (isNews || last === undefined) last = now;
        if (problem !== undefined && !wasInterrupted)
          record(
            "Warning",
            "PullInterrupted",
            `The pull of "${image}" waits at ${amounts()}, and will go on: ${problem}`,
          );
        wasInterrupted ||= problem !== undefined;
        this.#current.set(download, { namespace, pod: name, image, ...progress });
        this.#scheduleTelemetry();
      },
      [Symbol.dispose]: () => {
        if (this.#current.delete(download)) this.#scheduleTelemetry();
      },
    };
    return download;
  }

  #scheduleTelemetry(): void {
    const { clock, telemetry } = this.#options;
    if (this.#isDue || telemetry === undefined) return;
    this.#isDue = true;
    clock.after(telemetry.everyMs, () => {
      this.#isDue = false;
      if (this.#hasSent || this.#current.size > 0) telemetry.send([...this.#current.values()]);
      this.#hasSent = this.#current.size > 0;
    });
  }
}
