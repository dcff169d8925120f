/** Lists what a write has changed. It names fields and keys, and shows only images, numbers of pods and boards' labels. Pure. */

import type { ConfigMap } from "#api/kinds/config-map.ts";
import { isConfigMap, isNode, isSecret } from "#api/kinds/kind-guards.ts";
import type { Secret } from "#api/kinds/secret.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { revisionTemplateSchema } from "#api/rules/workload-revisions.ts";
import {
  approvedAnnotation,
  pausedAnnotation,
  policyAnnotation,
  readBooleanAnnotation,
} from "#capabilities/rollouts/contract/annotations.ts";
import { listTemplateChanges } from "#capabilities/rollouts/contract/history/template-changes.ts";
import type { Project, ProjectService } from "#capabilities/rollouts/contract/projects/project.ts";
import { discardAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";

/** Bramble's own annotations are mostly orders, whose results have entries. The others are the clients' bookkeeping. */
const hiddenAnnotation = /^((kubectl\.|deployment\.)?kubernetes\.io|meta\.helm\.sh|bramble\.io)\//;
const settingAnnotation = /^bramble\.io\/(updates?|auto-rollback|standby|copies|backup)/;

export function listDifferences(before: ApiObject, after: ApiObject): string[] {
  const isBoard = isNode(after);
  const compare = (...path: string[]) => listChangedKeys(readField(before, path), readField(after, path));
  const { labels = {} } = after.metadata;
  const fieldsOfTheirOwn = ["metadata", "status", "spec", ...(isValues(after) ? ["data", "binaryData"] : [])];
  return [
    ...listImagesAndPodChanges(before, after),
    ...(isProject(after)
      ? describeApply(before as Project, after)
      : compare("spec").flatMap((change) => describeSetting(before, after, change))),
    ...compare().flatMap(({ key, verb }) => (fieldsOfTheirOwn.includes(key) ? [] : `${key} ${verb}`)),
    ...compare("metadata", "labels")
      .filter((change) => !isProjectMark(after, change))
      .map(({ key, verb }) =>
        isBoard && verb !== "removed" ? `label ${key}=${labels[key]} set` : `label ${key} ${verb}`,
      ),
    ...compare("metadata", "annotations").flatMap((change) => describeAnnotation(after, change)),
    ...(isBoard ? listDiscarded(before, after) : []),
  ];
}

export function isValues(object: ApiObject): object is ConfigMap | Secret {
  return isConfigMap(object) || isSecret(object);
}

export function isProject(object: ApiObject): object is Project {
  return object.kind === "Project" && object.apiVersion === "bramble.io/v1";
}

/** The services tell their own changes. A removed global one has none, because it stays for the boards that need it. */
export function describeApply(before: Project | undefined, { spec }: Project): string[] {
  const { description = "", services } = spec;
  const isGone = ({ kind, name }: ProjectService) =>
    kind === "DaemonSet" && !services.some((each) => each.name === name);
  const isDescribed = description !== "" && description !== before?.spec.description;
  return [
    ...(isDescribed ? [`"${toOneLine(description, 100)}"`] : []),
    ...(before?.spec.services.filter(isGone).map(({ name }) => `${name} removed`) ?? []),
  ];
}

/** This order has no result with an entry of its own. It names no claim, because more people see a board's history. */
function listDiscarded(before: ApiObject, after: ApiObject): string[] {
  const readIds = ({ metadata }: ApiObject) => metadata.annotations?.[discardAnnotation]?.split(",") ?? [];
  const { trash = [], strays = [] } = volumeReportOf(before) ?? {};
  const isOrdered = ({ id }: { readonly id: string }) => readIds(after).includes(id) && !readIds(before).includes(id);
  return [
    ...strays.filter(isOrdered).map(({ id }) => `the directory ${id} discarded`),
    ...trash.filter(isOrdered).map(({ id }) => `${id} removed from the trash`),
  ];
}

/** Without `before`, it lists the images. Empty for an object without a pod template. */
export function listImagesAndPodChanges(before: ApiObject | undefined, after: ApiObject): readonly string[] {
  const old = before && findTemplate(before);
  const next = findTemplate(after);
  if (next === undefined || sameJson(old, next)) return [];
  const parsed = revisionTemplateSchema.safeParse(next).data;
  if (parsed === undefined) return before === undefined ? [] : ["template changed"];
  const words = after.metadata.labels?.[composeProjectLabel] === undefined ? "manifest" : "compose";
  const changes = listTemplateChanges(revisionTemplateSchema.safeParse(old).data, parsed, undefined, words);
  return changes.map((text) => text.replace(/(@sha256:[\da-f]{12})[\da-f]+/g, "$1"));
}

export function findTemplate(object: ApiObject): unknown {
  return readField(object, ["spec", "template"]) ?? readField(object, ["spec", "jobTemplate", "spec", "template"]);
}

export function readField(value: unknown, path: readonly string[]): unknown {
  return path.reduce((inner, key) => (isPlainObject(inner) ? inner[key] : undefined), value);
}

interface ChangedKey {
  readonly key: string;
  readonly verb: "added" | "removed" | "changed";
}

/** An apply gives its project's labels to the ConfigMaps that the dashboard has made for the project. */
function isProjectMark({ kind, metadata: { labels = {} } }: ApiObject, { key, verb }: ChangedKey): boolean {
  const isMark = key === composeProjectLabel || key === "app.kubernetes.io/name";
  return isMark && verb === "added" && kind === "ConfigMap" && composeProjectLabel in labels;
}

function describeAnnotation(after: ApiObject, { key, verb }: ChangedKey): string[] {
  if (key === pausedAnnotation) return [readBooleanAnnotation(after, key) ? "rollout paused" : "rollout resumed"];
  if (key === approvedAnnotation) return verb === "removed" ? [] : ["next stage approved"];
  if (key === policyAnnotation) return [`stages ${verb}`];
  return !hiddenAnnotation.test(key) || settingAnnotation.test(key) ? [`annotation ${key} ${verb}`] : [];
}

function describeSetting(before: ApiObject, after: ApiObject, { key, verb }: ChangedKey): string[] {
  const old = readField(before, ["spec", key]);
  const next = readField(after, ["spec", key]);
  if (key === "template" || (key === "jobTemplate" && !sameJson(findTemplate(before), findTemplate(after)))) return [];
  if (key === "replicas" && typeof old === "number" && typeof next === "number")
    return [next === 0 ? "stopped" : old === 0 ? "started" : `scaled from ${old} to ${next}`];
  if (key === "suspend" && findTemplate(after) !== undefined)
    return next === true ? ["stopped"] : old ? ["started"] : [];
  if (key === "paused" && after.kind === "Deployment") return [next ? "rollout paused" : "rollout resumed"];
  if (key === "unschedulable" && isNode(after)) return [next ? "cordoned" : "uncordoned"];
  return [`${key} ${verb}`];
}

function listChangedKeys(before: unknown, after: unknown): ChangedKey[] {
  const old = new Map(Object.entries(isPlainObject(before) ? before : {}));
  const next = new Map(Object.entries(isPlainObject(after) ? after : {}));
  return [...new Set([...old.keys(), ...next.keys()])]
    .filter((key) => !sameJson(old.get(key), next.get(key)))
    .map((key) => ({
      key,
      verb: old.get(key) === undefined ? "added" : next.get(key) === undefined ? "removed" : "changed",
    }));
}
