/**
 * Receives the boards' reports. Applies them in order, acknowledges them when they are committed, and repeats failed
 * items.
 */

import { ApiError } from "#api/api-error.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { Environment } from "#client/controller.ts";
import { isConflict } from "#client/refusal.ts";
import { backoffMs } from "#lib/backoff.ts";
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { Ack, BoardLinks, Report, ReportItem } from "#protocol/board-link.ts";
import type { SliceHooks } from "../slice-hooks.ts";
import type { Turns } from "../turns.ts";
import { applyItem } from "./apply-item.ts";

/**
 * Number of items written at the same time. Items of one report concern different objects, and the log stores many with
 * one write to the disk.
 */
const writesMax = 16;
const retry = { delayMsMin: 100, delayMsMax: 5000 };

interface Desk {
  readonly session: string;
  readonly ended: AbortController;
  /** Reports up to this number are committed; −1 if there are none. */
  committed: number;
  /** The report that is being applied, so that a repeated one is not applied at the same time. */
  applying: number | undefined;
}

export interface ReportReceiverOptions extends Environment {
  readonly client: ApiClient;
  readonly links: Pick<BoardLinks, "send">;
  readonly turns: Turns;
  readonly cachedPod: (namespace: string, name: string) => Pod | undefined;
  readonly nodesWithKey: (key: string) => readonly Node[];
  readonly hooks: readonly SliceHooks[];
}

export class ReportReceiver {
  readonly #options: ReportReceiverOptions;
  readonly #desks = new Map<string, Desk>();

  constructor(options: ReportReceiverOptions) {
    this.#options = options;
  }

  startSession(board: string, session: string): void {
    this.endSession(board);
    this.#desks.set(board, { session, ended: new AbortController(), committed: -1, applying: undefined });
  }

  endSession(board: string): void {
    this.#desks.get(board)?.ended.abort(new Error("the session ended"));
    this.#desks.delete(board);
  }

  endAll(): void {
    for (const board of Array.from(this.#desks.keys())) this.endSession(board);
  }

  /**
   * Reports of a session are numbered from 0. After a gap nothing is acknowledged, and the board starts a new session.
   */
  receive(board: string, report: Report): void {
    const desk = this.#desks.get(board);
    if (desk === undefined || desk.session !== report.session || desk.applying !== undefined) return;
    if (report.sequence <= desk.committed) {
      // Acknowledge again: the board has repeated the report because the first acknowledgement was lost.
      this.#acknowledge(board, desk);
      return;
    }
    if (report.sequence !== desk.committed + 1) return;
    desk.applying = report.sequence;
    this.#options.turns.enqueue(() => this.#applyReport(board, desk, report));
  }

  async #applyReport(board: string, desk: Desk, report: Report): Promise<void> {
    const { signal } = desk.ended;
    // The board's own Node first, because its pods refer to it.
    const nodeFirst = report.items.toSorted((a, b) => Number(b.type === "node") - Number(a.type === "node"));
    const nodes = nodeFirst.filter((item) => item.type === "node");
    for (const item of nodes) await this.#applyUntilDone(board, item, signal);
    const others = nodeFirst.slice(nodes.length);
    await inParallel(others, writesMax, (item) => this.#applyUntilDone(board, item, signal));
    if (signal.aborted) return;
    desk.committed = report.sequence;
    desk.applying = undefined;
    this.#acknowledge(board, desk);
  }

  /** Applies one item, and never throws. A refused item is dropped; other failures are retried until the session ends. */
  async #applyUntilDone(board: string, item: ReportItem, signal: AbortSignal): Promise<void> {
    const { client, cachedPod, nodesWithKey, hooks, clock, random, log } = this.#options;
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      try {
        const refusal = await applyItem(
          { client, board, cachedPod, nodesWithKey, hooks, nowMs: epochMs(clock.now()), signal },
          item,
        );
        if (refusal !== undefined) log.warn("report refused", { board, type: item.type, reason: refusal.why });
        return;
      } catch (error) {
        if (signal.aborted) return;
        if (isPermanentError(error)) {
          log.warn("report refused", { board, type: item.type, reason: messageOf(error) });
          return;
        }
        if (!isConflict(error))
          log.debug("cannot write a board's report yet, will retry", {
            board,
            type: item.type,
            reason: messageOf(error),
          });
        await delay(clock, backoffMs(retry, attempt, random), signal).catch(() => {});
      }
    }
  }

  #acknowledge(board: string, desk: Desk): void {
    const ack: Ack = { session: desk.session, sequence: desk.committed };
    this.#options.links.send(board, "ack", new TextEncoder().encode(JSON.stringify(ack)));
  }
}

/** Whether the API has refused the item permanently, so that a retry is useless. */
function isPermanentError(error: unknown): boolean {
  return (
    error instanceof ApiError && ["BadRequest", "Forbidden", "Invalid", "RequestEntityTooLarge"].includes(error.reason)
  );
}
