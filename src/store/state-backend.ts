/** The ordered key-value storage under the state machine: LevelDB on a board, memory in tests and in the simulation. */

export interface BackendEntry {
  readonly key: string;
  readonly value: string;
}

export type BackendOperation =
  | { readonly type: "put"; readonly key: string; readonly value: string }
  | { readonly type: "delete"; readonly key: string };

export interface BackendRange {
  /** The first key. */
  readonly from: string;
  /** The end, exclusive. */
  readonly to: string;
  readonly limit?: number;
  /** Whether to scan from the last key to the first. */
  readonly reverse?: boolean;
}

/** Keys are ASCII, ordered by code; values are well-formed text. */
export interface StateBackend {
  get(key: string): Promise<string | undefined>;
  /**
   * The values in the order of `keys`, all as of the call, without the effect of unfinished writes. The state machine
   * needs this to read consistently while a checkpoint deletes versions.
   */
  getMany(keys: readonly string[]): Promise<readonly (string | undefined)[]>;
  scan(range: BackendRange): AsyncIterable<BackendEntry>;
  /** Writes a batch atomically, even in a power cut; it is durable when this resolves. */
  write(batch: readonly BackendOperation[]): Promise<void>;
  close(): Promise<void>;
}

/** The backend of a state machine that makes no checkpoints. It is always empty and refuses writes. */
export const volatileBackend: StateBackend = {
  get: async () => undefined,
  getMany: async (keys) => keys.map(() => undefined),
  async *scan() {},
  write: () => Promise.reject(new Error("a volatile state is never written to disk")),
  close: async () => {},
};
