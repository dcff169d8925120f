import type { Node } from "#api/kinds/node.ts";
import { runsPreviousRelease } from "./runs-previous-release.ts";

/** A board of 0.9.0 does not apply its own values itself. Continues "the change"; undefined for any other board. */
export function explainUnappliedValue(node: Node): string | undefined {
  return runsPreviousRelease(node)
    ? "waits for the board's upgrade, and then for the service's next update"
    : undefined;
}
