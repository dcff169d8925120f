/** The changes to a Project and its DaemonSets when a version has failed. Pure. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { sameJson } from "#lib/same-json.ts";
import { lifecycleKey, undoneAnnotation } from "../../contract/annotations.ts";
import { appliedAnnotation, readAppliedDigest } from "../../contract/projects/membership.ts";
import type { Project, ProjectService } from "../../contract/projects/project.ts";
import type { ProjectRevision } from "../../contract/projects/revisions.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import { describeUndo } from "../stages/undo.ts";
import { describeCurrent, findCurrentRevision, isAppliedSince } from "./plan-revision.ts";
import type { ProjectGroup } from "./project-group.ts";

/** The DaemonSets must be written first: until the Project is, a new leader repeats the undo. */
export function planPutBack(
  group: ProjectGroup,
  good: ProjectRevision,
  { version, message = "" }: RolloutStatus,
  findDeployment: (name: string) => Deployment | undefined,
): { readonly members: readonly DaemonSet[]; readonly project: Project } {
  const { project } = group;
  const metadata = {
    ...project.metadata,
    annotations: { ...project.metadata.annotations, [undoneAnnotation]: describeUndo(message, false) },
  };
  const current = describeCurrent(group, good);
  // The next apply has begun. The boards return, and that apply becomes a revision when it is complete.
  if (isAppliedSince(group, findCurrentRevision(group)))
    return { members: [], project: { ...project, metadata, spec: { ...project.spec, current } } };
  const listed = good.applied.services.filter(({ kind, name }) => kind === "DaemonSet" && group.members.has(name));
  const members = listed.flatMap(({ name, digest }): DaemonSet | [] => {
    const [set, service] = [group.members.get(name), group.findService(good.version, name)];
    if (set === undefined || service === undefined) return [];
    // Somebody may have changed the service since.
    const hasFailed = templateHash(set) === (group.findService(version, name)?.hash ?? templateHash(set));
    const { [lifecycleKey]: lifecycle, [appliedAnnotation]: applied, ...others } = set.metadata.annotations ?? {};
    const spec = hasFailed ? service.set.spec : set.spec;
    if (applied === digest && lifecycle === service.lifecycle && templateHash({ spec }) === templateHash(set))
      return [];
    const annotations = {
      ...others,
      [appliedAnnotation]: digest,
      ...(service.lifecycle !== undefined && { [lifecycleKey]: service.lifecycle }),
    };
    return { ...set, metadata: { ...set.metadata, annotations }, spec };
  });
  // The replicated services stay as they are, and one that was to become global is needed again.
  const replicated = project.spec.services.flatMap((entry): ProjectService | [] => {
    if (entry.kind !== "DaemonSet") return entry;
    const earlier = good.applied.services.find(({ kind, name }) => kind !== "DaemonSet" && name === entry.name);
    const retired = earlier && findDeployment(entry.name);
    return earlier && retired ? { ...earlier, digest: readAppliedDigest(retired) } : [];
  });
  const toDigests = (entries: readonly ProjectService[]) =>
    Object.fromEntries(entries.flatMap(({ kind, name, digest }) => (kind === "DaemonSet" ? [] : [[name, digest]])));
  const isWhole = sameJson(toDigests(replicated), toDigests(good.applied.services));
  const services =
    isWhole && listed.length + replicated.length === good.applied.services.length
      ? good.applied.services
      : [...listed, ...replicated];
  const spec = isWhole
    ? { ...good.applied, services }
    : { ...project.spec, services, description: `revision ${good.number} on the boards` };
  return { members, project: { ...project, metadata, spec: { ...spec, current } } };
}
