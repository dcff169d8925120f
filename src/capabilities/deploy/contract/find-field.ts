/** Finds the field of the form that has written a line of the Compose file. */

import { isMap, isNode, isScalar, isSeq, LineCounter, parseDocument } from "yaml";
import { NameTakenError } from "#capabilities/compose/contract/notes.ts";
import { devicePrefix } from "#capabilities/devices/contract/device-names.ts";
import { nameSiteLabels } from "./compose-data.ts";
import type { ImageForm } from "./image-form.ts";

/** `form` is the input as it was typed. Returns undefined for an error of the service as a whole. */
export function findField(
  compose: string,
  { line, cause }: { readonly line: number; readonly cause?: unknown },
  form: ImageForm,
): string | undefined {
  const lineCounter = new LineCounter();
  const { contents } = parseDocument(compose, { lineCounter });
  const [section, service = "", key, inner] = findPath(contents, (offset) => lineCounter.linePos(offset).line <= line);
  if (section === "volumes") {
    const index = form.folders.findIndex(({ source }) => source.trim() === service);
    return `folders.${Math.max(index, 0)}.source`;
  }
  if (key === undefined) return cause instanceof NameTakenError ? "name" : undefined;
  if (key === "image" || (key === "command" && form.command !== "")) return key;
  if (key === "labels" && inner === nameSiteLabels(service).rule) return "hostName";
  if (key === "labels" && inner === `${devicePrefix}${form.device}`) return "device";
  // Empty rows are not in the file.
  const findRow = (texts: readonly string[]) =>
    texts.flatMap((text, index) => (text.trim() ? index : []))[Number(inner)];
  const port =
    key === (form.reach === "lan" ? "ports" : "expose") ? findRow(form.ports.map((row) => row.port)) : undefined;
  if (port !== undefined) return `ports.${port}.port`;
  const folder = key === "volumes" ? findRow(form.folders.map((row) => row.path)) : undefined;
  if (folder !== undefined) return `folders.${folder}.source`;
  const variable = key === "environment" ? form.variables.findIndex(({ name }) => name.trim() === inner) : -1;
  return variable === -1 ? "more" : `variables.${variable}.name`;
}

/** Returns the keys and indexes that lead to the last node that begins early enough. */
function findPath(node: unknown, isEarly: (offset: number) => boolean): readonly string[] {
  const begins = (each: unknown) => isNode(each) && isEarly(each.range?.[0] ?? 0);
  if (isSeq(node)) return [String(node.items.findLastIndex(begins))];
  const pair = isMap(node) ? node.items.findLast(({ key }) => begins(key)) : undefined;
  return isScalar(pair?.key) ? [String(pair.key.value), ...findPath(pair.value, isEarly)] : [];
}
