/** Fits a converted project into its namespace, and checks it, before a command or a page applies its objects. */

import { ApiError } from "#api/api-error.ts";
import { applyManager } from "#api/requests/apply-object.ts";
import { orderContainers, setStopped } from "#api/requests/steer-workload.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { warn } from "#api/typed-requests.ts";
import { assert } from "#lib/assert.ts";
import type { ConvertOptions } from "../convert/conversion.ts";
import type { Converted } from "../convert/convert-project.ts";
import { adaptProjectToNamespace, type FitOptions, findServiceNames } from "../convert/fit-project.ts";
import { keepServices, type ServiceChoice } from "../convert/some-services.ts";
import { listEarlierNames } from "../former-names.ts";
import { createFilesNamer, keepProject } from "../kept-files.ts";
import { isProjectObject, sealProject } from "../seal-project.ts";
import { parseWorkloads } from "../workload-data.ts";
import { chooseSalt, withSalt } from "./choose-salt.ts";
import { refuseDataLoss, warnOfVolumesElsewhere } from "./data-loss.ts";
import { findLeftovers, type Leftovers, retireLeftovers } from "./leftovers.ts";
import { fetchLiveObjects, readLiveObjects } from "./live-objects.ts";
import {
  findForbiddenNamespace,
  refuseForbiddenNetworks,
  refuseForbiddenPolicies,
  refuseInsecurePods,
  refuseWithoutProject,
} from "./refusals.ts";
import { repeatFailedRuns } from "./run-again.ts";

/** The options of a conversion that depend on the state of the fleet. */
export type FleetOptions = Pick<ConvertOptions, "builds" | "names">;

/** A project whose files have been read. */
export interface ProjectSource {
  convert(more?: FleetOptions): Converted;
  /** Builds the Secret that keeps the files which the conversion has read. */
  buildSecret(converted: Converted, more: FleetOptions): PlainObject;
}

export interface PlanOptions extends Partial<Omit<FitOptions, "live">> {
  readonly fieldManager?: string;
  readonly only?: ServiceChoice | undefined;
  /** The remedy if the user may not use the project's namespace. */
  readonly namespaceAdvice?: string;
  /** False for kept files that a user of the namespace may have written: see `findBorrowedRights`. */
  readonly isTrusted?: boolean;
  /** Whether to say nothing of the objects that stay although they have left the file. */
  readonly isBrief?: boolean | undefined;
  /** Describes the revision. */
  readonly description?: string | undefined;
  /** Builds the images, once the project is known to fit. Returns their versions by their full names. */
  readonly build?: () => Promise<ReadonlyMap<string, string>>;
}

/** The steps are in the order in which to take them. The objects are applied after `prepare`. */
export interface ProjectPlan {
  /** Has only the objects that the user may apply. */
  readonly converted: Converted;
  /** The project's workloads before the apply. */
  readonly workloads: readonly PlainObject[];
  /** With `isPreview`, it only prints what it would do. */
  prepare(isPreview: boolean): Promise<void>;
  findLeftovers(): Promise<readonly PlainObject[]>;
  /** Retires the leftovers that boards need, starts what is stopped, and keeps the files. Not for a preview. */
  finish(): Promise<void>;
}

