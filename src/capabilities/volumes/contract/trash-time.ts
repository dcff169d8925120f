import type { ApiObject } from "#api/meta/object-meta.ts";
import { type Cause, invalid } from "#api/validation/cause.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { lifetimes } from "#lib/lifetimes.ts";

/** On StorageClasses: how long the trash keeps their data, such as `30d`. The leader repeats it on their volumes. */
export const trashTimeAnnotation = "bramble.io/trash-time";

export const defaultTrashMs = lifetimes.trash.ageMs;

export function readTrashTimeAnnotation({ metadata }: ApiObject): string | undefined {
  return metadata.annotations?.[trashTimeAnnotation]?.trim().toLowerCase() || undefined;
}

export function trashRetentionMs(volume: ApiObject): number {
  return parseTrashTimeMs(readTrashTimeAnnotation(volume) ?? "") ?? defaultTrashMs;
}

export function validateTrashTime(storageClass: ApiObject): Cause[] {
  const text = readTrashTimeAnnotation(storageClass);
  if (text === undefined || parseTrashTimeMs(text) !== undefined) return [];
  const rule = 'must be a time such as 12h or 30d, or "0s" to keep nothing';
  return [invalid(`metadata.annotations[${trashTimeAnnotation}]`, text.slice(0, 100), rule)];
}

/** Warns of this annotation on a claim. Users expect it to work there, because the annotations for copies do. */
export function trashTimeWarnings(claim: ApiObject): string[] {
  if (readTrashTimeAnnotation(claim) === undefined) return [];
  return [`${trashTimeAnnotation} has no effect on a claim: an administrator sets it on the claim's StorageClass`];
}

function parseTrashTimeMs(text: string): number | undefined {
  return text === "0" ? 0 : parseDurationMs(text);
}
