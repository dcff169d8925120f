/** The board's slice in memory and on disk, and the effect of the voter's messages on it. */
import { type SliceMessage, type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { arcOf, ringPositionOf, shortArcsOf } from "#protocol/fleet-digest.ts";
import type { SliceStore } from "../ports/slice-store.ts";
import type { SliceObjects } from "../slice/slice-view.ts";
import { SliceInventory } from "./slice-inventory.ts";

/** Fewer Nodes cost hardly more than their digests. */
const comparedNodesMin = 10;

export class SliceHolder {
  readonly #store: SliceStore;
  #objects = new Map<string, SliceObject>();
  #inventory = new SliceInventory([]);
  #digest = "";
  #known = false;

  constructor(store: SliceStore) {
    this.#store = store;
  }

  async load(): Promise<void> {
    const objects = await this.#store.load();
    if (objects === undefined) return;
    this.#known = true;
    this.#setObjects(new Map(objects.map((object) => [sliceKey(object), object])));
  }

  /** False until the board has received its slice once, in this process or an earlier one. */
  get known(): boolean {
    return this.#known;
  }

  get objects(): SliceObjects {
    return this.#objects;
  }

  /** The digest of the slice; empty while the slice is unknown, which equals no slice's digest. */
  get digest(): string {
    return this.#digest;
  }

  /** See `Hello.nodeArcs`. */
  nodeArcs(): string[] | undefined {
    const nodes = this.#nodes();
    return nodes.length < comparedNodesMin ? undefined : [...shortArcsOf(nodes)];
  }

  /**
   * Applies the next message, and writes only changes to disk. `inStep` tells whether the board now has the same slice
   * as the voter. If not, it must request the whole slice.
   */
  async applyMessage(message: SliceMessage): Promise<{ readonly changed: boolean; readonly inStep: boolean }> {
    if (message.type === "current") return { changed: false, inStep: message.digest === this.#digest };
    if (message.digest === this.#digest) return { changed: false, inStep: true };
    if (message.type === "whole") {
      const { sentArcs } = message;
      const kept = this.#nodes().filter((node) => sentArcs?.includes(arcOf(ringPositionOf(sliceKey(node)))) === false);
      const objects = new Map([...kept, ...message.objects].map((object) => [sliceKey(object), object]));
      await this.#store.replace(Array.from(objects.values()));
      this.#known = true;
      this.#setObjects(objects);
    } else {
      if (!this.#known) return { changed: false, inStep: false };
      const next = new Map(this.#objects);
      await this.#store.change(message.upserts, message.removes);
      for (const key of message.removes) {
        this.#inventory.replace(next.get(key), undefined);
        next.delete(key);
      }
      for (const object of message.upserts) {
        this.#inventory.replace(next.get(sliceKey(object)), object);
        next.set(sliceKey(object), object);
      }
      this.#objects = next;
      this.#digest = this.#inventory.digest;
    }
    return { changed: true, inStep: message.digest === this.#digest };
  }

  #nodes(): readonly SliceObject[] {
    return Array.from(this.#objects.values()).filter(({ kind }) => kind === "Node");
  }

  #setObjects(objects: Map<string, SliceObject>): void {
    this.#objects = objects;
    this.#inventory = new SliceInventory(objects.values());
    this.#digest = this.#inventory.digest;
  }
}
