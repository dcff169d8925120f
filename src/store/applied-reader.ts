/** Reads and watches of the applied state. */
import type { AppliedState } from "./applied-state.ts";
import type {
  KeyValue,
  RangeRequest,
  RangeResult,
  Revision,
  StoreKey,
  StoreReader,
  WatchBatch,
  WatchRequest,
} from "./types.ts";
import type { Version } from "./version.ts";
import type { WatchHub } from "./watch-hub.ts";

export class AppliedReader implements StoreReader {
  readonly #state: AppliedState;
  readonly #watches: WatchHub;

  constructor(state: AppliedState, watches: WatchHub) {
    this.#state = state;
    this.#watches = watches;
  }

  get revision(): Revision {
    return this.#state.index.revision;
  }

  async get(key: StoreKey): Promise<KeyValue | undefined> {
    const version = this.#state.index.versionAt(key);
    if (version === undefined) return undefined;
    const value = this.#state.valueInMemory(version) ?? (await this.#state.values([version], true))[0];
    return keyValue(version, value);
  }

  async range(request: RangeRequest): Promise<RangeResult> {
    const { index } = this.#state;
    const { prefix, after } = request;
    const at = request.revision ?? index.revision;
    index.requireReadable(at);
    const versions: Version[] = [];
    let more = false;
    for (const version of index.range(prefix, after, at)) {
      more = versions.length === request.limit;
      if (more) break;
      versions.push(version);
    }
    const remaining = request.counts === true ? index.count(prefix, after, at) - versions.length : undefined;
    const values = versions.length === 0 || request.keysOnly === true ? [] : await this.#state.values(versions, false);
    const items = versions.map((version, place) => keyValue(version, values[place]));
    return remaining === undefined ? { items, revision: at, more } : { items, revision: at, more, remaining };
  }

  watch(request: WatchRequest): AsyncIterable<WatchBatch> {
    return this.#watches.watch(request);
  }
}

function keyValue({ key, createRevision, modRevision }: Version, value = ""): KeyValue {
  return { key, value, createRevision, modRevision };
}
