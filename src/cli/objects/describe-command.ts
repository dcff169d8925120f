/** `bramble describe`: an object in readable form, with its recent events. */

import { lastAppliedAnnotation } from "#api/meta/last-applied-annotation.ts";
import { shortDuration } from "#api/printing.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { fieldEquals } from "#api/selectors/field-selector.ts";
import { UsageError } from "#lib/errors.ts";
import { overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import { formatLink, readBoardList } from "../board-measurements.ts";
import { textTable } from "../output.ts";
import { describeWrites } from "../writes-text.ts";
import { findWorkloadTargets } from "./application-targets.ts";
import { findKindCommands, type KindCommands } from "./kind-commands.ts";
import { findNamedApplication, formatWorkload } from "./named-application.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import { type PlainObject, parsePlainObject } from "./plain-object.ts";
import type { ServedKind } from "./served-kinds.ts";
import { parseTargets, type Target } from "./targets.ts";

export interface DescribeFlags extends PlaceFlags {
  readonly selector?: string;
  readonly showEvents: boolean;
}

const indentWidth = 2;

export async function describeObjects(
  session: ObjectSession,
  words: readonly string[],
  flags: DescribeFlags,
  kinds: readonly KindCommands[],
): Promise<void> {
  const name = findApplicationName(session, words);
  if (name === undefined) {
    const workloads = await findWorkloadTargets(session, words, flags);
    return describeTargets(session, workloads ?? parseTargets(session.kinds, words), flags, kinds);
  }
  const miss = new UsageError(`${JSON.stringify(name)} is neither a kind nor an application: see \`bramble get apps\``);
  const application = await findNamedApplication(session, name, flags, miss);
  if (application.workloads.length === 0)
    throw new UsageError(`only claims are left of ${name}: see \`bramble get claims -A\``);
  const targets = parseTargets(session.kinds, application.workloads.map(formatWorkload));
  await describeTargets(application.session, targets, flags, kinds);
}

/** Reads `notes` or `app notes`. A served kind of that name wins. */
function findApplicationName({ kinds }: ObjectSession, [first = "", ...rest]: readonly string[]): string | undefined {
  if (/[/,]/.test(first) || kinds.has(first)) return undefined;
  if (rest.length === 0) return first;
  return rest.length === 1 && /^app(lication)?s?$/i.test(first) ? rest[0] : undefined;
}

async function describeTargets(
  session: ObjectSession,
  targets: readonly Target[],
  flags: DescribeFlags,
  kinds: readonly KindCommands[],
): Promise<void> {
  const texts: string[] = [];
  for (const target of targets) {
    const query = flags.selector === undefined ? {} : { labelSelector: flags.selector };
    const body = await session.request({ method: "GET", path: session.pathOf(target), query });
    const objects = target.name === undefined ? parsePlainList(body).items : [parsePlainObject(body)];
    const measured = target.kind.kind === "Node" ? await describeMeasurements(session) : undefined;
    const verbs = await findKindCommands(kinds, target.kind)?.load();
    for (const object of objects) {
      const text = (await verbs?.describe(session, object)) ?? describeObject(object);
      const events = flags.showEvents ? await describeEvents(session, target.kind, object) : "";
      texts.push(`${text}${measured?.(object.metadata.name) ?? ""}${events}`);
    }
  }
  if (texts.length === 0) session.io.err("No resources found.\n");
  session.io.out(texts.join("\n\n"));
}

/** The voters have these figures in memory, because each change of a Node is itself a write. The users of a namespace do not get them. */
async function describeMeasurements(session: ObjectSession): Promise<(board: string | undefined) => string> {
  const answer = await session.request({ method: "GET", path: overviewPath }).catch(() => undefined);
  const writes = overviewSchema.safeParse(answer).data?.writes ?? [];
  const boards = await readBoardList(session).catch(() => undefined);
  return (board) => {
    const link = formatLink(boards?.find(({ node }) => node === board)?.metrics);
    const own = writes.find(({ node }) => node === board);
    const lines = [link && `Link: ${link}\n`, own && `Disk Writes: ${describeWrites(own)}\n`];
    return lines.join("");
  };
}

/** Formats an object under readable headings, without the metadata that only programs need. */
export function describeObject(object: PlainObject): string {
  const { apiVersion, kind, metadata, ...rest } = hideSecretValues(object);
  const { name, namespace, labels, annotations, creationTimestamp, ownerReferences, deletionTimestamp } = metadata;
  const head: [string, string][] = [
    ["Name", name ?? ""],
    ...(namespace === undefined ? [] : [["Namespace", namespace] as [string, string]]),
    ["Kind", `${kind} (${apiVersion})`],
    ["Labels", formatKeyValues(labels)],
    ["Annotations", formatKeyValues(annotations)],
    ["Created", creationTimestamp ?? "<unknown>"],
    ...(deletionTimestamp === undefined ? [] : [["Deleting since", deletionTimestamp] as [string, string]]),
    ...(ownerReferences ?? []).map((owner) => ["Controlled By", `${owner.kind}/${owner.name}`] as [string, string]),
  ];
  const width = Math.max(...head.map(([label]) => label.length)) + 3;
  const lines = head.flatMap(([label, text]) =>
    text.split("\n").map((line, place) => `${place === 0 ? `${label}:`.padEnd(width) : " ".repeat(width)}${line}`),
  );
  return `${[...lines, ...formatNestedValue(rest, 0)].join("\n")}\n`;
}

/** Replaces the values of a Secret by their sizes, because a description is often shown to others. */
function hideSecretValues(object: PlainObject): PlainObject {
  if (object.apiVersion !== "v1" || object.kind !== "Secret") return object;
  const { [lastAppliedAnnotation]: _, ...annotations } = object.metadata.annotations ?? {};
  const sizes = Object.entries(object["data"] ?? {}).map(([key, value]) => [
    key,
    `${Buffer.byteLength(String(value), "base64")} bytes`,
  ]);
  return { ...object, metadata: { ...object.metadata, annotations }, data: Object.fromEntries(sizes) };
}

function formatKeyValues(map: Readonly<Record<string, string>> | undefined): string {
  const entries = Object.entries(map ?? {});
  return entries.length === 0 ? "<none>" : entries.map(([key, value]) => `${key}=${value}`).join("\n");
}

/** Formats a value as indented lines, with keys as headings: `readyReplicas` becomes `Ready Replicas`. */
function formatNestedValue(value: unknown, depth: number): string[] {
  const indent = " ".repeat(depth * indentWidth);
  if (Array.isArray(value)) {
    return value.flatMap((item) => {
      const [first = "", ...others] = formatNestedValue(item, depth + 1);
      return [`${indent}- ${first.trimStart()}`, ...others];
    });
  }
  if (typeof value !== "object" || value === null) return [`${indent}${String(value)}`];
  return Object.entries(value).flatMap(([key, part]) => {
    const heading = `${indent}${toTitleCase(key)}:`;
    if (typeof part !== "object" || part === null) {
      const [first = "", ...others] = String(part).split("\n");
      return [`${heading} ${first}`, ...others.map((line) => `${indent}  ${line}`)];
    }
    return Object.keys(part).length === 0 ? [`${heading} <none>`] : [heading, ...formatNestedValue(part, depth + 1)];
  });
}

function toTitleCase(key: string): string {
  if (/[^a-zA-Z0-9]/.test(key)) return key;
  const spaced = key.replace(/([a-z0-9])([A-Z])/g, "$1 $2");
  return spaced.charAt(0).toUpperCase() + spaced.slice(1);
}

async function describeEvents(session: ObjectSession, kind: ServedKind, { metadata }: PlainObject): Promise<string> {
  const { name = "", namespace, uid } = metadata;
  // Events refer to a Node by name only, not by uid, as in Kubernetes.
  const selectors = [fieldEquals("involvedObject.name", name), `involvedObject.kind=${kind.kind}`];
  if (kind.kind !== "Node" && uid !== undefined) selectors.push(`involvedObject.uid=${uid}`);
  const path = namespace === undefined ? "/api/v1/events" : `/api/v1/namespaces/${namespace}/events`;
  const { items } = parsePlainList(
    await session.request({ method: "GET", path, query: { fieldSelector: selectors.join(",") } }),
  );
  if (items.length === 0) return "Events: <none>\n";
  const rows = items
    .map((event) => ({ event, lastMs: lastSeenMs(event) }))
    .sort((one, other) => one.lastMs - other.lastMs)
    .map(({ event, lastMs }) => [
      fieldText(event, "type"),
      fieldText(event, "reason"),
      shortDuration(session.io.nowMs() - lastMs),
      fieldText(event, "message"),
    ]);
  return `Events:\n${textTable([["TYPE", "REASON", "AGE", "MESSAGE"], ...rows])}`;
}

/** Returns when the event last occurred, in milliseconds since 1970. */
export function lastSeenMs(event: PlainObject): number {
  const at =
    fieldText(event, "lastTimestamp") || fieldText(event, "eventTime") || event.metadata.creationTimestamp || "";
  return Date.parse(at) || 0;
}

export function fieldText(object: Readonly<Record<string, unknown>>, name: string): string {
  const value = object[name];
  return typeof value === "string" || typeof value === "number" ? String(value) : "";
}
