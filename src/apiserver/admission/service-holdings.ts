/** The addresses and ports that stored Services have, followed in memory. They are not stored anywhere else. */
import { isService } from "#api/kinds/kind-guards.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { HeldNumbers, type NumbersInUse } from "#api/rules/service-allocation/held-numbers.ts";
import type { Logger } from "#lib/logger.ts";
import { type Revision, type StoreKey, revision as toRevision } from "#store/types.ts";
import { FollowedIndex, type Index } from "../storage/followed-index.ts";
import { collectionPrefix } from "../storage/object-key.ts";
import type { ObjectStore } from "../storage/object-store.ts";

/** The Service addresses and ports that are in use at one store revision. */
export interface ServiceHoldingsAtRevision extends NumbersInUse {
  /** The store revision up to which all Services are included. */
  readonly revision: Revision;
}

export class ServiceHoldings {
  readonly #index: FollowedIndex<Counted>;

  constructor(objects: Pick<ObjectStore, "reader" | "shared">, log: Logger) {
    const prefix = collectionPrefix(serviceResource, undefined);
    this.#index = new FollowedIndex({ objects, prefix, empty: () => new Counted(), log });
  }

  /** Returns the numbers in use from memory. Their `revision` may lag behind this voter's store. */
  current(): Promise<ServiceHoldingsAtRevision> {
    return this.#index.current();
  }

  /** Reads the numbers in use from all Services in the store. */
  readFromStore(): Promise<ServiceHoldingsAtRevision> {
    return this.#index.readFromStore();
  }
}

class Counted implements Index, ServiceHoldingsAtRevision {
  revision = toRevision(0);
  readonly #held = new HeldNumbers();

  put(key: StoreKey, object: ApiObject): void {
    if (isService(object)) this.#held.put(key, object);
  }

  delete(key: StoreKey): void {
    this.#held.delete(key);
  }

  hasAddress(address: number): boolean {
    return this.#held.hasAddress(address);
  }

  hasPort(port: number): boolean {
    return this.#held.hasPort(port);
  }
}
