/** Keeps users from writing the annotations in which the fleet reports on their objects, because people and alerts believe them. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { isWithinNamespace } from "#api/within-namespace.ts";
import type { MutatingStep } from "./admission.ts";

/** The groups of pods, claims and workloads. */
const groups = ["", "apps", "batch", "bramble.io", "extensions"];
/** The fields that lead to templates. Controllers copy a template's annotations with all rights, so they are guarded here. */
const towardsTemplates = [
  "spec",
  "template",
  "jobTemplate",
  "volumeClaimTemplates",
  "volumes",
  "ephemeral",
  "volumeClaimTemplate",
];

/**
 * A user's value is replaced by the stored one, and not refused, so that an exported manifest still applies. Users may
 * remove a report: that is how they acknowledge it, and how a command waits for the next.
 */
export function protectFleetReports(keys: readonly string[]): MutatingStep {
  return (_, { resource, identity, query, object, oldObject, settle, warn }) => {
    const mayReport = identity.groups.includes("system:masters") && !isWithinNamespace(query);
    if (mayReport || !groups.includes(resource.group)) return object;
    const ignored = new Set<string>();
    const guarded = withStoredReports(object, oldObject, keys, ignored);
    for (const key of ignored) warn(`the annotation ${key} is ignored: only the fleet sets it`);
    // Settling again takes back a new generation that only the ignored values have caused.
    return ignored.size === 0 ? object : settle(guarded as ApiObject);
  };
}

function withStoredReports(given: unknown, stored: unknown, keys: readonly string[], ignored: Set<string>): unknown {
  if (Array.isArray(given))
    return given.map((each, index) => withStoredReports(each, readField(stored, index), keys, ignored));
  if (!isPlainObject(given)) return given;
  const guarded = { ...given };
  for (const field of towardsTemplates.filter((each) => given[each] !== undefined))
    guarded[field] = withStoredReports(given[field], readField(stored, field), keys, ignored);
  const { metadata } = given;
  if (!isPlainObject(metadata) || !isPlainObject(metadata["annotations"])) return guarded;
  const annotations = { ...metadata["annotations"] };
  const before = readField(readField(stored, "metadata"), "annotations");
  for (const key of keys) {
    const value = readField(before, key);
    if (annotations[key] === undefined || annotations[key] === value) continue;
    ignored.add(key);
    if (value === undefined) delete annotations[key];
    else annotations[key] = value;
  }
  const { annotations: _, ...others } = metadata;
  return { ...guarded, metadata: Object.keys(annotations).length === 0 ? others : { ...others, annotations } };
}

function readField(value: unknown, field: string | number): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, field) : undefined;
}
