/**
 * The last step of a conversion: gives each workload a digest of its final manifest, and lists the digests in the Project.
 * The leader makes a revision once they all match (`docs/design/projects.md`). Pure.
 */

import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import { specReferences } from "#api/pod-references.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { applyOrderOf, isMarkedToKeep } from "#api/rules/manifests/plan-prune.ts";
import { policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import { appliedAnnotation, readAppliedDigest } from "#capabilities/rollouts/contract/projects/membership.ts";
import type { Project, ProjectService } from "#capabilities/rollouts/contract/projects/project.ts";
import { contentVersion } from "#lib/content-version.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";
import { keepFormerNames } from "./former-names.ts";
import { withFormerPorts } from "./former-ports.ts";
import { fileAnnotation } from "./same-name.ts";
import { readProjectLabel } from "./workload-data.ts";

export interface SealFacts {
  /** The namespace's workloads, the stored Project if there is one, and the objects of `listEarlierNames`. */
  readonly live?: readonly PlainObject[];
  /** Whether the apply leaves a live workload alone that the objects lack, as it does that of another profile. */
  readonly isSpared?: (workload: PlainObject) => boolean;
  /** It counts only if something has changed, so that a new commit alone writes nothing. */
  readonly description?: string | undefined;
  /** Names the Secret with the files. It is told whether the services are those of the stored Project. */
  readonly nameFiles?: (hasSameServices: boolean) => string | undefined;
}

const descriptionLengthMax = 200;

export function isProjectObject({ apiVersion, kind }: PlainObject): boolean {
  return kind === "Project" && apiVersion === "bramble.io/v1";
}

/** Reads the spec without the kind's schema, which is too large for the dashboard. */
export function readProjectSpec(project: PlainObject | undefined): Project["spec"] {
  return { services: [], ...(project?.["spec"] as object | undefined) };
}

export function isEntryOf({ kind, name }: ProjectService, workload: PlainObject): boolean {
  return kind === workload.kind && name === workload.metadata.name;
}

/** Returns the entries of one project with sealed objects. They must be salted already, or have no hashes of Secrets. */
export function sealProject<Entry extends { readonly object: PlainObject }>(
  given: readonly Entry[],
  { live = [], isSpared = () => false, description, nameFiles }: SealFacts = {},
): Entry[] {
  const project = given.find(({ object }) => isProjectObject(object))?.object;
  if (project === undefined) return [...given];
  const entries = keepFormerNames(project.metadata.name ?? "", given, live).sort(
    (one, other) => applyOrderOf(one.object) - applyOrderOf(other.object),
  );
  const objects = entries.map(({ object }) => object);
  const own = live.filter((object) => readProjectLabel(object) === project.metadata.name);
  const stored = own.find(isProjectObject);
  const before = readProjectSpec(stored);
  const applied = objects.flatMap((object) => toEntry(object, () => digestWorkload(object, objects)));
  const isStaying = (workload: PlainObject) =>
    !applied.some(({ name }) => name === workload.metadata.name) && (isSpared(workload) || isMarkedToKeep(workload));
  const staying = own
    .filter(isStaying)
    .flatMap((workload) =>
      stored === undefined
        ? toEntry(workload, () => readAppliedDigest(workload))
        : before.services.filter((entry) => isEntryOf(entry, workload)),
    );
  const services = [...applied, ...staying].sort((one, other) => (one.name < other.name ? -1 : 1));
  const hasSameServices = stored !== undefined && sameJson(services, before.services);
  const files = nameFiles?.(hasSameServices);
  const text = hasSameServices && files === before.files ? before.description : description;
  const spec = {
    services,
    ...(text && { description: toOneLine(text, descriptionLengthMax) }),
    ...(files && { files }),
  };
  const needsDefault = services.some(({ kind }) => kind === "DaemonSet") && !hasPolicyByHand(stored);
  const seal = (object: PlainObject): PlainObject => {
    if (object === project)
      return { ...withAnnotations(object, needsDefault ? { [policyAnnotation]: gradualPolicyName } : {}), spec };
    const digest = applied.find((entry) => isEntryOf(entry, object))?.digest;
    return digest === undefined ? withFormerPorts(object, objects, live) : withDigest(object, digest);
  };
  return entries.map((entry) => ({ ...entry, object: seal(entry.object) }));
}

export function withDigest(workload: PlainObject, digest: string): PlainObject {
  const { metadata } = workload;
  return {
    ...workload,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [appliedAnnotation]: digest } },
  };
}

/** The object's own annotations win. */
function withAnnotations(object: PlainObject, defaults: Readonly<Record<string, string>>): PlainObject {
  const annotations = { ...defaults, ...object.metadata.annotations };
  return Object.keys(annotations).length === 0 ? object : { ...object, metadata: { ...object.metadata, annotations } };
}

/** Returns an empty list for an object that has no revisions, such as a Job. */
function toEntry({ kind, metadata: { name = "" } }: PlainObject, findDigest: () => string): ProjectService[] {
  return kind === "DaemonSet" || kind === "Deployment" ? [{ kind, name, digest: findDigest() }] : [];
}

const podSchema = z.object({ template: z.object({ spec: z.unknown() }) });

/**
 * Viewers read the digest, so the values of Secrets count only through the template's salted hash. A manifest of
 * `bramble convert` has no such hash. For its sake, the ConfigMaps and the keys of the Secrets count too.
 */
function digestWorkload({ kind, metadata, spec }: PlainObject, objects: readonly PlainObject[]): string {
  const { [fileAnnotation]: _, [appliedAnnotation]: __, ...annotations } = metadata.annotations ?? {};
  const values = specReferences(podSchema.parse(spec).template.spec as Pod["spec"]).map((reference) => {
    const found = objects.find((each) => each.kind === reference.kind && each.metadata.name === reference.name);
    const contents = ["data", "stringData", "binaryData"].map((field) => found?.[field] ?? {});
    return reference.kind === "ConfigMap" ? contents : contents.flatMap(Object.keys).sort();
  });
  return contentVersion([kind, metadata.name, annotations, spec, values]);
}

/** The default must not replace a policy that a person has chosen in the dashboard, or with a command. */
function hasPolicyByHand(project: PlainObject | undefined): boolean {
  return (project?.metadata.managedFields ?? []).some(
    (entry) =>
      entry.operation === "Update" &&
      entry.manager !== "bramble-controller" &&
      JSON.stringify(entry["fieldsV1"] ?? {}).includes(`"f:${policyAnnotation}"`),
  );
}
