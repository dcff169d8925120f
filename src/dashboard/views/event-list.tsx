/** Events from the API, read again when new ones arrive, because the API counts and merges them. */
import { useRef } from "preact/hooks";
import { type PastEvent, pastEvents } from "../link/past-events.ts";
import { Age, Badge } from "../parts/figures.tsx";
import { Nothing } from "../parts/page.tsx";
import { Answered, useAnswer } from "../parts/use-answer.tsx";
import { news, now, seenNamespaces } from "../store.ts";

const shownMax = 100;
/** The shortest interval between refreshes: a busy fleet has new events all the time, and thousands to read. */
const allEveryMs = 5_000;

export interface ObjectEventsProps {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export function ObjectEvents({ namespace, name, uid }: ObjectEventsProps) {
  const latest = news.value.find((each) => each.namespace === namespace && each.name === name)?.number;
  const answer = useAnswer((api) => pastEvents(api, [namespace], uid), `${uid} ${latest}`);
  return <Answered answer={answer}>{(events) => <EventList events={events} />}</Answered>;
}

export function AllEvents() {
  const namespaces = seenNamespaces.value;
  const asked = useRef({ latest: 0, atMs: 0 });
  const latest = news.value[0]?.number ?? 0;
  if (latest !== asked.current.latest && now.value - asked.current.atMs >= allEveryMs)
    asked.current = { latest, atMs: now.value };
  const answer = useAnswer((api) => pastEvents(api, namespaces), `${namespaces} ${asked.current.latest}`);
  return <Answered answer={answer}>{(events) => <EventList events={events} hasSubjects />}</Answered>;
}

function EventList({
  events,
  hasSubjects = false,
}: {
  readonly events: readonly PastEvent[];
  readonly hasSubjects?: boolean;
}) {
  if (events.length === 0) return <Nothing>No recent events.</Nothing>;
  return (
    <ul class="events" aria-live={hasSubjects ? "off" : "polite"}>
      {events.slice(0, shownMax).map(({ uid, type, reason, subject, message, count, timeMs }) => (
        <li key={uid} class="event">
          <Badge tone={type === "Warning" ? "warning" : "quiet"}>{reason}</Badge>
          <span class="event-message">
            {hasSubjects && <span class="quiet">{subject} </span>}
            {message}
          </span>
          <span class="quiet">
            <Age atMs={timeMs} />
            {count > 1 && ` × ${count}`}
          </span>
        </li>
      ))}
    </ul>
  );
}
