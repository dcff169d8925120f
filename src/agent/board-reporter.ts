/** Sends the board's reports, events, Node and health changes to the fleet. */
import { Feed } from "#lib/feed.ts";
import type { Logger } from "#lib/logger.ts";
import { describeRow } from "#lib/parts/fault.ts";
import type { HealthChange, HealthTable } from "#lib/parts/health-table.ts";
import type { ReportItem } from "#protocol/board-link.ts";
import { EventRecorder, type EventSubject } from "./events/event-recorder.ts";
import { NodeReporter, type NodeReporterOptions } from "./node/node-reporter.ts";

export interface BoardReporterOptions extends NodeReporterOptions {
  readonly health: HealthTable;
  readonly hasUnsent: () => boolean;
  readonly log: Logger;
  readonly onError: (error: unknown) => void;
}

export class BoardReporter {
  /** Sends the item as soon as the link allows. It replaces older queued items about the same object. */
  readonly report: (item: ReportItem) => void;
  /** Whether a voter has yet to acknowledge a report. */
  readonly hasUnsent: () => boolean;
  readonly events: EventRecorder;
  readonly node: NodeReporter;
  /** The board's Node as the subject of events. Its name is also used as its uid, as clients expect. */
  readonly ownNode: EventSubject;
  /** Sent when another machine has reported in this board's name. Parts then send their reports again. */
  readonly overwritten: Feed<void>;
  readonly #log: Logger;

  constructor(options: BoardReporterOptions) {
    const { node, clock, report, health, log, onError } = options;
    this.report = report;
    this.hasUnsent = options.hasUnsent;
    this.events = new EventRecorder(node, clock, report);
    this.node = new NodeReporter(options);
    this.ownNode = { kind: "Node", name: node, uid: node };
    this.overwritten = new Feed(onError);
    this.#log = log;
    health.onChange((change) => this.#reportHealthChange(change));
  }

  #reportHealthChange(change: HealthChange): void {
    if (change.type === "repaired") {
      const { part, damage, count } = change;
      if ((count & (count - 1)) === 0) this.#log.warn("a part of the board was repaired", { part, damage, count });
      this.events.recordForSubject(this.ownNode, "Warning", "Repaired", `${part}: ${damage}; this has been repaired`);
      return;
    }
    const { part, reason, message, remedy } = change.row;
    if (change.type === "shown") {
      this.#log.warn("a part of the board does not work", { part, reason, message, remedy });
      this.events.recordForSubject(this.ownNode, "Warning", reason, describeRow(change.row));
    } else if (change.type === "cleared") {
      this.#log.info("a part of the board works again", { part, reason });
      this.events.recordForSubject(this.ownNode, "Normal", "Recovered", `${part}: ${reason} is over`);
    }
    this.node.update();
  }
}
