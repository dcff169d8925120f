/**
 * Compares the elements that each owner, such as a Service, needs in a table with those that the kernel has. Only
 * changed owners are compared, so that a change costs the same however many there are.
 */
import type { Elements } from "./ports.ts";

export interface Difference {
  readonly removes: readonly string[];
  readonly adds: Elements;
  /** The previous data of removed elements. */
  readonly removed: Elements;
}

interface Claim {
  readonly owner: string;
  readonly data: string;
}

export class ElementLedger {
  readonly #owned = new Map<string, Elements>();
  /** The owners that want each element, in order of request. The first one gets the element. */
  readonly #claims = new Map<string, readonly Claim[]>();
  readonly #held = new Map<string, string>();
  readonly #touched = new Set<string>();

  get held(): Elements {
    return this.#held;
  }

  /** Replaces all elements that `owner` needs; none if it is gone. */
  setWanted(owner: string, elements: Elements): void {
    const before = this.#owned.get(owner) ?? new Map<string, string>();
    for (const [id, data] of before) if (elements.get(id) !== data) this.#removeRequest(id, owner);
    for (const [id, data] of elements) if (before.get(id) !== data) this.#addRequest(id, { owner, data });
    if (elements.size > 0) this.#owned.set(owner, elements);
    else this.#owned.delete(owner);
  }

  /** Returns the elements that `owner` wants but another owner holds with different data, each with that owner. */
  findConflicts(owner: string): ReadonlyMap<string, string> {
    const conflicts = new Map<string, string>();
    for (const [id, data] of this.#owned.get(owner) ?? []) {
      const first = this.#claims.get(id)?.[0];
      if (first !== undefined && first.data !== data) conflicts.set(id, first.owner);
    }
    return conflicts;
  }

  /** Picks one sample element from each of the named nftables maps, among the elements written to the kernel. */
  sampleElements(maps: readonly string[]): Elements {
    const samples = new Map<string, string>();
    for (const map of maps) {
      for (const [id, data] of this.#held) {
        if (!id.startsWith(`${map} `)) continue;
        samples.set(id, data);
        break;
      }
    }
    return samples;
  }

  /** Sets the elements that the kernel has, and marks all elements for comparison. */
  setKernelElements(elements: Elements): void {
    this.#held.clear();
    for (const [id, data] of elements) this.#held.set(id, data);
    for (const id of [...this.#held.keys(), ...this.#claims.keys()]) this.#touched.add(id);
  }

  /**
   * Returns the difference and records it as applied. The caller applies it to the kernel, and calls `setKernelElements` if that
   * fails.
   */
  takeDifference(): Difference {
    const removes: string[] = [];
    const removed = new Map<string, string>();
    const adds = new Map<string, string>();
    for (const id of this.#touched) {
      const wanted = this.#claims.get(id)?.[0]?.data;
      const held = this.#held.get(id);
      if (wanted === held) continue;
      if (held !== undefined) {
        removes.push(id);
        removed.set(id, held);
        this.#held.delete(id);
      }
      if (wanted !== undefined) {
        adds.set(id, wanted);
        this.#held.set(id, wanted);
      }
    }
    this.#touched.clear();
    return { removes, adds, removed };
  }

  #addRequest(id: string, claim: Claim): void {
    this.#claims.set(id, [...(this.#claims.get(id) ?? []), claim]);
    this.#touched.add(id);
  }

  #removeRequest(id: string, owner: string): void {
    const left = (this.#claims.get(id) ?? []).filter((claim) => claim.owner !== owner);
    if (left.length > 0) this.#claims.set(id, left);
    else this.#claims.delete(id);
    this.#touched.add(id);
  }
}
