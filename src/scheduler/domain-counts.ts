/**
 * Counts pods by topology domain. All boards with the same value of a label form one domain: a room, a rack, or a
 * single board.
 */
import type { Node } from "#api/kinds/node.ts";
import { ownValue } from "#lib/own-value.ts";

export class DomainCounts {
  readonly #byKey = new Map<string, Map<string, number>>();

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  /** Adds `amount` to the board's domain. Does nothing if the board lacks the label. */
  add({ metadata }: Node, topologyKey: string, amount: number): void {
    const place = ownValue(metadata.labels, topologyKey);
    if (place === undefined) return;
    const counts = this.#byKey.getOrInsertComputed(topologyKey, () => new Map());
    counts.set(place, (counts.get(place) ?? 0) + amount);
  }

  /** Returns the count of the board's domain; 0 if nothing was counted there. */
  countFor({ metadata }: Node, topologyKey: string): number {
    const place = ownValue(metadata.labels, topologyKey);
    return (place !== undefined && this.#byKey.get(topologyKey)?.get(place)) || 0;
  }

  /** The sum over all domains that the board belongs to. */
  sumOfDomains(node: Node): number {
    return this.#byKey.keys().reduce((sum, topologyKey) => sum + this.countFor(node, topologyKey), 0);
  }

  /** The counts of all domains of the label. */
  allCounts(topologyKey: string): readonly number[] {
    return Array.from(this.#byKey.get(topologyKey)?.values() ?? []);
  }
}
