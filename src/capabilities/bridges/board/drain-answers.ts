/** Tells the board's drain which bridges have a backlog. Each answers once, so that passing messages cause no writes. */
import type { Node } from "#api/kinds/node.ts";
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";
import { hasBacklog } from "../contract/bridge-summary.ts";

/** Messages that are on their way either leave within this time, or become a backlog. */
const inTransitMsMax = 6_000;

export class DrainAnswers {
  #asked: { readonly id: string; readonly sinceMs: number; readonly answers: Map<string, boolean> } | undefined;

  get isAsked(): boolean {
    return this.#asked !== undefined;
  }

  /** The question stands once the drain has evicted its pods, because those may publish until they end. */
  follow(node: Node | undefined, nowMs: number): void {
    const id = node?.spec.drain?.id;
    const status = id === undefined ? undefined : node?.status.drain;
    if (status === undefined || status.id !== id || status.pods.some(({ state }) => state !== "Evicted"))
      this.#asked = undefined;
    else if (this.#asked?.id !== id) this.#asked = { id: status.id, sinceMs: nowMs, answers: new Map() };
  }

  /** Returns undefined without a question, or without an answer yet. A bridge that does not run has no `figures`. */
  answer(bridge: string, figures: BridgeFigures | undefined, nowMs: number) {
    if (this.#asked === undefined || figures === undefined) return undefined;
    const { id, sinceMs, answers } = this.#asked;
    const isKnown = figures.backlogMessages === 0 || hasBacklog(figures) || nowMs - sinceMs >= inTransitMsMax;
    if (isKnown && !answers.has(bridge)) answers.set(bridge, hasBacklog(figures));
    return answers.has(bridge) ? { id, hasBacklog: answers.get(bridge) === true } : undefined;
  }
}
