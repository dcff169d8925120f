/** An in-memory index of webhooks or admission policies by the kinds that they match, updated by a watch. */
import type { AdmissionRule } from "#api/kinds/admissionregistration/admission-rule.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { Logger } from "#lib/logger.ts";
import { type StoreKey, revision as toRevision } from "#store/types.ts";
import type { ServedKinds } from "../../custom-kinds/served-kinds.ts";
import { FollowedIndex, type Index } from "../../storage/followed-index.ts";
import { collectionPrefix } from "../../storage/object-key.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import { type AskedOperation, matchedVersion } from "./match-rule.ts";

export interface Ruled {
  readonly rules?: readonly AdmissionRule[] | undefined;
  readonly matchPolicy: "Equivalent" | "Exact";
}

/** A webhook or policy whose rules match a request; its selectors and conditions are not checked yet. */
export type Matched<Entry> = Entry & {
  /** The API version in which the webhook or policy sees the object. */
  readonly resource: AnyResource;
};

export interface AskedAbout {
  readonly operation: AskedOperation;
  readonly resource: AnyResource;
  readonly subresource?: string | undefined;
}

/** Admission configuration is exempt from webhooks and policies, so that a user who is locked out can repair it. */
const exemptGroup = "admissionregistration.k8s.io";

/** Holds webhooks or policies, sorted by their objects' names. They run in that order. */
export class RuleIndex<Entry> {
  readonly #kinds: ServedKinds;
  readonly #index: FollowedIndex<Entries<Entry>>;

  /** `entriesOf` extracts the webhooks or policies from a stored object; `ruled` returns the rules of one. */
  constructor(
    {
      objects,
      kinds,
      log,
    }: {
      readonly objects: Pick<ObjectStore, "reader" | "shared">;
      readonly kinds: ServedKinds;
      readonly log: Logger;
    },
    resource: AnyResource,
    entriesOf: (object: ApiObject) => readonly Entry[],
    ruled: (entry: Entry) => Ruled,
  ) {
    const prefix = collectionPrefix(resource, undefined);
    this.#kinds = kinds;
    this.#index = new FollowedIndex({ objects, prefix, empty: () => new Entries(entriesOf, ruled), log });
  }

  /** Whether nothing is configured. Always false until the first request has built the index. */
  get isEmpty(): boolean {
    return this.#index.built?.isEmpty === true;
  }

  /** Returns the entries that match the request; synchronously if none is configured, as in most fleets. */
  findMatching(asked: AskedAbout): readonly Matched<Entry>[] | Promise<readonly Matched<Entry>[]> {
    if (asked.resource.group === exemptGroup || this.isEmpty) return [];
    return this.#findMatching(asked);
  }

  async #findMatching(asked: AskedAbout): Promise<readonly Matched<Entry>[]> {
    const entries = await this.#index.current();
    return entries.isEmpty ? [] : entries.findMatching(asked, () => this.#listServedVersions(asked.resource));
  }

  /** All served versions of the kind, in any group. */
  async #listServedVersions(resource: AnyResource): Promise<readonly AnyResource[]> {
    const stored = storedVersion(resource);
    return (await this.#kinds.all()).filter((other) => storedVersion(other) === stored);
  }
}

function storedVersion(resource: AnyResource): AnyResource {
  return resource.conversion?.stored ?? resource;
}

class Entries<Entry> implements Index {
  revision = toRevision(0);
  readonly #entriesOf: (object: ApiObject) => readonly Entry[];
  readonly #ruled: (entry: Entry) => Ruled;
  readonly #entries = new Map<StoreKey, readonly Entry[]>();
  /** Cached matches by kind, then by operation and subresource. A changed CRD counts as a new kind. */
  #found = new WeakMap<AnyResource, Map<string, readonly Matched<Entry>[]>>();

  constructor(entriesOf: (object: ApiObject) => readonly Entry[], ruled: (entry: Entry) => Ruled) {
    this.#entriesOf = entriesOf;
    this.#ruled = ruled;
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  put(key: StoreKey, object: ApiObject): void {
    this.#entries.set(key, this.#entriesOf(object));
    this.#found = new WeakMap();
  }

  delete(key: StoreKey): void {
    this.#entries.delete(key);
    this.#found = new WeakMap();
  }

  async findMatching(
    { operation, resource, subresource = "" }: AskedAbout,
    versions: () => Promise<readonly AnyResource[]>,
  ): Promise<readonly Matched<Entry>[]> {
    const found = this.#found;
    const ofKind = found.get(resource) ?? new Map<string, readonly Matched<Entry>[]>();
    const key = `${operation} ${subresource}`;
    const known = ofKind.get(key);
    if (known !== undefined) return known;
    const equivalents = await versions();
    const inOrder = [...this.#entries.keys()].sort().flatMap((name) => this.#entries.get(name) ?? []);
    const matching = inOrder.flatMap((entry) => {
      const version = matchedVersion(this.#ruled(entry), { operation, resource, subresource }, equivalents);
      return version === undefined ? [] : [{ ...entry, resource: version }];
    });
    found.set(resource, ofKind.set(key, matching));
    return matching;
  }
}
