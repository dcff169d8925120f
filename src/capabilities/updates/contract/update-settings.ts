/** The annotations with which users ask the leader to look for newer images. */
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { findInstruction } from "#api/rules/manifests/foreign-instructions.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { toOneLine } from "#lib/one-line.ts";

/** On a workload, its pod template or a namespace: `notify`, `digest`, `patch`, `minor` or `off`. */
export const updatesAnnotation = "bramble.io/updates";
/** On a workload or namespace: how long a build must have been known before the fleet takes it, such as `3d`. */
export const updateAfterAnnotation = "bramble.io/update-after";
/** On a workload: the form of the tags to compare, with `*` for each number, such as `*.*.*-ls*`. */
export const updateTagsAnnotation = "bramble.io/update-tags";

/** Each mode includes the modes before it. */
const updateModes = ["notify", "digest", "patch", "minor"] as const;
type UpdateMode = (typeof updateModes)[number];

export interface UpdateSettings {
  readonly mode: UpdateMode;
  readonly ageMs: number;
  readonly pattern: string | undefined;
  /** The first invalid setting. While there is one, `mode` is `notify`. */
  readonly problem: string | undefined;
}

/** The metadata in which a setting is looked up; the first one that has it counts. */
type SettingPlaces = readonly (Pick<ObjectMeta, "annotations" | "labels"> | undefined)[];
/** A workload and its pod template come before their namespace. */
const workloadPlaces = 2;

/** Reads a setting. A label counts, too, because people often label a namespace. */
function readUpdateSetting(places: SettingPlaces, key: string): string | undefined {
  return places.map((place) => (place?.annotations?.[key] ?? place?.labels?.[key])?.trim()).find(Boolean);
}

/**
 * Reads the mode as it is written. Another tool's instruction on a workload limits what its namespace asks for, but
 * not what the workload itself does.
 */
function readModeWord(places: SettingPlaces): string | undefined {
  const own = places.slice(0, workloadPlaces);
  const word = readUpdateSetting(places, updatesAnnotation)?.toLowerCase();
  if (readUpdateSetting(own, updatesAnnotation) !== undefined) return word;
  if (own.some((place) => findInstruction(place, "noUpdates"))) return "off";
  const isLimited = own.some((place) => findInstruction(place, "notifyOnly"));
  return isLimited && updateModes.some((mode) => mode === word) ? "notify" : word;
}

/** Returns undefined if no updates are wanted. */
export function readUpdateSettings(places: SettingPlaces): UpdateSettings | undefined {
  const word = readModeWord(places);
  // YAML 1.1 reads a bare `off` as false.
  if (word === undefined || word === "off" || word === "false") return undefined;
  const mode = updateModes.find((each) => each === word);
  const age = readUpdateSetting(places, updateAfterAnnotation)?.toLowerCase() ?? "0";
  const ageMs = age === "0" ? 0 : parseDurationMs(age);
  const pattern = readUpdateSetting(places, updateTagsAnnotation);
  const isPatternValid = pattern === undefined || isTagPattern(pattern);
  const describe = (key: string, remedy: string) =>
    `${key} is "${toOneLine(readUpdateSetting(places, key) ?? "", 60)}", so updates are only reported: write ${remedy}`;
  const problem = [
    mode === undefined && describe(updatesAnnotation, "notify, digest, patch, minor or off"),
    ageMs === undefined && describe(updateAfterAnnotation, "a duration such as 12h or 3d"),
    !isPatternValid && describe(updateTagsAnnotation, "a tag with * for each number, such as *.*.*-ls*"),
  ].find((text) => text !== false);
  return {
    mode: (problem === undefined && mode) || "notify",
    ageMs: ageMs ?? 0,
    pattern: isPatternValid ? pattern : undefined,
    problem,
  };
}

/** Each `*` must stand for a whole number, so it may not touch a digit or another `*`. */
function isTagPattern(text: string): boolean {
  return /^[\w.*-]{1,128}$/.test(text) && text.includes("*") && !/\*[\d*]|\d\*/.test(text);
}
