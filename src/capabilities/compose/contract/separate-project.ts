/**
 * Separates the data of Compose projects in one namespace. The converter names a claim only after its volume or folder.
 * A project keeps that name unless another project has it, and never abandons a claim that its services use.
 */

import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import { hashName } from "#lib/hash-name.ts";
import { type Annotated, annotationItems } from "./annotations.ts";
import { type DataWorkload, isClaimObject, parseWorkloads, readProjectLabel, renameClaims } from "./workload-data.ts";

/** On a renamed claim: the name that the converter gave it. */
const convertedNameAnnotation = "bramble.io/compose-claim";
/** On a claim: the `name:` of its volume, by which other projects share it. */
export const sharedNameAnnotation = "bramble.io/compose-volume";
/** On a workload: the claims that it uses as `external`. On a claim: `true` if its volume is `external`, or else empty. */
export const externalAnnotation = "bramble.io/compose-external";

export interface SharedVolume {
  readonly name: string;
  readonly isExternal: boolean;
}

export interface ProjectObjects {
  readonly namespace: string;
  /** The value of `projectLabel` on the project's objects. */
  readonly key: string;
  readonly objects: readonly PlainObject[];
  /** The volumes that other projects may use, by the names of their claims. */
  readonly shared: ReadonlyMap<string, SharedVolume>;
}

export interface Neighbours {
  /** The claims and workloads of the namespace, and other objects that have the names of the project's objects. */
  readonly live: readonly PlainObject[];
  /** The objects that the same command or source applies before this project. */
  readonly earlier: readonly PlainObject[];
  /** Whether a live workload of another project may become this project's, as after a renaming. */
  mayTakeOver(workload: DataWorkload): boolean;
  /** Whether a live object may be replaced although it is not the project's, because the same source has applied it. */
  mayReplace?(object: PlainObject): boolean;
}

export interface Finding {
  /** The affected object, before any renaming. */
  readonly object: PlainObject;
  /** `borrows`: this project uses another project's data by accident. `lends`: the reverse. */
  readonly type: "note" | "borrows" | "lends";
  readonly text: string;
}

export interface Separated {
  /** The object to apply for each of the project's objects. A claim of another project is left out. */
  readonly objects: ReadonlyMap<PlainObject, PlainObject>;
  /** The claims that get a different name from the one that the converter gave them. */
  readonly renamed: ReadonlyMap<string, string>;
  readonly findings: readonly Finding[];
}

/** Finds a clash of names that would make this project replace, or connect to, another project's services. */
export function findProjectConflict(project: ProjectObjects, neighbours: Neighbours) {
  const { live, earlier, mayTakeOver } = neighbours;
  const taken = new Map(earlier.map((object) => [kindAndName(object), readProjectLabel(object)]));
  for (const object of project.objects) {
    const other = taken.get(kindAndName(object));
    if (other === undefined || object.kind === "Namespace" || project.shared.has(object.metadata.name ?? "")) continue;
    if (other === project.key)
      return {
        object,
        text: `another project is also called ${projectNameFromKey(other)}: give each file a \`name:\` of its own`,
      };
    if (!isClaimObject(object))
      return {
        object,
        text: `the project ${projectNameFromKey(other)} has the ${kindAndName(object)}, too: ${renameRemedy}`,
      };
  }
  const staying = [...parseWorkloads(earlier), ...parseWorkloads(live).filter((each) => !mayTakeOver(each))];
  for (const { object, service } of parseWorkloads(project.objects)) {
    const other = staying.find((each) => each.service === service && each.project !== project.key)?.project;
    if (other !== undefined)
      return {
        object,
        text: `the project ${projectNameFromKey(other)} has a service ${service}, too: ${renameRemedy}`,
      };
  }
  return findForeignObject(project, neighbours);
}

const renameRemedy = "rename it in one of them, or give each project a namespace of its own";
const kindAndName = ({ kind, metadata }: PlainObject) => `${kind} ${metadata.name}`;

/** Finds a live object that the project would overwrite, although a person or another project has created it. */
function findForeignObject(project: ProjectObjects, { live, mayReplace }: Neighbours) {
  const services = parseWorkloads(project.objects).map(({ service }) => service);
  // The objects of a renamed project come along with its services.
  const renamed = parseWorkloads(live).flatMap((each) => (services.includes(each.service) ? [each.project] : []));
  const existing = new Map(live.map((object) => [kindAndName(object), object]));
  for (const object of project.objects) {
    const twin = existing.get(kindAndName(object));
    if (twin === undefined || object.kind === "Namespace" || isClaimObject(object) || mayReplace?.(twin)) continue;
    const other = readProjectLabel(twin);
    if (other === undefined) {
      const text = `the ${kindAndName(object)} exists already, and does not come from a Compose file: delete it, use another name in the file, or give the project a namespace of its own`;
      return { object, text };
    }
    if (other !== project.key && !renamed.includes(other)) {
      const text = `the project ${projectNameFromKey(other)} has the ${kindAndName(object)}, too: ${renameRemedy}`;
      return { object, text };
    }
  }
  return undefined;
}

