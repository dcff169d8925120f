/** The real history of a fixture fleet: it is stored, read with the user's roles, and published. */
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import type { HistoryDraft } from "#capabilities/history/contract/draft.ts";
import { historyApiPlugin } from "#capabilities/history/leader/api-plugin.ts";
import { publishHistory } from "#capabilities/history/leader/read/publish-history.ts";
import { FleetHistory } from "#capabilities/history/leader/record/fleet-history.ts";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import type { TelemetryBroker } from "#platform/mqtt/telemetry/telemetry-broker.ts";
import type { SingleVoterStore } from "#test/support/single-voter-store.ts";

const tools = { clock: systemClock, log: silentLogger };

export class FixtureHistory implements Disposable {
  readonly #closing = new AbortController();
  #history: FleetHistory | undefined;

  /** Begins to keep the history in this store. */
  open(store: SingleVoterStore): ApiPlugin {
    this.#history = new FleetHistory(store, tools, this.#closing.signal);
    return historyApiPlugin(this.#history);
  }

  publishTo(broker: TelemetryBroker, fleet: string): void {
    const outlets = { hasReaders: true, publish: broker.publish.bind(broker) };
    void publishHistory(this.#opened, { ...tools, fleet, outlets }, this.#closing.signal);
  }

  /** The entries are written a few seconds later. */
  record(...drafts: readonly HistoryDraft[]): void {
    for (const draft of drafts) this.#opened.record(draft);
  }

  get #opened(): FleetHistory {
    if (this.#history === undefined) throw new Error("the history has no store yet");
    return this.#history;
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
  }
}
