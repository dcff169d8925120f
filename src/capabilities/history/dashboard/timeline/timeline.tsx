/** Entries of the history, newest first, under their days. */
import { omitDefaultNamespace } from "#dashboard/state/omit-default-namespace.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { hash } from "#dashboard/store.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { describeDuration } from "../../contract/wording.ts";

const tones: Readonly<Record<HistoryEntry["severity"], Tone>> = { info: "quiet", warning: "warning", critical: "bad" };
const dayFormat = new Intl.DateTimeFormat(undefined, { weekday: "long", day: "numeric", month: "long" });
const timeFormat = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit" });

/** `entries` are oldest first. Their order is kept, because a wrong clock may have given them other dates. */
export function Timeline({ entries }: { readonly entries: readonly HistoryEntry[] }) {
  const newestFirst = entries.toReversed();
  const days = newestFirst.map(({ startsAt }) => nameDay(new Date(startsAt)));
  return (
    <ol class="timeline">
      {newestFirst.map((entry, index) => (
        <li key={`${entry.namespace} ${entry.id}`}>
          {days[index] !== days[index - 1] && <p class="timeline-day">{days[index]}</p>}
          <Moment entry={entry} />
        </li>
      ))}
    </ol>
  );
}

function Moment({ entry }: { readonly entry: HistoryEntry }) {
  const { severity, detail, startsAt, isOpen, page } = entry;
  const title = omitDefaultNamespace(entry.title);
  const notes = describeDuration(entry);
  const leadsElsewhere = page?.startsWith("#/") === true && page !== hash.value;
  return (
    <div class={`moment tone-${tones[severity]}${isOpen ? " is-open" : ""}`}>
      <time dateTime={startsAt}>{timeFormat.format(new Date(startsAt))}</time>
      <div class="moment-text">
        <p>
          {severity !== "info" && <span class="unseen">{severity}: </span>}
          {leadsElsewhere ? <a href={page}>{title}</a> : <span>{title}</span>}
          {notes && " "}
          <span class="moment-notes">{notes}</span>
        </p>
        {detail !== undefined && <p class="quiet">{omitDefaultNamespace(detail)}</p>}
      </div>
    </div>
  );
}

function nameDay(date: Date): string {
  const day = new Date();
  if (date.toDateString() === day.toDateString()) return "Today";
  day.setDate(day.getDate() - 1);
  return date.toDateString() === day.toDateString() ? "Yesterday" : dayFormat.format(date);
}
