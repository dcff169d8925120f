/** How other code adds to the history. */
import type { Doubts } from "#lib/duration-text.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";

type EntryType =
  "problem" | "absence" | "leader" | "boot" | "change" | "update" | "move" | "backup" | "restore" | "alert";

type Subject = "detail" | "namespace" | "application" | "workload" | "kind" | "name" | "user" | "page";

/** An entry without dates, which the history adds by its own clock. It must hold no value of a Secret and no log line. */
export interface HistoryDraft extends Readonly<Pick<HistoryEntry, "id" | "title" | Subject>>, Doubts {
  readonly type: EntryType;
  /** Takes the place of `detail` for readers who may list the namespace's Secrets. It is on no topic. */
  readonly fullDetail?: string | undefined;
  /** `info` by default. */
  readonly severity?: HistoryEntry["severity"] | undefined;
  readonly boards?: readonly string[] | undefined;
  /** Applications of any namespace in whose history the entry also appears, each as `namespace/name/workload`. */
  readonly affected?: readonly string[] | undefined;
  /** How long ago it began; by default it begins now. */
  readonly agoMs?: number | undefined;
  /** How long it took, if it is over. */
  readonly lastedMs?: number | undefined;
  /** How long ago an open entry has ended, for a caller that does not know its start. */
  readonly endedAgoMs?: number | undefined;
  readonly isOpen?: boolean | undefined;
  readonly count?: number | undefined;
  /** The title without its one board, such as `restarted Bramble`. Readers get one entry for boards that share it. */
  readonly shared?: string | undefined;
  /** For a loss of power: the longest time that it can have lasted. */
  readonly offMsMax?: number | undefined;
  /** A resource that readers must also be allowed to list. Such an entry is not published by MQTT. */
  readonly needs?: { readonly group: string; readonly resource: string } | undefined;
}

export type HistoryEnd = Pick<
  HistoryDraft,
  "id" | "namespace" | "endedAgoMs" | "lastedMs" | "count" | "mayHaveEndedEarlier"
>;

/** Both methods return at once. Their changes are written in a group, a few seconds later. */
export interface History {
  /**
   * Adds an entry. A known `id` writes nothing, so callers may repeat themselves, unless the draft ends an open entry,
   * changes its severity, or raises the count. An entry beyond its source's rate is only counted.
   */
  record(draft: HistoryDraft): void;
  /** Ends an entry if it is open. */
  end(entry: HistoryEnd): void;
}
