import type { z } from "zod";
import { type Column, defineResource } from "../define-resource.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { define, definitionPrefix, int32, text } from "../meta/schema.ts";
import { microTime, time } from "../meta/time.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { formatAge } from "../printing.ts";
import type { Resource } from "../resource.ts";
import { type Cause, invalid } from "../validation/cause.ts";
import { pathSegment } from "../validation/names.ts";
import { objectReferenceSchema } from "./references.ts";

const prefix = definitionPrefix.core;

export const eventSourceSchema = define(`${prefix}.EventSource`, "Who saw it.", { component: text, host: text });

export const eventSchema = define(
  `${prefix}.Event`,
  "Something that happened to an object.",
  {
    ...typeMeta("v1", "Event"),
    metadata: objectMetaSchema,
    involvedObject: objectReferenceSchema.default({}),
    reason: text,
    message: text,
    source: eventSourceSchema.default({}),
    firstTimestamp: time,
    lastTimestamp: time,
    count: int32,
    type: text,
    eventTime: microTime,
    series: define(`${prefix}.EventSeries`, "How often it happened in a row.", {
      count: int32,
      lastObservedTime: microTime,
    }).optional(),
    action: text,
    related: objectReferenceSchema.optional(),
    reportingComponent: text,
    reportingInstance: text,
  },
  {
    involvedObject: "The object that it happened to.",
    reason: "What happened, in one word for programs.",
    message: "What happened, for people.",
    count: "How often it happened.",
    type: "Normal or Warning.",
  },
);
export type Event = z.infer<typeof eventSchema>;

const eventColumns: readonly Column<Event>[] = [
  {
    name: "Last Seen",
    description: "The time since it last happened.",
    cell: (event, nowMs) => formatAge(lastSeenTime(event), nowMs),
    values: { "Last Seen": lastSeenTime },
  },
  { name: "Type", description: "Normal or Warning.", cell: ({ type = "" }) => type },
  { name: "Reason", description: "What happened, in one word.", cell: ({ reason = "" }) => reason },
  { name: "Object", description: "The object that it happened to.", cell: formatInvolvedObject },
  {
    name: "Subobject",
    description: "The part of the object that it happened to.",
    wide: true,
    cell: ({ involvedObject }) => involvedObject.fieldPath ?? "",
  },
  { name: "Source", description: "Who saw it.", wide: true, cell: sourceText },
  { name: "Message", description: "What happened.", cell: ({ message = "" }) => message.trim() },
  {
    name: "First Seen",
    description: "The time since it first happened.",
    wide: true,
    cell: (event, nowMs) => formatAge(event.firstTimestamp ?? event.eventTime, nowMs),
    values: { "First Seen": (event) => event.firstTimestamp ?? event.eventTime },
  },
  { name: "Count", description: "How often it happened.", wide: true, cell: occurrenceCount },
  { name: "Name", description: "The event's name.", wide: true, cell: ({ metadata }) => metadata.name },
];

function lastSeenTime({ series, lastTimestamp, firstTimestamp, eventTime }: Event): string | undefined {
  return series?.lastObservedTime ?? lastTimestamp ?? firstTimestamp ?? eventTime;
}

function occurrenceCount({ series, count }: Event): number {
  return series?.count ?? count ?? 1;
}

function formatInvolvedObject({ involvedObject: { kind = "", name = "" } }: Event): string {
  return name === "" ? kind.toLowerCase() : `${kind.toLowerCase()}/${name}`;
}

function sourceText({ source, reportingComponent, reportingInstance }: Event): string {
  const component = source.component ?? reportingComponent ?? "";
  const host = source.host ?? reportingInstance;
  return host === undefined ? component : `${component}, ${host}`;
}

export const eventResource: Resource<Event> = defineResource<Event>({
  group: "",
  version: "v1",
  kind: "Event",
  plural: "events",
  shortNames: ["ev"],
  namespaced: true,
  schema: eventSchema,
  backing: "events",
  nameRule: pathSegment,
  columns: eventColumns,
  fields: {
    "involvedObject.kind": ({ involvedObject }) => involvedObject.kind,
    "involvedObject.namespace": ({ involvedObject }) => involvedObject.namespace,
    "involvedObject.name": ({ involvedObject }) => involvedObject.name,
    "involvedObject.uid": ({ involvedObject }) => involvedObject.uid,
    "involvedObject.apiVersion": ({ involvedObject }) => involvedObject.apiVersion,
    "involvedObject.resourceVersion": ({ involvedObject }) => involvedObject.resourceVersion,
    "involvedObject.fieldPath": ({ involvedObject }) => involvedObject.fieldPath,
    reason: ({ reason }) => reason,
    reportingComponent: ({ reportingComponent, source }) => reportingComponent ?? source.component,
    source: ({ source, reportingComponent }) => source.component ?? reportingComponent,
    type: ({ type }) => type,
  },
  validate: validateEvent,
});

/**
 * Checks that an Event is in the namespace of its object; for cluster-scoped objects, in `default` or `kube-system`. An
 * Event in the newer form, with an `eventTime`, may be about an object of another namespace.
 */
function validateEvent({ involvedObject, metadata, eventTime }: Event): Cause[] {
  const { namespace } = involvedObject;
  const isAtHome =
    namespace === undefined
      ? ["default", "kube-system"].includes(metadata.namespace ?? "")
      : namespace === metadata.namespace || eventTime !== undefined;
  return isAtHome ? [] : [invalid("involvedObject.namespace", namespace ?? "", "does not match event.namespace")];
}
