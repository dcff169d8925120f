/** The patches with which the command line and the dashboard control an Upgrade. */
import type { Upgrade } from "./upgrade.ts";

/** The fields of an Upgrade that are needed here; the dashboard reads no more. */
interface Steered {
  readonly metadata: Pick<Upgrade["metadata"], "uid">;
  readonly spec: Pick<Upgrade["spec"], "paused" | "attempt" | "skip" | "evenIfBusy" | "approved" | "back">;
  readonly status: {
    readonly phase?: string | undefined;
    readonly approval?: string | undefined;
    readonly boards?: readonly { readonly state: string }[] | undefined;
  };
}

export type Steering = "pause" | "resume" | "approve" | "back";

/** Returns a merge patch for exactly this object, or the reason why none is needed. The lists add boards. */
export function upgradeControlPatch(
  upgrade: Steered,
  how: Steering,
  skip: readonly string[] = [],
  evenIfBusy: readonly string[] = [],
) {
  const change = computeSpecChange(upgrade, how, skip, evenIfBusy);
  return typeof change === "string" ? change : { metadata: { uid: upgrade.metadata.uid }, spec: change };
}

function computeSpecChange(
  { spec, status }: Steered,
  how: Steering,
  skip: readonly string[],
  evenIfBusy: readonly string[],
): Partial<Upgrade["spec"]> | string {
  const { phase, approval, boards = [] } = status;
  const isOver = phase === "Complete" || phase === "Undone";
  switch (how) {
    case "pause":
      return isOver && boards.every(({ state }) => state === "Done" || state === "Skipped")
        ? "the upgrade has ended"
        : { paused: true };
    case "resume": {
      const hasFailed = phase === "Stopped" || phase === "Refused";
      if (!hasFailed && !spec.paused && skip.length + evenIfBusy.length === 0)
        return "the upgrade is neither paused nor stopped";
      const skipped = skip.length === 0 ? {} : { skip: [...new Set([...(spec.skip ?? []), ...skip])] };
      const forced =
        evenIfBusy.length === 0 ? {} : { evenIfBusy: [...new Set([...(spec.evenIfBusy ?? []), ...evenIfBusy])] };
      return { paused: false, attempt: spec.attempt + Number(hasFailed), ...skipped, ...forced };
    }
    case "approve":
      return approval === undefined
        ? "no stage waits for approval"
        : { approved: [...(spec.approved ?? []), approval] };
    case "back":
      return spec.back ? "the upgrade has already been rolled back" : { back: true, paused: false };
  }
}
