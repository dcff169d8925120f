/**
 * Boards whose Node is not Ready, and for how long. Times come from the leader's monotonic clock, because wall clocks
 * of boards jump.
 */
import { isNodeReady, type Node } from "#api/kinds/node.ts";

/** The names of the Nodes that are not Ready. */
export function notReadyBoardNames(nodes: Iterable<Node>): ReadonlySet<string> {
  return new Set(Array.from(nodes).flatMap((node) => (isNodeReady(node) ? [] : [node.metadata.name])));
}

export class AwayBoards {
  readonly #sinceMs = new Map<string, number>();

  /** Records the current state of a board; `node` is undefined if its Node was deleted. */
  recordBoard(name: string, node: Node | undefined, monotonicMs: number): void {
    if (node === undefined || isNodeReady(node)) this.#sinceMs.delete(name);
    else if (!this.#sinceMs.has(name)) this.#sinceMs.set(name, monotonicMs);
  }

  /** Returns how long each board has been not Ready, in milliseconds, by board name. */
  awayMs(monotonicMs: number): ReadonlyMap<string, number> {
    return new Map(Array.from(this.#sinceMs, ([name, sinceMs]) => [name, monotonicMs - sinceMs]));
  }
}
