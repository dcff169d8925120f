import type { Node } from "#api/kinds/node.ts";

/** Whether the board still has release 0.9.0. False while it has declared nothing. */
export function runsPreviousRelease({ status }: Node): boolean {
  return status.declaredFeatures?.includes("PerBoardClaims") === false;
}