interface SeparationContext {
  readonly project: ProjectObjects;
  readonly claims: readonly PlainObject[];
  /** The project's live workloads, including those that it takes over. */
  readonly own: readonly DataWorkload[];
  readonly others: readonly DataWorkload[];
}

/** Chooses claims that other projects do not use. Call `findProjectConflict` first. */
export function separateProject(project: ProjectObjects, neighbours: Neighbours): Separated {
  const context = buildSeparationContext(project, neighbours);
  const objects = new Map(project.objects.map((object) => [object, object]));
  const renamed = new Map<string, string>();
  const findings: Finding[] = [];
  for (const object of project.objects.filter(isClaimObject)) {
    const { name = "" } = object.metadata;
    const shared = project.shared.get(name);
    const found = findExistingClaim(name, context);
    const chosen = found?.metadata.name ?? chooseUnusedClaimName(name, context);
    const finding =
      found === undefined ? noteForRenamedClaim(name, chosen) : findAccidentalSharing(found, shared, context);
    if (finding !== undefined) findings.push({ object, ...finding });
    if (chosen !== name) renamed.set(name, chosen);
    const isForeign = found !== undefined && (readProjectLabel(found) ?? project.key) !== project.key;
    if (isForeign && (shared !== undefined || workloadsUsing(chosen, context.others).length > 0))
      objects.delete(object);
    else objects.set(object, claimWithName(object, chosen, shared));
  }
  for (const workload of parseWorkloads(project.objects)) {
    const own = Array.from(workload.perBoard, (name) => choosePerBoardVolume(name, context));
    findings.push(...own.flatMap(({ finding }) => (finding ? { object: workload.object, ...finding } : [])));
    const names = new Map([...renamed, ...own.map(({ name, chosen }) => [name, chosen] as const)]);
    objects.set(workload.object, withRenamedClaims(workload, names, project));
  }
  return { objects, renamed, findings };
}

function buildSeparationContext(project: ProjectObjects, { live, earlier }: Neighbours): SeparationContext {
  const services = new Set(parseWorkloads(project.objects).map(({ service }) => service));
  const coming = parseWorkloads(earlier);
  const running = parseWorkloads(live).filter(({ service }) => !coming.some((each) => each.service === service));
  const isOwn = (each: DataWorkload) => each.project === project.key || services.has(each.service);
  const claims = new Map([...live, ...earlier].filter(isClaimObject).map((claim) => [claim.metadata.name, claim]));
  const others = [...coming, ...running.filter((each) => !isOwn(each))];
  return { project, claims: [...claims.values()], own: running.filter(isOwn), others };
}

/** Whether one of the workloads mounts the claim, on all boards or on the one that it belongs to. */
export function isClaimUsedBy(claim: PlainObject, workloads: readonly DataWorkload[]): boolean {
  const volume = perBoardVolumeOf(claim) ?? "";
  return (
    workloadsUsing(claim.metadata.name, workloads).length > 0 || workloads.some((each) => each.perBoard.has(volume))
  );
}

function workloadsUsing(claim: string | undefined, workloads: readonly DataWorkload[]): readonly DataWorkload[] {
  return workloads.filter((each) => listClaimNames(each).some((name) => name === claim && !each.perBoard.has(name)));
}

function listClaimNames({ volumes }: DataWorkload): readonly string[] {
  return volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
}

/** Returns the name that the converter gave the claim, before any renaming. */
export function readConvertedName({ metadata }: PlainObject): string {
  return metadata.annotations?.[convertedNameAnnotation] ?? metadata.name ?? "";
}

/** Finds the existing claim to use for the claim that the converter calls `name`. */
function findExistingClaim(name: string, { project, claims, own, others }: SeparationContext): PlainObject | undefined {
  const shared = project.shared.get(name);
  // An external volume refers to the claim with exactly that name, not to the project's renamed claim.
  const isNamed = (claim: PlainObject) =>
    (shared?.isExternal === true ? claim.metadata.name : readConvertedName(claim)) === name;
  const isShared = ({ metadata }: PlainObject) =>
    shared !== undefined &&
    (metadata.annotations?.[sharedNameAnnotation] === shared.name || (shared.isExternal && metadata.name === name));
  // Whether the claim has this name and no project uses it. A user has then created or restored it.
  const isUnclaimed = (claim: PlainObject, called: string) =>
    claim.metadata.name === called &&
    readProjectLabel(claim) === undefined &&
    workloadsUsing(called, others).length === 0;
  const isOwn = (claim: PlainObject) => isNamed(claim) && readProjectLabel(claim) === project.key;
  return (
    // Prefer the renamed claim, even if the services have used the one with the plain name meanwhile.
    claims.find((claim) => isOwn(claim) && claim.metadata.name !== name) ??
    claims.find(
      (claim) => (isNamed(claim) || isShared(claim)) && workloadsUsing(claim.metadata.name, own).length > 0,
    ) ??
    claims.find(isOwn) ??
    claims.find(isShared) ??
    claims.find((claim) => isUnclaimed(claim, `${projectNameFromKey(project.key)}-${name}`)) ??
    claims.find((claim) => isUnclaimed(claim, name))
  );
}

