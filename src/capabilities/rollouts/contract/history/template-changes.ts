/** Lists the differences between two pod templates. It names fields, and shows no values except images. Pure. */

import { isPlainObject } from "#api/meta/schema.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";
import { restartedAtKey } from "#api/rules/template-essence.ts";
import { perBoardClaimsAnnotation } from "#api/rules/volumes/per-board-claims.ts";
import type { RevisionTemplate } from "#api/rules/workload-revisions.ts";
import { podTargets } from "#api/services/pod-targets.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { retiredNodeName } from "#previous-release/contract/retired-selector.ts";
import { builtImageAnnotation, contentAnnotation } from "../annotations.ts";
import { stampAnnotation } from "../values/stamped-copies.ts";

interface Difference {
  /** The names of fields, and of list items that have a name: `spec`, `containers`, `main`, `image`. */
  readonly path: readonly string[];
  readonly before: unknown;
  readonly after: unknown;
}

/** These annotations only follow a change of values or images, which is listed itself. */
const hiddenKeys: readonly unknown[] = [stampAnnotation, contentAnnotation, "bramble.io/taken-updates"];

/** The keys of a Compose file from which the fields of a container or pod come. Null hides a field that only follows others. */
const composeKeys: Readonly<Record<string, string | null>> = {
  args: "command",
  command: "entrypoint",
  envFrom: null,
  workingDir: "working_dir",
  readinessProbe: "healthcheck",
  volumeMounts: "volumes",
  volumes: "volumes",
  ports: "ports",
  stdin: "stdin_open",
  imagePullPolicy: "pull_policy",
  postStart: "post_start",
  preStop: "pre_stop",
  stopSignal: "stop_signal",
  privileged: "privileged",
  readOnlyRootFilesystem: "read_only",
  hostNetwork: "network_mode",
  hostAliases: "extra_hosts",
  terminationGracePeriodSeconds: "stop_grace_period",
  [podTargets.key]: "ports",
  [perBoardClaimsAnnotation]: "volumes",
  "bramble.io/fill-from-image": "volumes",
};

/**
 * Returns one short text for each change, images first. Without `before`, it lists the images. `changedValues` names
 * the keys of ConfigMaps and Secrets that have changed. `words` are those of the file that the template comes from.
 */
export function listTemplateChanges(
  before: RevisionTemplate | undefined,
  after: RevisionTemplate,
  changedValues: string | undefined,
  words: "manifest" | "compose" = "manifest",
): readonly string[] {
  const { containers } = after.spec;
  if (before === undefined)
    return [
      ...containers.map(({ image = "" }) => `image ${image}`),
      ...(changedValues ? [`values ${changedValues}`] : []),
    ];
  const differences = findDifferences([], before, after);
  const shown = differences.filter(({ path }) => !hiddenKeys.includes(path.at(-1)));
  const fields = words === "compose" ? mergeVolumes(shown.flatMap(toComposeKey)) : shown;
  // The keys are unknown for a moment, until the leader has noted them on the revision.
  const values = changedValues ?? (differences.length > 0 && fields.length === 0 ? "changed" : undefined);
  const texts = [...new Set(fields.map((each) => describeDifference(each, containers.length > 1)))];
  if (values !== undefined) texts.unshift(`values ${values}`);
  return texts.toSorted((one, other) => Number(other.startsWith("image ")) - Number(one.startsWith("image ")));
}

function toComposeKey(difference: Difference): Difference | [] {
  const { path } = difference;
  const [top = "", list = "", container = "", ...field] = path;
  const isOfContainer = list === "containers";
  // Further down are the names of variables and volumes.
  const names = isOfContainer ? field.slice(0, field[0] === "env" ? 1 : 2) : [top === "spec" ? list : container];
  const key = names.map((name) => ownValue(composeKeys, name)).find((each) => each !== undefined);
  if (key === undefined) return difference;
  if (key === null) return [];
  // A service's only container is not named, so its `volumes` and those of the pod become one text.
  return { ...difference, path: isOfContainer ? [top, list, container, key] : [key] };
}

/** One mount shows in several fields, of which some are added and others removed. */
function mergeVolumes(differences: readonly Difference[]): readonly Difference[] {
  const others = differences.filter(({ path }) => path.at(-1) !== "volumes" || path.at(-2) === "env");
  return others.length === differences.length ? others : [...others, { path: ["volumes"], before: {}, after: {} }];
}

function findDifferences(path: readonly string[], before: unknown, after: unknown): readonly Difference[] {
  if (sameJson(before, after)) return [];
  const old = listParts(before);
  const next = listParts(after);
  const isNewOrGoneItem = (before === undefined || after === undefined) && (old?.has("name") || next?.has("name"));
  const isVariable = path.at(-2) === "env";
  if (old === undefined || next === undefined || isNewOrGoneItem || isVariable) return [{ path, before, after }];
  const names = new Set([...old.keys(), ...next.keys()]);
  const inner = Array.from(names).flatMap((name) => findDifferences([...path, name], old.get(name), next.get(name)));
  // If no part differs, the order of a list has changed, or an empty field was added or removed.
  return inner.length > 0 ? inner : [{ path, before, after }];
}

/** Returns an object's fields, or a list's items by their names; undefined for a value that is compared as a whole. */
function listParts(value: unknown): ReadonlyMap<string, unknown> | undefined {
  if (value === undefined) return new Map();
  if (!Array.isArray(value)) return isPlainObject(value) ? new Map(Object.entries(value)) : undefined;
  const items = new Map(value.map((item) => [item?.name, item]));
  return items.size === value.length && !items.has(undefined) ? items : undefined;
}

function describeDifference({ path, before, after }: Difference, hasSeveralContainers: boolean): string {
  const verb = before === undefined ? "added" : after === undefined ? "removed" : "changed";
  if (path.at(-1) === restartedAtKey) return after === undefined ? "restart undone" : "restarted";
  if (before === retiredNodeName) return "returns to the project";
  if (path.at(-1) === stoppedLabel) return after === undefined ? "started" : "stopped";
  if (path.at(-1) === builtImageAnnotation) return `build ${verb}`;
  const [top, list, container, ...field] = path;
  if ((list !== "containers" && list !== "initContainers") || container === undefined)
    return `${path.slice(top === "spec" ? 1 : 0).join(".")} ${verb}`;
  const owner = `${list === "containers" ? "container" : "init container"} ${container}`;
  if (field.length === 0) return `${owner} ${verb}`;
  const of = hasSeveralContainers || list === "initContainers" ? ` in ${owner}` : "";
  if (field[0] === "image") return `image ${before} -> ${after}${of}`;
  return `${field[0] === "env" && field.length === 2 ? `variable ${field[1]}` : field.join(".")} ${verb}${of}`;
}
