/** Finds the project that a command means, by its name or its Compose file. Its objects' label is all that this needs. */

import { existsSync, statSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { env } from "node:process";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { roleBindingResource } from "#api/kinds/rbac/role-binding.ts";
import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { mayHaveLimitedUsers } from "#api/rules/pod-security/namespace-policies.ts";
import { list } from "#api/typed-requests.ts";
import { readManifestFile, requirePaths } from "#cli/objects/manifests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { projectLabel } from "../../contract/annotations.ts";
import { ignoreForbidden, listKind } from "../../contract/apply/live-objects.ts";
import { toKubernetesName, toProjectKey } from "../../contract/convert/conversion.ts";
import { composeFileNames } from "../../contract/is-compose.ts";
import { areInTwinFolders, findAppliedFile } from "../../contract/same-name.ts";
import { type DataWorkload, parseWorkloads, readProjectLabel } from "../../contract/workload-data.ts";
import type { ComposeActions, ComposeFlags } from "../compose-options.ts";
import { toProjectPath } from "../project-paths.ts";
import type { ProjectPaths } from "../read-input.ts";
import { isFileOnDisk, readProjectName } from "../read-project.ts";

export interface ProjectChoice extends ComposeFlags {
  readonly file?: readonly string[];
  readonly projectDirectory?: string;
  /** The services that the command names. */
  readonly names: readonly string[];
}

export interface LiveProject {
  readonly name: string;
  readonly namespace: string;
  /** The value of `projectLabel`. */
  readonly key: string;
  /** The project's workloads and claims. */
  readonly objects: readonly PlainObject[];
}

/** Finds the Compose file as Docker Compose does; undefined if there is none, and none is named. */
export function findProjectPaths({ file, projectDirectory }: ProjectChoice): ProjectPaths | undefined {
  const named = file ?? env["COMPOSE_FILE"]?.split(env["COMPOSE_PATH_SEPARATOR"] || delimiter).filter(Boolean) ?? [];
  if (named.length > 0) requirePaths(named);
  const [first = findFileAbove(resolve(projectDirectory ?? ".")), ...overrides] = named.map((path) => {
    const found = statSync(path, { throwIfNoEntry: false })?.isDirectory() ? findFileIn(path) : path;
    if (found === undefined) throw new UsageError(`there is no compose.yaml in ${path}: name the file with -f`);
    return found;
  });
  if (first === undefined) return undefined;
  return { paths: [first, ...overrides], input: named.includes("-") ? readManifestFile("-") : undefined };
}

function findFileIn(folder: string): string | undefined {
  return composeFileNames.map((name) => join(folder, name)).find((path) => existsSync(path));
}

function findFileAbove(folder: string): string | undefined {
  return findFileIn(folder) ?? (dirname(folder) === folder ? undefined : findFileAbove(dirname(folder)));
}

/** Finds the chosen project. If the fleet has none of that name, it has no objects. Throws `UsageError`. */
export async function findProject(
  session: ObjectSession,
  flags: ProjectChoice,
  actions: ComposeActions,
): Promise<LiveProject> {
  const given = flags.projectName || env["COMPOSE_PROJECT_NAME"];
  const paths = given ? undefined : findProjectPaths(flags);
  const written = given || (paths && (await readProjectName(paths, flags, actions)));
  if (!written)
    throw new UsageError("there is no compose.yaml in this folder: name the file with -f, or the project with -p");
  const usual = flags.namespace ?? toKubernetesName(written);
  const found = await listNamedProjects(session, written, flags.namespace);
  const file = paths && toProjectPath(resolve(paths.paths[0]));
  const preferred = [usual, session.namespace];
  const project = chooseAmong(narrowToFile(found, file), preferred);
  if (project !== undefined && file !== undefined) refuseOtherFile(project, file, preferred);
  return project ?? { name: written, namespace: usual, key: toProjectKey(written, usual), objects: [] };
}

/**
 * Returns the namespace in which this file was applied before, unless that has the project's name. Throws `UsageError`
 * if that may be the invention of a namespace's user, and nobody confirms it.
 */
export async function findAppliedNamespace(
  session: ObjectSession,
  paths: ProjectPaths,
  flags: ProjectChoice,
  actions: ComposeActions,
): Promise<string | undefined> {
  // The apply itself reports a file that cannot be read.
  const written = await readProjectName(paths, flags, actions).catch(() => undefined);
  if (written === undefined) return undefined;
  const usual = toKubernetesName(written);
  const file = toProjectPath(resolve(paths.paths[0]));
  const found = (await listNamedProjects(session, written, undefined)).filter(
    ({ key, objects }) => findAppliedFile(key, objects) === file,
  );
  const namespace = chooseAmong(narrowToFile(found, file), [usual, session.namespace])?.namespace;
  if (namespace === undefined || namespace === usual) return undefined;
  if (!(await mayHaveOtherUsers(session, namespace))) return namespace;
  const doubt = `objects in the namespace ${namespace} say that this file was applied there, but its users can write that, and would get the file's secrets`;
  if (await session.io.ask?.(`The ${doubt}. Apply it in ${namespace}?`)) return namespace;
  throw new UsageError(`${doubt}: name the namespace that you mean, as in -n ${namespace} or -n ${usual}`);
}

/** Whether the namespace may have users with fewer rights than this one. */
async function mayHaveOtherUsers(session: ObjectSession, name: string): Promise<boolean> {
  const found = await ignoreForbidden(list(session, namespaceResource, { fieldSelector: `metadata.name=${name}` }));
  // A user who may not list namespaces is at home in that of the kubeconfig.
  if (found === undefined) return name !== session.namespace;
  const bindings = await ignoreForbidden(list(session, roleBindingResource, {}, name));
  return mayHaveLimitedUsers(found[0]?.metadata.labels, bindings === undefined || bindings.length > 0);
}

async function listNamedProjects(session: ObjectSession, written: string, namespace: string | undefined) {
  const projects = await listProjects(session, namespace, toKubernetesName(written));
  return projects.filter((each) => each.name === written || each.key === toProjectKey(written, each.namespace));
}

/** Keeps the projects that were applied from the file, if there are any, and of those the ones that have services. */
function narrowToFile(found: readonly LiveProject[], file: string | undefined): readonly LiveProject[] {
  const own = found.filter(({ key, objects }) => file !== undefined && findAppliedFile(key, objects) === file);
  const active = own.filter(({ objects }) => parseWorkloads(objects).length > 0);
  return [active, own].find(({ length }) => length > 0) ?? found;
}

/** Chooses by the order of `namespaces`, also a project without services: a second `down` must not find another one. */
function chooseAmong(found: readonly LiveProject[], namespaces: readonly (string | undefined)[]) {
  const [preferred] = namespaces.flatMap((namespace) => found.filter((each) => each.namespace === namespace));
  if (preferred !== undefined || found.length <= 1) return preferred ?? found[0];
  const places = found.map(({ namespace }) => namespace).join(", ");
  throw new UsageError(`the namespaces ${places} each have a project of this name: choose one with --namespace`);
}

/** Throws `UsageError` if the project comes from another file, and may only have the same name. */
function refuseOtherFile(project: LiveProject, file: string, preferred: readonly (string | undefined)[]): void {
  const { name, namespace, key, objects } = project;
  const applied = findAppliedFile(key, objects);
  if (applied === undefined || applied === file) return;
  if (areInTwinFolders(applied, file, isFileOnDisk) || !preferred.includes(namespace))
    throw new UsageError(
      `the project ${name} was applied from ${applied}, not from ${file}: if you mean that one, add -p ${name} --namespace ${namespace}`,
    );
}

/**
 * Lists the projects of one namespace, or of all. A user who may not list all namespaces gets those of the kubeconfig's
 * namespace and of `likely`.
 */
export async function listProjects(
  session: ObjectSession,
  namespace: string | undefined,
  likely?: string,
): Promise<readonly LiveProject[]> {
  let objects = await ignoreForbidden(listWorkloadsAndClaims(session, namespace));
  if (objects === undefined) {
    const places =
      namespace === undefined ? [...new Set([session.namespace, likely ?? session.namespace])] : [namespace];
    const lists = await Promise.all(places.map((place) => ignoreForbidden(listWorkloadsAndClaims(session, place))));
    if (lists.every((list) => list === undefined))
      throw new UsageError(
        `you may not list the workloads of ${places.join(" or ")}: name your namespace with --namespace`,
      );
    objects = lists.flatMap((list) => list ?? []);
  }
  const groups = Map.groupBy(objects, (object) => `${object.metadata.namespace} ${readProjectLabel(object)}`);
  return [...groups.keys()].sort().map((place) => {
    const [namespace = "", key = ""] = place.split(" ");
    return { name: projectNameFromKey(key), namespace, key, objects: groups.get(place) ?? [] };
  });
}

/** Throws if the user may not list Deployments. Other kinds that the user may not list are left out. */
async function listWorkloadsAndClaims(session: ObjectSession, namespace: string | undefined): Promise<PlainObject[]> {
  const listLabelled = (kind: string) => listKind(session, kind, namespace, projectLabel);
  const deployments = await listLabelled("Deployment");
  const others = await Promise.all(
    ["DaemonSet", "Job", "PersistentVolumeClaim"].map((kind) => ignoreForbidden(listLabelled(kind))),
  );
  return [...deployments, ...others.flatMap((items) => items ?? [])];
}

/** Returns the workloads of the named services, or all. Throws `UsageError` if one does not exist. */
export function chooseWorkloads({ name, objects }: LiveProject, names: readonly string[]): readonly DataWorkload[] {
  const all = parseWorkloads(objects).toSorted((one, other) => one.service.localeCompare(other.service));
  if (all.length === 0)
    throw new UsageError(
      `the project ${name} has no services: see \`bramble compose ls\`, or run \`bramble compose up\``,
    );
  const known = all.flatMap(listServiceNames);
  const unknown = names.find((each) => !known.includes(toKubernetesName(each)));
  if (unknown !== undefined)
    throw new UsageError(`the project ${name} has no service ${unknown}: choose among ${known.join(", ")}`);
  return all.filter((workload) => listServiceNames(workload).some((service) => isChosen(service, names)));
}

/** Lists the services of a workload. Services that share a network are containers of one pod. */
export function listServiceNames({ containers }: DataWorkload): readonly string[] {
  return containers.map(({ name }) => name);
}

export function isChosen(service: string, names: readonly string[]): boolean {
  return names.length === 0 || names.some((name) => toKubernetesName(name) === service);
}

/** Lists the pods of the workloads, which are in one namespace. */
export async function listPods(session: ObjectSession, workloads: readonly DataWorkload[]): Promise<readonly Pod[]> {
  const namespace = workloads[0]?.object.metadata.namespace;
  if (namespace === undefined) return [];
  const { items } = await new ApiClient(session.api).list(podResource, { namespace });
  return items.filter((pod) => workloads.some((workload) => isPodOf(pod, workload)));
}

export function isPodOf(pod: Pod, { object }: DataWorkload): boolean {
  const owner = podOwner(pod);
  return owner?.resource === `${object.kind.toLowerCase()}s` && owner.name === object.metadata.name;
}
