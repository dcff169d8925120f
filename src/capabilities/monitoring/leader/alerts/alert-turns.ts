/** Holds back the alerts of a noisy source, so that it cannot use up what the receiver accepts in a day. None is lost by that. */
import { lifetimes } from "#lib/lifetimes.ts";
import { Rates } from "#lib/rates.ts";
import type { Alert } from "../../contract/alert-receiver.ts";

export interface Turn {
  /** The alerts whose beginning or end may be sent now. */
  readonly alerts: readonly Alert[];
  /** The delay until the next of the others may; `Infinity` if there is none. */
  readonly againMs: number;
}

const { burstMax, refillMs } = lifetimes.alertSource;

export class AlertTurns {
  readonly #rates = new Rates({ burst: burstMax, refillMs });
  /** The news that has had its turn, and is not delivered yet. */
  #released: ReadonlySet<string> = new Set();

  /** A turn releases all that its source has to tell by then. */
  take(alerts: readonly Alert[], monotonicMs: number): Turn {
    const news = alerts.filter(({ isSent, endsAt }) => isSent !== true || endsAt !== undefined);
    const released = news.filter((alert) => this.#released.has(nameNews(alert)));
    const held = news.filter((alert) => !this.#released.has(nameNews(alert)));
    let againMs = Number.POSITIVE_INFINITY;
    for (const [source, own] of Map.groupBy(held, nameSource)) {
      const waitMs = this.#rates.waitMs(source, monotonicMs);
      if (waitMs > 0) againMs = Math.min(againMs, waitMs);
      else {
        this.#rates.spend(source, monotonicMs);
        released.push(...own);
      }
    }
    this.#released = new Set(released.map(nameNews));
    // A problem's earlier incident may have had another severity, and its end must not come after the new beginning.
    const latest = new Map(news.flatMap((alert, index) => (released.includes(alert) ? [[alert.problem, index]] : [])));
    return { alerts: news.filter(({ problem }, index) => index <= (latest.get(problem) ?? -1)), againMs };
  }
}

/** A namespace's critical alerts do not wait for its warnings. Outside namespaces, each problem is a source. */
function nameSource({ namespace, severity, problem }: Alert): string {
  return namespace === undefined ? problem : `${namespace} ${severity}`;
}

function nameNews({ id, endsAt }: Alert): string {
  return `${id} ${endsAt ?? ""}`;
}
