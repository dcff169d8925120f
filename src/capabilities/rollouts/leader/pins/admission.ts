/** The admission steps for the pins of a DaemonSet or a Project: they complete and validate the annotation, and check the pinned templates. */

import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime, timeValue } from "#api/meta/time.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { type BoardPin, pinnedBoards, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { revisionResource, revisionsOf, type WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { forbidden } from "#api/validation/cause.ts";
import { dnsSubdomain, labelValue } from "#api/validation/names.ts";
import type {
  AdmissionContext,
  AdmissionRequest,
  MutatingStep,
  ObjectAdmissionRequest,
  Submitted,
  ValidatingStep,
} from "#apiserver/admission/admission.ts";
import { validateInstead } from "#apiserver/admission/admit.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { listRevisionsOfProject } from "../../contract/history/read-history.ts";
import {
  describeMissingRevision,
  findRevisionByNumber,
  findRevisionOfVersion,
  isStoppedRevision,
  versionOfRevision,
} from "../../contract/pins/choose-revisions.ts";
import { formatBoardPins, pinnedBoardsMax } from "../../contract/pins/pins-patch.ts";
import type { Project } from "../../contract/projects/project.ts";
import { listGlobalServices, projectAsSet } from "../../contract/projects/revisions.ts";
import { isByFleet, isProjectRequest, refuseSteeredService } from "../steered-services.ts";

const boardsSchema = z.array(z.string().refine((name) => dnsSubdomain(name) === undefined)).min(1);
const versionSchema = z.string().refine((text) => text !== "" && labelValue(text) === undefined);
/** People name a revision by its number, and the stored annotation by its version. */
const writtenSchema = z.array(
  z.union([
    z.strictObject({ boards: boardsSchema, revision: z.int().positive() }),
    z.strictObject({ boards: boardsSchema, version: versionSchema, since: timeValue.optional() }),
  ]),
);
type WrittenPin = z.infer<typeof writtenSchema>[number];

const readText = (object: ApiObject | undefined) => object?.metadata.annotations?.[pinnedBoards.key];

/** Turns revision numbers into versions, dates new pins, and refuses invalid ones. An unchanged annotation passes. */
export const completePins: MutatingStep = (context, request) => {
  const { resource, subresource, object, oldObject, query } = request;
  const isWorkload = resource.group === "apps" && revisionResource(resource.plural) !== undefined;
  if (!(isWorkload || isProjectRequest(request)) || subresource) return object;
  const text = readText(object);
  const stored = readText(oldObject);
  if (text === stored) return object;
  // `kubectl replace` sends the manifest alone, and must not update the pinned boards.
  if (text === undefined)
    return query["fieldManager"] === "kubectl-replace" ? request.settle(withText(object, stored)) : object;
  if (isWorkload && resource.plural !== "daemonsets")
    throw refuse(request, "only a DaemonSet has a pod on each board, so only its boards can be pinned");
  // A pin of a service is refused first, because its fault would be about revisions that users do not see.
  return Promise.resolve(refuseSteeredService(context, request)).then(() =>
    resolvePins(context, request, parseWritten(request, text)),
  );
};

/** The leader moves pins between a Project and its services. They have passed admission before. */
function isCopiedByFleet(request: Submitted): boolean {
  const isOfProject = request.object?.metadata.labels?.[composeProjectLabel] !== undefined || isProjectRequest(request);
  return isOfProject && isByFleet(request);
}

function parseWritten(request: AdmissionRequest, text: string): readonly WrittenPin[] {
  const written = jsonAs(writtenSchema, text);
  if (written === undefined)
    throw refuse(request, 'use `bramble rollout pin`, or write a list such as [{"boards":["shed"],"revision":3}]');
  const boards = written.flatMap((entry) => entry.boards);
  if (boards.length > pinnedBoardsMax)
    throw refuse(request, `at most ${pinnedBoardsMax} boards of a workload can be pinned: unpin others first`);
  const twice = boards.find((board, index) => boards.indexOf(board) !== index);
  if (twice !== undefined) throw refuse(request, `the board ${twice} is named twice: give it one revision`);
  return written;
}

async function resolvePins(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  written: readonly WrittenPin[],
): Promise<ApiObject> {
  const { object, oldObject, warn } = request;
  const isCopy = isCopiedByFleet(request);
  const revisions =
    oldObject === undefined || isCopy ? [] : listRevisions(oldObject, await readStored(context, oldObject));
  const before = readBoardPins(oldObject ?? { metadata: {} });
  const now = formatTime(context.clock.now());
  const pins = new Map<string, BoardPin>();
  for (const entry of written) {
    const version = resolveVersion(request, entry, revisions);
    const given = (oldObject === undefined || isCopy) && "version" in entry ? entry.since : undefined;
    const added = entry.boards.filter((board) => before.get(board)?.version !== version);
    const fault = added.length === 0 || isCopy ? undefined : findFault(object, revisions, version);
    // A restored or exported DaemonSet comes without its revisions, and must still be created.
    if (fault !== undefined && oldObject === undefined)
      warn(
        `the pin of ${added[0]} has no effect, because a new ${object.kind} has no earlier revisions: unpin the board`,
      );
    else if (fault !== undefined) throw refuse(request, fault);
    const pin = { version, since: given !== undefined && given < now ? given : now };
    for (const board of entry.boards) pins.set(board, added.includes(board) ? pin : (before.get(board) ?? pin));
  }
  // Settling again takes back the new generation if the stored pins stay the same.
  const completed = withText(object, formatBoardPins(pins));
  return oldObject === undefined ? completed : request.settle(completed);
}

