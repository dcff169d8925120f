/** `bramble events`: recent events, the newest last. */

import { shortDuration } from "#api/printing.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { fieldEquals } from "#api/selectors/field-selector.ts";
import { listFacts, toIsoTime } from "../answer.ts";
import { textTable } from "../output.ts";
import { fieldText, lastSeenMs } from "./describe-command.ts";
import { findApplicationWord, isPartOf } from "./named-application.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import { type PlainObject, parsePlainObject } from "./plain-object.ts";
import { parseTarget } from "./targets.ts";
import { watchUntilInterrupted } from "./watch-until-interrupted.ts";

export interface EventsFlags extends PlaceFlags {
  /** Shows only the events of this object, given as `KIND/NAME`, or of `app/NAME`. */
  readonly for?: string;
  readonly types?: readonly string[];
  readonly watch: boolean;
}

export async function showEvents(opened: ObjectSession, flags: EventsFlags): Promise<void> {
  const application = await findApplicationWord(opened, flags.for ?? "", flags);
  const session = application?.session ?? opened;
  const query = application === undefined ? eventQuery(session, flags) : {};
  const path = session.namespace === undefined ? "/api/v1/events" : `/api/v1/namespaces/${session.namespace}/events`;
  const list = parsePlainList(await session.request({ method: "GET", path, query }));
  const isShown = (event: PlainObject) =>
    (flags.types === undefined || flags.types.includes(fieldText(event, "type"))) &&
    (application === undefined || isPartOf(application, readSubject(event)));
  const events = list.items.filter(isShown).sort((one, other) => lastSeenMs(one) - lastSeenMs(other));
  const withNamespace = session.namespace === undefined;
  const header = [...(withNamespace ? ["NAMESPACE"] : []), "LAST SEEN", "TYPE", "REASON", "OBJECT", "MESSAGE"];
  const show = (some: readonly PlainObject[], heads: readonly string[][]) =>
    session.io.show({
      text: textTable([...heads, ...some.map((event) => eventRow(event, session, withNamespace))]),
      ifEmpty: flags.watch ? undefined : "No events found.\n",
      items: listEventFacts(some),
      isOneLine: flags.watch,
    });
  await show(events, [header]);
  if (!flags.watch) return;
  const watch = { ...query, watch: "true", resourceVersion: list.metadata.resourceVersion ?? "0" };
  for await (const { type, object } of watchUntilInterrupted(session, { method: "GET", path, query: watch })) {
    if (type === "DELETED") continue;
    const event = parsePlainObject(object);
    if (isShown(event)) await show([event], []);
  }
}

function listEventFacts(events: readonly PlainObject[]) {
  return listFacts(events, {
    namespace: ({ metadata }) => metadata.namespace,
    lastSeen: (event) => toIsoTime(lastSeenMs(event) || undefined),
    type: (event) => fieldText(event, "type"),
    reason: (event) => fieldText(event, "reason"),
    kind: (event) => readSubject(event).kind,
    name: (event) => readSubject(event).name,
    message: (event) => fieldText(event, "message"),
  });
}

function readSubject({ involvedObject }: PlainObject): { readonly kind: string; readonly name: string } {
  const about = typeof involvedObject === "object" && involvedObject !== null ? { ...involvedObject } : {};
  return { kind: fieldText(about, "kind"), name: fieldText(about, "name") };
}

function eventRow(event: PlainObject, { io }: ObjectSession, withNamespace: boolean): string[] {
  const { kind, name } = readSubject(event);
  return [
    ...(withNamespace ? [event.metadata.namespace ?? ""] : []),
    shortDuration(io.nowMs() - lastSeenMs(event)),
    fieldText(event, "type"),
    fieldText(event, "reason"),
    `${kind.toLowerCase()}/${name}`,
    fieldText(event, "message"),
  ];
}

function eventQuery(session: ObjectSession, flags: EventsFlags): Record<string, string> {
  if (flags.for === undefined) return {};
  const { kind, name } = parseTarget(session.kinds, [flags.for]);
  return { fieldSelector: `involvedObject.kind=${kind.kind},${fieldEquals("involvedObject.name", name)}` };
}