/** Changes nothing but images, and prints warnings. Throws `ComposeError` if the project must not be applied. */
export async function planProject(
  session: RequestSession,
  source: ProjectSource,
  options: PlanOptions = {},
): Promise<ProjectPlan> {
  const { earlier = [], isForced = false, force, isFile = () => false, fieldManager = applyManager, only } = options;
  const forbidden = await findForbiddenNamespace(session, source.convert(), fieldManager, options.namespaceAdvice);
  const { named, names, live } = await nameServices(session, source, { earlier, isForced });
  const salt = await chooseSalt(session, named, live);
  const adapt = async (whole: Converted) => {
    const adapted = adaptProjectToNamespace(await withSalt(whole, salt), { live, earlier, isForced, force, isFile });
    return only === undefined ? adapted : keepServices(adapted, only);
  };
  // Adapt first, to fail before minutes are spent on builds.
  let converted = await adapt(named);
  await refuseWithoutProject(session, converted, fieldManager);
  await refuseForbiddenNetworks(session, converted, fieldManager);
  await refuseInsecurePods(session, converted);
  const builds = await options.build?.();
  if (builds !== undefined && builds.size > 0) converted = await adapt(source.convert({ builds, names }));
  await refuseDataLoss(session, converted, { fieldManager, isForced, force });
  await warnOfVolumesElsewhere(session, converted, live);
  await refuseForbiddenPolicies(session, converted, fieldManager);
  const { description } = options;
  const scope = parseLabelSelector(converted.selector);
  const isSpared = ({ metadata }: PlainObject) =>
    !scope.ok || !matchesRequirements(scope.requirements, metadata.labels);
  const secret = source.buildSecret(converted, builds === undefined ? {} : { builds });
  const nameFiles = await createFilesNamer(session, secret, live.find(isProjectObject));
  const earlierNames = await listEarlierNames(session.request, converted.key, live);
  const allowed = sealProject(
    converted.objects.filter(({ object }) => object.kind !== forbidden?.kind),
    { live: [...live, ...earlierNames], isSpared, description, nameFiles },
  );
  const objects = allowed.map(({ object }) => object);
  const workloads = parseWorkloads(live).flatMap(({ project, object }) => (project === converted.key ? object : []));
  const project = objects.find(isProjectObject);
  assert(project !== undefined, "every conversion has a Project");
  let leftovers: Leftovers = { remove: [], retire: [] };
  return {
    converted: { ...converted, objects: allowed },
    workloads,
    prepare: (isPreview) => repeatFailedRuns(session, converted.namespace, objects, isPreview),
    async findLeftovers() {
      const explain = options.isBrief ? () => {} : session.io.err;
      leftovers = await findLeftovers(session, { ...converted, objects }, fieldManager, explain);
      return [...leftovers.remove, ...(await fetchLiveObjects(session, listFormerProjects(project, objects, live)))];
    },
    async finish() {
      await retireLeftovers(session.request, leftovers);
      await startStoppedWorkloads(session, objects, workloads);
      await keepFiles(session, secret, options.isTrusted ?? true, project);
    },
  };
}

/** Converts the project with the names that its services have or get in the namespace, and reads the live objects. */
export async function nameServices(
  session: RequestSession,
  source: ProjectSource,
  options: Pick<FitOptions, "earlier" | "isForced">,
) {
  const plain = source.convert();
  const live = await readLiveObjects(session, plain);
  const names = findServiceNames(plain, { ...options, live });
  if (names === undefined) return { named: plain, names, live };
  const named = source.convert({ names });
  return { named, names, live: await readLiveObjects(session, named) };
}

/** Names the Projects all of whose workloads this one has taken over, as after a renaming. */
function listFormerProjects(project: PlainObject, objects: readonly PlainObject[], live: readonly PlainObject[]) {
  const services = new Set(parseWorkloads(objects).map(({ service }) => service));
  return Array.from(Map.groupBy(parseWorkloads(live), (workload) => workload.project ?? project.metadata.name))
    .filter(([name, own]) => name !== project.metadata.name && own.every(({ service }) => services.has(service)))
    .map(([name]): PlainObject => ({ ...project, metadata: { name, namespace: project.metadata.namespace } }));
}

/** Starts the stopped workloads among `objects`. A Deployment without replicas gets them from the apply itself. */
async function startStoppedWorkloads(
  session: RequestSession,
  objects: readonly PlainObject[],
  workloads: readonly PlainObject[],
): Promise<void> {
  for (const workload of workloads) {
    const { kind, metadata } = workload;
    const isApplied = objects.some((each) => each.kind === kind && each.metadata.name === metadata.name);
    if (!isApplied || readWorkloadState(workload) !== "stopped") continue;
    if (hasStopOrder(workload))
      await orderContainers(session.request, workload, { action: "start", followsApply: true });
    else if (kind !== "Deployment") await setStopped(session.request, workload, false);
  }
}

/** Only warns if the Secret is refused, because the project runs without it. */
async function keepFiles(session: RequestSession, secret: PlainObject, isTrusted: boolean, project: PlainObject) {
  await keepProject(session.request, secret, isTrusted, project).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    warn(session.io, `the Compose file is not kept, so neither an edit nor an undo can use it: ${error.message}`);
  });
}
