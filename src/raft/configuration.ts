/** The configurations in a log. The last one is in effect as soon as it is appended. */
import { assert } from "#lib/assert.ts";
import type { Entry, Peer, PeerId } from "./message.ts";

export interface ConfigurationAt {
  /** The log index of the configuration's entry, or of the snapshot that contained it. */
  readonly index: number;
  readonly peers: readonly Peer[];
}

/** Oldest first, never empty: the last committed configuration, then uncommitted ones, which may be replaced. */
export type ConfigurationHistory = ConfigurationAt[];

export function latestConfiguration(history: ConfigurationHistory): ConfigurationAt {
  const latest = history.at(-1);
  assert(latest !== undefined, "a history holds at least one configuration");
  return latest;
}

export function voterIds(peers: readonly Peer[]): PeerId[] {
  return peers.filter((peer) => peer.role === "voter").map((peer) => peer.id);
}

/** Records the configurations in `entries`, which have just been written to the log. */
export function recordConfigurations(history: ConfigurationHistory, entries: readonly Entry[]): void {
  const first = entries[0];
  if (first === undefined) return;
  while (latestConfiguration(history).index >= first.index) {
    history.pop();
    assert(history.length > 0, "a committed configuration is never replaced");
  }
  for (const entry of entries) {
    if (entry.type === "configuration") history.push({ index: entry.index, peers: entry.peers });
  }
}

/** Forgets configurations that a later committed one has replaced. */
export function dropOldConfigurations(history: ConfigurationHistory, commitIndex: number): void {
  while (history.length > 1 && (history[1]?.index ?? Number.POSITIVE_INFINITY) <= commitIndex) history.shift();
}

/**
 * Whether every majority of `before` shares a voter with every majority of `after`. That holds if at most one voter is
 * added or removed (thesis §4.1). Learners may change freely.
 */
export function majoritiesOverlap(before: readonly Peer[], after: readonly Peer[]): boolean {
  const old = new Set(voterIds(before));
  const next = new Set(voterIds(after));
  const removed = [...old].filter((id) => !next.has(id)).length;
  const added = [...next].filter((id) => !old.has(id)).length;
  return next.size > 0 && removed + added <= 1;
}
