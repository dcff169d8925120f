/**
 * Pods that this scheduler has bound but the cache does not show as bound yet. They already use resources of their boards.
 */
import type { Pod } from "#api/kinds/pod.ts";

interface Board {
  /** The pods assumed to be on the board, by uid. */
  readonly assumed: Map<string, Pod>;
  /** The cached result of `withAssumedPods`, valid until the board's pods change. */
  joined: { readonly here: readonly Pod[]; readonly all: readonly Pod[] } | undefined;
}

export class AssumedPods {
  /** The boards that have assumed pods, by name. */
  readonly #boards = new Map<string, Board>();
  readonly #boardNames = new Map<string, string>();

  add(pod: Pod, nodeName: string): void {
    const { uid = "" } = pod.metadata;
    const board = this.#boards.getOrInsertComputed(nodeName, () => ({ assumed: new Map(), joined: undefined }));
    board.assumed.set(uid, { ...pod, spec: { ...pod.spec, nodeName } });
    board.joined = undefined;
    this.#boardNames.set(uid, nodeName);
  }

  has({ metadata: { uid = "" } }: Pod): boolean {
    return this.#boardNames.has(uid);
  }

  delete({ metadata: { uid = "" } }: Pod): void {
    const name = this.#boardNames.get(uid);
    const board = name === undefined ? undefined : this.#boards.get(name);
    if (name === undefined || board === undefined) return;
    this.#boardNames.delete(uid);
    board.assumed.delete(uid);
    board.joined = undefined;
    if (board.assumed.size === 0) this.#boards.delete(name);
  }

  filter(holds: (pod: Pod) => boolean): readonly Pod[] {
    return Array.from(this.#boards.values()).flatMap(({ assumed }) => Array.from(assumed.values()).filter(holds));
  }

  some(holds: (pod: Pod) => boolean): boolean {
    return this.#boards.values().some(({ assumed }) => assumed.values().some(holds));
  }

  /** Returns the board's pods `here` plus its assumed pods. Returns the same array until either changes. */
  withAssumedPods(nodeName: string, here: readonly Pod[]): readonly Pod[] {
    const board = this.#boards.get(nodeName);
    if (board === undefined) return here;
    if (board.joined?.here !== here) {
      const known = new Set(here.map(({ metadata }) => metadata.uid));
      const coming = board.assumed.values().filter(({ metadata }) => !known.has(metadata.uid));
      board.joined = { here, all: [...here, ...coming] };
    }
    return board.joined.all;
  }
}