function chooseUnusedClaimName(name: string, { project, claims, others }: SeparationContext): string {
  const isFree = (each: string) =>
    !claims.some(({ metadata }) => metadata.name === each) && workloadsUsing(each, others).length === 0;
  if (isFree(name) || project.shared.get(name)?.isExternal === true) return name;
  const [, prefixed, hashed] = possibleClaimNames(name, project.key);
  const isConverted = project.objects.some((object) => isClaimObject(object) && object.metadata.name === prefixed);
  return isFree(prefixed) && !isConverted ? prefixed : hashed;
}

/** Lists the names that a project's claim may have: plain, with the project as prefix, and with a hash too. */
export function possibleClaimNames(name: string, key: string): readonly [string, string, string] {
  const prefixed = `${projectNameFromKey(key)}-${name}`;
  return [name, prefixed, `${prefixed}-${hashName(key)}`];
}

function noteForRenamedClaim(name: string, chosen: string): Omit<Finding, "object"> | undefined {
  if (chosen === name) return undefined;
  const text = `the claim ${name} is not this project's, so the project gets ${chosen}, which begins empty: to use ${name}, declare a volume of that name as external`;
  return { type: "note", text };
}

function findAccidentalSharing(claim: PlainObject, shared: SharedVolume | undefined, context: SeparationContext) {
  const { name = "", annotations } = claim.metadata;
  const isOwn = (readProjectLabel(claim) ?? context.project.key) === context.project.key;
  if (shared !== undefined && (isOwn || shared.isExternal || annotations?.[sharedNameAnnotation] === shared.name))
    return undefined;
  const [other] = isOwn
    ? workloadsUsing(name, context.others).filter((each) => sharesByAccident(each, name))
    : workloadsUsing(name, context.others);
  if (other === undefined) return undefined;
  const text = `this project and ${describeWorkloadOwner(other)} both keep their data in the claim ${name}. To separate them, rename the folder or volume in one of them, and fill its new claim with \`bramble volume save\` and \`bramble volume restore\`. To share it, declare it as external in one`;
  return { type: isOwn ? "lends" : "borrows", text } as const;
}

function sharesByAccident({ project, object }: DataWorkload, claim: string): boolean {
  return project !== undefined && !listExternalClaims(object).includes(claim);
}

/** Lists the claims that the workload uses as `external`. */
export function listExternalClaims({ metadata }: { readonly metadata: Annotated }): readonly string[] {
  return annotationItems(metadata, externalAnnotation);
}

/** Chooses the name of a global service's volume, which has one claim on each board. */
function choosePerBoardVolume(name: string, { project, claims, own, others }: SeparationContext) {
  const apart = `${projectNameFromKey(project.key)}.${name}`;
  const listOwners = (volume: string) =>
    claims.filter((claim) => perBoardVolumeOf(claim) === volume).flatMap((claim) => readProjectLabel(claim) ?? []);
  const isOwn = (volume: string) =>
    own.some((each) => each.perBoard.has(volume)) || listOwners(volume).includes(project.key);
  const users = others.filter((each) => each.perBoard.has(name));
  if (project.shared.get(name)?.isExternal === true) return { name, chosen: name };
  if (isOwn(apart) || (!isOwn(name) && users.length + listOwners(name).length > 0)) return { name, chosen: apart };
  const other = users.find((each) => sharesByAccident(each, name));
  const text = `this project and ${other && describeWorkloadOwner(other)} both keep their data in the volume ${name} of each board: rename the folder or volume in one of them, and copy its files`;
  return { name, chosen: name, finding: other && ({ type: "borrows", text } as const) };
}

function claimWithName(claim: PlainObject, name: string, shared: SharedVolume | undefined): PlainObject {
  const annotations = {
    ...claim.metadata.annotations,
    ...(name !== claim.metadata.name && { [convertedNameAnnotation]: claim.metadata.name ?? "" }),
    ...(shared?.isExternal === false && { [sharedNameAnnotation]: shared.name }),
  };
  return { ...claim, metadata: { ...claim.metadata, name, annotations } };
}

function withRenamedClaims(
  workload: DataWorkload,
  names: ReadonlyMap<string, string>,
  { shared }: ProjectObjects,
): PlainObject {
  const finalName = (converted: string) => names.get(converted) ?? converted;
  const claims = listClaimNames(workload);
  const object = claims.some((name) => finalName(name) !== name) ? renameClaims(workload, finalName) : workload.object;
  const external = claims.filter((name) => shared.get(name)?.isExternal === true && !name.startsWith("same-board"));
  if (external.length === 0) return object;
  const annotations = { ...object.metadata.annotations, [externalAnnotation]: external.map(finalName).join(",") };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

function describeWorkloadOwner({ project, service }: DataWorkload): string {
  return project === undefined ? `the ${service}` : `the project ${projectNameFromKey(project)}`;
}

/** Rewrites a converter's note so that its command names the project's actual claim. */
export function withClaimNames(note: string, renamed: ReadonlyMap<string, string>): string {
  return note.replace(/(?<=volume restore -n \S+ )\S+/, (name) => renamed.get(name) ?? name);
}
