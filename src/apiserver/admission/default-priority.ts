/** The default PriorityClass, kept in memory because every new pod that names no class needs it. */
import { isPriorityClass } from "#api/kinds/kind-guards.ts";
import { type PriorityClass, priorityClassResource } from "#api/kinds/scheduling/priority-class.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Logger } from "#lib/logger.ts";
import { type StoreKey, revision as toRevision } from "#store/types.ts";
import { FollowedIndex, type Index } from "../storage/followed-index.ts";
import { collectionPrefix } from "../storage/object-key.ts";
import type { ObjectStore } from "../storage/object-store.ts";

export class DefaultPriority {
  readonly #index: FollowedIndex<Defaults>;

  constructor(objects: Pick<ObjectStore, "reader" | "shared">, log: Logger) {
    const prefix = collectionPrefix(priorityClassResource, undefined);
    this.#index = new FollowedIndex({ objects, prefix, empty: () => new Defaults(), log });
  }

  /** Returns the default class from memory. It may lag slightly behind this voter's store, as in Kubernetes. */
  async current(): Promise<PriorityClass | undefined> {
    return (await this.#index.current()).lowest;
  }

  /** Reads the default class from this voter's store. */
  async readFromStore(): Promise<PriorityClass | undefined> {
    return (await this.#index.readFromStore()).lowest;
  }
}

/** The default classes: one at most, unless two voters have accepted one each at the same time. */
class Defaults implements Index {
  revision = toRevision(0);
  readonly #classes = new Map<StoreKey, PriorityClass>();

  put(key: StoreKey, object: ApiObject): void {
    if (isPriorityClass(object) && object.globalDefault === true) this.#classes.set(key, object);
    else this.#classes.delete(key);
  }

  delete(key: StoreKey): void {
    this.#classes.delete(key);
  }

  /** The default class with the lowest priority. */
  get lowest(): PriorityClass | undefined {
    return Array.from(this.#classes.values()).sort((one, other) => one.value - other.value)[0];
  }
}
