/** Recognizes the one release that may run beside this one. */
import type { Node } from "#api/kinds/node.ts";

export const previousRelease = "0.9.0";

/** Builds between two releases share a version, so the declared names decide. False while a machine has declared none. */
export function isPreviousRelease(declared: readonly string[] | undefined): boolean {
  return declared?.includes("PerBoardClaims") === false;
}

export function runsPreviousRelease({ status }: Node): boolean {
  return isPreviousRelease(status.declaredFeatures);
}
