/** Names the state of a volume, which its copy plan stores as separate fields (`docs/design/claim-copies.md#states`). */
import { assert } from "#lib/assert.ts";

export interface Takeover {
  readonly from?: string | undefined;
  readonly along?: readonly string[] | undefined;
  readonly epochs?: Readonly<Record<string, number>> | undefined;
}

/** What the keepers do. */
export type CopyingState =
  /** They get passes. `moveTo` also verifies its copy for a move. */
  | { readonly name: "serving"; readonly moveTo: string | undefined }
  /** A command replaces or reads the data, or a move waits for its pods to end. Nothing is copied. */
  | { readonly name: "held"; readonly moveTo: string | undefined }
  /** The pods have stopped, and only `moveTo` gets a pass. */
  | { readonly name: "lastPass"; readonly moveTo: string }
  /** Before a promotion, they refuse passes and report their copies' ages. */
  | { readonly name: "choosing"; readonly moveTo?: undefined };

export type VolumeState =
  | CopyingState
  /** The source turns its copy into the volume. It sends nothing, but may be lost or asked for more `meanwhile`. */
  | { readonly name: "takingOver"; readonly takeover: Takeover; readonly meanwhile: CopyingState };

/** The fields of a `CopyPlan` that store the state. */
interface StateFields {
  readonly stage?: "held" | "lastPass" | "choosing" | undefined;
  readonly takeover?: Takeover | undefined;
  readonly moveTo?: string | undefined;
  readonly standby?: object | undefined;
}

/** Names a combination that no leader writes. A stored plan with one counts as unreadable. */
export function findContradiction({ stage, takeover, moveTo, standby }: StateFields): string | undefined {
  if (stage === "lastPass" && moveTo === undefined) return "a last pass without a move";
  if (stage === "lastPass" && takeover !== undefined) return "a last pass during a takeover";
  if (stage === "choosing" && moveTo !== undefined) return "a move during a promotion";
  return takeover !== undefined && standby !== undefined ? "a standby during a takeover" : undefined;
}

export function assertPossible(plan: StateFields): void {
  const contradiction = findContradiction(plan);
  assert(contradiction === undefined, `a copy plan never has ${contradiction}`);
}

export function stateOf(plan: StateFields): VolumeState {
  const { takeover } = plan;
  return takeover === undefined
    ? copyingStateOf(plan)
    : { name: "takingOver", takeover, meanwhile: copyingStateOf(plan) };
}

/** The state as the keepers see it, whether or not the source is taking over. */
export function copyingStateOf(plan: StateFields): CopyingState {
  assertPossible(plan);
  const { stage, moveTo } = plan;
  if (stage === "choosing") return { name: stage };
  if (stage === "lastPass" && moveTo !== undefined) return { name: stage, moveTo };
  return { name: stage === "held" ? stage : "serving", moveTo };
}

export function isTakingOver(plan: StateFields): boolean {
  return stateOf(plan).name === "takingOver";
}