function resolveVersion(request: AdmissionRequest, entry: WrittenPin, revisions: readonly WorkloadRevision[]): string {
  if ("version" in entry) return entry.version;
  const revision = findRevisionByNumber(revisions, entry.revision);
  if (revision === undefined) throw refuse(request, describeMissingRevision(revisions, entry.revision));
  return versionOfRevision(revision);
}

/** Returns why no board can be pinned to the version. */
function findFault(object: ApiObject, revisions: readonly WorkloadRevision[], version: string): string | undefined {
  const revision = findRevisionOfVersion(revisions, version);
  if (revision === undefined)
    return version === findCurrentVersion(object) ? undefined : describeMissingRevision(revisions, version);
  return isStoppedRevision(revision)
    ? `revision ${revision.revision} only stops the workload: choose one that runs`
    : undefined;
}

/** Judges a pin to another revision like an undo to it, so that a pin passes no policy or webhook unseen. */
export const checkPinnedTemplates: ValidatingStep = (context, request) => {
  const { resource, subresource, object, oldObject } = request;
  const isPinnable = resource.plural === "daemonsets" || isProjectRequest(request);
  const isChanged = isPinnable && !subresource && readText(object) !== readText(oldObject) && !isCopiedByFleet(request);
  return isChanged && object !== undefined && oldObject !== undefined
    ? checkAddedVersions(context, request, object, oldObject)
    : undefined;
};

async function checkAddedVersions(
  context: AdmissionContext,
  request: Submitted,
  object: ApiObject,
  oldObject: ApiObject,
): Promise<undefined> {
  const before = readBoardPins(oldObject);
  const added = Array.from(readBoardPins(object)).filter(([board, pin]) => before.get(board)?.version !== pin.version);
  const versions = new Set(added.map(([, { version }]) => version));
  versions.delete(findCurrentVersion(object) ?? "");
  if (versions.size === 0) return;
  const stored = await readStored(context, oldObject);
  const revisions = listRevisions(oldObject, stored);
  for (const revision of Array.from(versions).flatMap((version) => findRevisionOfVersion(revisions, version) ?? []))
    if (isProjectRequest(request)) await checkServices(context, request, revision, stored);
    else await checkUndo(context, request, withText(object as DaemonSet, readText(oldObject)), revision);
}

/** Judges each service of a Project's revision as if the user had changed its DaemonSet. */
async function checkServices(
  context: AdmissionContext,
  request: Submitted,
  { revision, template }: WorkloadRevision,
  stored: readonly ApiObject[],
): Promise<void> {
  const current = (request.oldObject as Project).spec.current?.template;
  for (const { name, version } of listGlobalServices(podTemplateSpecSchema.parse(template))) {
    if (current && listGlobalServices(current).some((each) => each.name === name && each.version === version)) continue;
    const set = (await context.fleet.get(objectKey(daemonSetResource, { namespace: request.namespace, name })))?.object;
    const own = set && findRevisionOfVersion(listRevisions(set, stored), version);
    if (set === undefined || own === undefined)
      throw refuse(request, `revision ${revision} cannot run, because its service ${name} is gone: choose another`);
    await checkUndo(context, { ...request, resource: daemonSetResource, name, oldObject: set }, set as DaemonSet, own);
  }
}

function checkUndo(context: AdmissionContext, request: Submitted, set: DaemonSet, { template }: WorkloadRevision) {
  const undone: DaemonSet = { ...set, spec: { ...set.spec, template: podTemplateSpecSchema.parse(template) } };
  return validateInstead(context, request, undone);
}

function findCurrentVersion(object: ApiObject): string | undefined {
  const set = object.kind === "Project" ? projectAsSet(object as Project) : (object as DaemonSet);
  return set && templateHash(set);
}

/** Reads the ControllerRevisions of the object's namespace. */
async function readStored({ fleet }: AdmissionContext, { metadata }: ApiObject): Promise<readonly ApiObject[]> {
  // A voter that lags must not refuse a revision that the client has just read.
  await fleet.barrier(undefined);
  return (await readCollection(fleet, controllerRevisionResource, metadata.namespace)).map(({ object }) => object);
}

function listRevisions(owner: ApiObject, stored: readonly ApiObject[]): readonly WorkloadRevision[] {
  return owner.kind === "Project"
    ? listRevisionsOfProject(owner as Project, stored)
    : revisionsOf("controllerrevisions", stored, owner.metadata.uid ?? "");
}

function withText<T extends ApiObject>(object: T, text: string | undefined): T {
  const { [pinnedBoards.key]: _, ...others } = object.metadata.annotations ?? {};
  const annotations = text === undefined ? others : { ...others, [pinnedBoards.key]: text };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

function refuse({ resource, name }: AdmissionRequest, why: string): ApiError {
  return ApiError.invalid(resource, name, [forbidden(`metadata.annotations[${pinnedBoards.key}]`, why)]);
}
