import type { AllowedTraffic } from "#api/rules/network-policy/pod-isolation.ts";
import type { TableChain } from "../element-table/ports.ts";
import { type Direction, trafficRules } from "./traffic-rules.ts";

interface KnownChain extends TableChain {
  readonly direction: Direction;
  /** The allowed traffic from which the rules were rendered. */
  readonly allowed: readonly AllowedTraffic[];
}

/**
 * The chains that accept or drop pods' new connections. Pods with the same rules share a chain. Chains are immutable:
 * changed rules get a new chain, and the pod's map element jumps to it.
 */
export class PolicyChains {
  /** The chains, keyed by their direction and the text of their rules. */
  readonly #byRules = new Map<string, KnownChain>();
  #made = 0;

  get all(): readonly TableChain[] {
    return Array.from(this.#byRules.values());
  }

  /** The name of the chain that allows these connections and no others. */
  nameFor(direction: Direction, allowed: readonly AllowedTraffic[]): string {
    // Reuse the chain of an identical list without rendering it again. Pods with the same policies share a list.
    for (const chain of this.#byRules.values())
      if (chain.direction === direction && hasSameItems(chain.allowed, allowed)) return chain.name;
    const rules = trafficRules(direction, allowed);
    const text = [direction, ...rules].join("\n");
    const known = this.#byRules.get(text);
    if (known !== undefined) return known.name;
    this.#made += 1;
    const chain = { name: `${direction}-${this.#made}`, rules, direction, allowed };
    this.#byRules.set(text, chain);
    return chain.name;
  }

  /** Forgets every chain that is not the target of one of these nftables `jump` verdicts. */
  keepOnlyTargets(verdicts: Iterable<string>): void {
    const used = new Set(verdicts);
    for (const [text, { name }] of this.#byRules) if (!used.has(`jump ${name}`)) this.#byRules.delete(text);
  }
}

function hasSameItems<T>(one: readonly T[], other: readonly T[]): boolean {
  return one.length === other.length && one.every((item, at) => item === other[at]);
}
