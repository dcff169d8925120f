/** Plans how one service of a Compose project returns to its template in a revision. Pure. */

import { pathOfObject } from "#api/api-path.ts";
import { fullImageName } from "#api/rules/images/image-name.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import type { ProjectInputs } from "#capabilities/compose/contract/kept-project.ts";
import { readContentHash } from "#capabilities/compose/contract/salt-content.ts";
import { pastedFile } from "#capabilities/compose/contract/same-name.ts";
import { lifecycleKey, wantsSafeRollouts } from "#capabilities/rollouts/contract/annotations.ts";
import { listTemplateChanges } from "#capabilities/rollouts/contract/history/template-changes.ts";
import { appliedAnnotation, readAppliedDigest } from "#capabilities/rollouts/contract/projects/membership.ts";
import type { ProjectService } from "#capabilities/rollouts/contract/projects/project.ts";
import { listGlobalServices } from "#capabilities/rollouts/contract/projects/revisions.ts";
import { revisionBuilds } from "#capabilities/rollouts/contract/revision-builds.ts";
import { UsageError } from "#lib/errors.ts";
import { readKeptInputs } from "./kept-secret.ts";
import { findTemplate } from "./undo-revision.ts";
import type { KeptRevision } from "./undo-target.ts";

interface ServiceFacts {
  readonly entry: ProjectService;
  readonly namespace: string;
  readonly revision: KeptRevision | undefined;
  readonly live: PlainObject | undefined;
  /** What the revision's files convert to, if they are kept. */
  readonly manifest: PlainObject | undefined;
}

export interface ServiceUndo {
  /** It has another digest if the revision's template is gone, and the files are converted otherwise by now. */
  readonly entry: ProjectService;
  readonly path: string;
  /** For `restoreRevision`, after the manifest: the exact template, with its stamped values, and the revision's digest. */
  readonly patch: object;
  readonly changes: readonly string[];
  /** The workload as it will be; undefined if its pods stay. */
  readonly restored: PlainObject | undefined;
  /** The full names of the images of which its pods will get the newest build. */
  readonly unpinned: readonly string[];
}

/** Throws `UsageError` if too little is kept of the service. */
export function planServiceUndo({ entry, namespace, revision, live, manifest }: ServiceFacts): ServiceUndo {
  const { kind, name } = entry;
  const workload = manifest ?? live;
  const kept = live && revision?.findService(live);
  const exact = kept && workload && bringsItsValues(kept, workload) ? kept : undefined;
  const template = exact?.template ?? (manifest && findTemplate(manifest));
  if (workload === undefined || template === undefined)
    throw new UsageError(
      `revision ${revision?.number} of ${name} cannot be brought back, because its files are not kept: apply the earlier Compose file`,
    );
  const digest = exact === undefined ? readAppliedDigest(workload) : entry.digest;
  const lifecycle =
    exact && revision && listGlobalServices(revision.template).find((each) => each.name === name)?.lifecycle;
  const { metadata, ...data } = Object(exact?.data);
  const annotations = {
    ...metadata?.annotations,
    [appliedAnnotation]: digest,
    ...(lifecycle && { [lifecycleKey]: lifecycle }),
  };
  const before = live && findTemplate(live);
  // A manifest lacks the defaults that the live template has.
  const details = before && exact ? listTemplateChanges(before, template, undefined, "compose") : [];
  const isChanged =
    exact === undefined ? live?.metadata.annotations?.[appliedAnnotation] !== digest : details.length > 0;
  const summary = isChanged ? [`${name} ${live === undefined ? "is created again" : "changes back"}`] : [];
  const noted = exact && revisionBuilds.read({ metadata: { annotations: exact.annotations } }).value;
  const pinned = new Set(noted?.map(({ spec }) => fullImageName(spec.image)));
  const images = template.spec.containers.map(({ image = "" }) => fullImageName(image));
  return {
    entry: { ...entry, digest },
    path: pathOfObject({ kind, metadata: { name, namespace } }),
    patch: { ...data, metadata: { annotations } },
    changes: details.length > 0 ? details.map((detail) => `${name}: ${detail}`) : summary,
    restored: isChanged ? { ...workload, spec: { template } } : undefined,
    unpinned: isChanged ? images.filter((image) => !pinned.has(image)) : [],
  };
}

/** A replicated service without a policy has no stamped values, so its template must fit the Secrets that it will have. */
function bringsItsValues({ template }: WorkloadRevision, workload: PlainObject): boolean {
  if (workload.kind === "DaemonSet" || wantsSafeRollouts(workload)) return true;
  return readContentHash({ spec: { template } }) === readContentHash(workload);
}

/** `present` is the Secret with the files that were applied last. */
export function listFileWarnings(
  present: PlainObject | undefined,
  earlier: ProjectInputs,
  services: readonly ServiceUndo[],
): string[] {
  const { builds = [], file } = (present === undefined ? earlier : readKeptInputs(present)).options;
  const warnings = [...builds]
    .filter(([image, build]) => (earlier.options.builds?.get(image) ?? build) !== build)
    .filter(([image]) => services.some(({ unpinned }) => unpinned.includes(image)))
    .map(
      ([image]) => `The earlier build of ${image} is not kept, so the present one stays: build the earlier one again.`,
    );
  if (file !== pastedFile)
    warnings.push(`This does not change ${file}: change it too, or its next apply repeats the change.`);
  return warnings;
}
