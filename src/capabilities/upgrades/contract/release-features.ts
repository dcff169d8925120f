/**
 * What earlier releases would ignore or get wrong, in a fleet that still has them. A release adds a row for each new kind,
 * annotation or field that people write (docs/design/releases-side-by-side.md).
 */

import { isClaim } from "../../../api/kinds/kind-guards.ts";
import type { PodSpec } from "../../../api/kinds/pod-spec.ts";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { sameJson } from "../../../lib/same-json.ts";
import type { BackupSchedule } from "../../backups/contract/backup-schedule.ts";
import { restorePathsAnnotation } from "../../backups/contract/path-restore.ts";
import { wantsRollout } from "../../rollouts/contract/annotations.ts";
import { baseNameOf, restartAnnotation } from "../../rollouts/contract/values/variant.ts";
import { copiedClassName, copiesAnnotation } from "../../volumes/contract/copy-settings.ts";
import { trashTimeOf } from "../../volumes/contract/trash-time.ts";

export interface Feature {
  /** The subject of a sentence, in the plural. */
  readonly name: string;
  /** The first release that has it. Every voter must have it: any of them may lead, or serve a board. */
  readonly since: string;
  /** What a plain board of an earlier release does; undefined if it need not know the feature. */
  readonly onOlderBoards?: string;
  isUsedBy(object: ApiObject): boolean;
}

const ofKind =
  (...kinds: readonly string[]) =>
  ({ apiVersion, kind }: ApiObject) =>
    apiVersion.startsWith("bramble.io/") && kinds.includes(kind);

const features: readonly Feature[] = [
  { name: "alerts and exports", since: "0.5.0", isUsedBy: ofKind("AlertReceiver", "TelemetryExport") },
  { name: "ManifestSources", since: "0.5.0", isUsedBy: ofKind("ManifestSource") },
  { name: "Devices", since: "0.5.0", onOlderBoards: "they offer none", isUsedBy: ofKind("Device") },
  {
    name: "loaded images",
    since: "0.5.0",
    onOlderBoards: "they ask a registry for them",
    isUsedBy: ofKind("LoadedImage"),
  },
  {
    name: "safe rollouts",
    since: "0.5.0",
    onOlderBoards: "they neither fetch images first nor go back by themselves",
    isUsedBy: (object) => ofKind("RolloutPolicy")(object) || wantsRollout(object),
  },
  { name: "variants", since: "0.5.0", isUsedBy: (object) => baseNameOf(object) !== undefined },
  {
    name: "restarts on a change of values",
    since: "0.5.0",
    isUsedBy: ({ metadata }) => metadata.annotations?.[restartAnnotation] !== undefined,
  },
  {
    name: "restartPolicyRules, fileKeyRef and podCertificate in templates",
    since: "0.5.0",
    isUsedBy: (object) => hasFieldsOf134(templateSpecOf(object)),
  },
  { name: "upgrades and reboots by the fleet", since: "0.6.0", isUsedBy: ofKind("Upgrade", "Reboot", "ReleaseTrust") },
  {
    name: "backups on a schedule",
    since: "0.6.0",
    onOlderBoards: "their claims are not saved",
    isUsedBy: ofKind("BackupSchedule"),
  },
  {
    name: "backups of hostPaths",
    since: "0.7.0",
    onOlderBoards: "their paths are neither saved nor restored",
    isUsedBy: (object) =>
      ofKind("BackupSchedule")(object) &&
      (((object as BackupSchedule).spec.hostPaths?.length ?? 0) > 0 ||
        object.metadata.annotations?.[restorePathsAnnotation] !== undefined),
  },
  {
    name: "copies of claims",
    since: "0.6.0",
    onOlderBoards: "they neither send nor keep copies",
    // Not the StorageClass, which every new leader creates.
    isUsedBy: (object) =>
      isClaim(object) &&
      (object.spec.storageClassName === copiedClassName ||
        object.metadata.annotations?.[copiesAnnotation] !== undefined),
  },
  {
    name: "times in the trash",
    since: "0.7.0",
    onOlderBoards: "they remove deleted volumes at once",
    isUsedBy: (object) => object.kind === "StorageClass" && trashTimeOf(object) !== undefined,
  },
];

/** Those that `object` uses, and `before` did not. */
export function addedFeatures(object: ApiObject, before: ApiObject | undefined): readonly Feature[] {
  if (isControlled(object)) return [];
  return features.filter(({ isUsedBy }) => isUsedBy(object) && !(before !== undefined && isUsedBy(before)));
}

/**
 * Up to 0.4.0, every template got `enableServiceLinks: true`. Such a leader does not recognize its own ReplicaSets if their
 * Deployment lacks the field, and makes new ones without end.
 */
export const formerTemplates = {
  before: "0.5.0",
  /** Undefined if `object` needs no change. */
  of(object: ApiObject, before: ApiObject | undefined): ApiObject | undefined {
    const spec = templateSpecOf(object);
    if (spec === undefined || spec.enableServiceLinks !== undefined) return undefined;
    if (isControlled(object)) return undefined;
    // A template that is stored without it keeps its hash.
    if (before !== undefined && sameJson(spec, templateSpecOf(before))) return undefined;
    const { spec: own } = object as Workload;
    const template = { ...own?.template, spec: { ...spec, enableServiceLinks: true } };
    const completed = { ...object, spec: { ...own, template } };
    return completed;
  },
} as const;

/** A controller's objects follow their owner, which has been judged. */
function isControlled({ metadata }: ApiObject): boolean {
  return metadata.ownerReferences?.some(({ controller }) => controller) === true;
}

interface Workload {
  readonly spec?: { readonly template?: { readonly spec?: PodSpec } };
}

/** Of the kinds whose controllers compare templates. */
function templateSpecOf(object: ApiObject): PodSpec | undefined {
  return object.apiVersion === "apps/v1" ? (object as Workload).spec?.template?.spec : undefined;
}

/** An older leader drops them from the copies that it makes, with the same result as above. */
function hasFieldsOf134(spec: PodSpec | undefined): boolean {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  return (
    [...containers, ...initContainers].some(
      ({ restartPolicyRules, env }) =>
        restartPolicyRules !== undefined || env?.some((each) => each.valueFrom?.fileKeyRef),
    ) || volumes.some(({ projected }) => projected?.sources?.some(({ podCertificate }) => podCertificate))
  );
}
