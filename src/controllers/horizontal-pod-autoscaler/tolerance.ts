/** How far a metric may be from its target before anything is scaled, as a share of the target. */
import type { ScalingBehavior } from "#api/kinds/autoscaling/scaling-behavior.ts";
import { quantityMilliValue } from "#api/meta/quantity.ts";

export interface Tolerance {
  readonly up: number;
  readonly down: number;
}

const usual = 0.1;

export function toleranceOf(behavior: ScalingBehavior | undefined): Tolerance {
  const share = (text: string | undefined) => (text === undefined ? usual : quantityMilliValue(text) / 1000);
  return { up: share(behavior?.scaleUp?.tolerance), down: share(behavior?.scaleDown?.tolerance) };
}

/** Whether a metric is close enough to its target to skip scaling. `ratio` is the metric divided by the target. */
export function isWithinTolerance(ratio: number, { up, down }: Tolerance): boolean {
  return ratio >= 1 - down && ratio <= 1 + up;
}
