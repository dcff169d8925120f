/** Reads whether a Project's last change is its current revision yet. Until then, its status is about an earlier one. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import { type Pod, podStatusText } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";
import { sameJson } from "#lib/same-json.ts";
import { type BrokenServices, partsOf, readBrokenServices, serviceOfPod } from "../projects/board-copies.ts";
import { readAppliedDigest } from "../projects/membership.ts";
import { type Project, projectResource } from "../projects/project.ts";
import {
  listGlobalServices,
  listUnappliedServices,
  type ProjectRevision,
  projectAsSet,
} from "../projects/revisions.ts";
import { listProjectRevisions } from "./project-history.ts";
import { listStoredRevisions, readRolloutStatus } from "./read-history.ts";

export interface ProjectView {
  /** Undefined before the first revision, and without global services. */
  readonly set: DaemonSet | undefined;
  /** Sorted by number. */
  readonly revisions: readonly ProjectRevision[];
  readonly current: ProjectRevision | undefined;
  /** The DaemonSets and Deployments that the Project lists. */
  readonly workloads: readonly PlainObject[];
  /** The services that the last apply has not reached. */
  readonly unapplied: readonly string[];
  /** Whether the current revision has what the Project and its services have now. */
  readonly isMade: boolean;
  /** Whether the fleet has yet to take up a change of the Project or of a service. */
  readonly isPending: boolean;
  readonly broken: BrokenServices;
}

/** For commands that look again and again: the revisions are read again only when the current one changes. */
export function createProjectReader(send: SendRequest): (object: PlainObject) => Promise<ProjectView> {
  let revisions: readonly ProjectRevision[] = [];
  return async (object) => {
    const project = projectResource.schema.parse(object);
    const { metadata, spec, status } = project;
    const findCurrent = () => revisions.find(({ number }) => number === spec.current?.revision);
    if (findCurrent() === undefined) revisions = listProjectRevisions(object, await listStoredRevisions(send, object));
    const current = findCurrent();
    const workloads = await listServices(send, project);
    const find = (kind: string, name: string) =>
      workloads.find((each) => each.kind === kind && each.metadata.name === name);
    const differing = listUnappliedServices(project, find);
    // The fleet's undo writes the services before the Project, and so looks like an interrupted apply for a moment.
    const mayBeUndo = differing.length > 0 && sameJson(current?.applied.services, spec.services);
    const rollout = mayBeUndo ? await readRolloutStatus(send, object) : undefined;
    const isUndo = rollout?.phase === "Stopped" || rollout?.undoing !== undefined;
    const good = isUndo ? revisions.filter(({ version }) => version === rollout.good) : [];
    const putBack = good
      .flatMap(({ applied }) => applied.services)
      .filter(({ kind, name, digest }) => readAppliedDigest(find(kind, name) ?? object) === digest);
    const unapplied = differing.filter((name) => !putBack.some((each) => each.name === name));
    const set = current && listGlobalServices(current.template).length > 0 ? projectAsSet(project) : undefined;
    const isSeen = set === undefined || (status.observedGeneration ?? 0) >= (metadata.generation ?? 0);
    const isMade = differing.length === 0 && current !== undefined && isMadeOf(current, project, workloads);
    const isPending = !isSeen || !isMade;
    return { set, revisions, current, workloads, unapplied, isMade, isPending, broken: readBrokenServices(project) };
  };
}

async function listServices(send: SendRequest, { metadata, spec }: Project): Promise<readonly PlainObject[]> {
  const query = { labelSelector: `${composeProjectLabel}=${metadata.name}` };
  const lists = Array.from(
    Map.groupBy(spec.services, ({ kind }) => kind),
    async ([kind, own]) => {
      const listed = await listObjects(
        send,
        { resource: `${kind.toLowerCase()}s`, namespace: metadata.namespace },
        query,
      );
      return listed.filter((each) => own.some(({ name }) => name === each.metadata.name));
    },
  );
  return (await Promise.all(lists)).flat();
}

/** The description is left out, because it makes no revision. */
function isMadeOf(revision: ProjectRevision, { spec }: Project, workloads: readonly PlainObject[]): boolean {
  const { applied, template, replicated } = revision;
  const versions = new Map(
    [...listGlobalServices(template), ...replicated].map(({ name, version }) => [name, version]),
  );
  const hasVersion = (workload: PlainObject) => {
    const set = workload as unknown as DaemonSet;
    const own = workload.kind === "DaemonSet" ? templateHash(set) : templateVersion(set.spec.template);
    return versions.get(set.metadata.name) === own;
  };
  return sameJson(applied.services, spec.services) && applied.files === spec.files && workloads.every(hasVersion);
}

export function describeIncompleteApply(unapplied: readonly string[]): string {
  return `the last apply has not reached ${unapplied.join(", ")}, so no board gets it`;
}

/** A copy leaves out its broken services, so it may look well although this service of the revision works on no board. */
export function findDeadService(
  { set, broken }: ProjectView,
  copies: readonly Pod[],
): { readonly name: string; readonly isCrashing: boolean } | undefined {
  const suspects = new Set([...broken.values()].flat());
  const pods = Map.groupBy(copies.flatMap(partsOf).filter(isPodActive), serviceOfPod);
  const works = ({ status }: Pod) => isConditionTrue(status.conditions, "ContainersReady");
  const name = (set ? listGlobalServices(set.spec.template) : [])
    .map((service) => service.name)
    .find((each) => suspects.has(each) && pods.get(each)?.some(works) === false);
  if (name === undefined) return undefined;
  return { name, isCrashing: pods.get(name)?.every((pod) => podStatusText(pod) === "CrashLoopBackOff") === true };
}
