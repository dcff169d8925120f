/** The part of a gate that all workloads share: see `update-gates.ts`. */

export interface Gate {
  /** The versions whose revisions must not be deleted. */
  readonly versions: ReadonlySet<string>;
  /** Time until the gate may open although no object changes. */
  recheckMs(): number | undefined;
}
