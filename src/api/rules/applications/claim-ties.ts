/**
 * Finds the claims that belong together, from templates and projects, whether or not a pod runs
 * (`docs/design/applications.md`). The work grows with the number of objects, not with its square.
 */
import { isPlainObject } from "../../meta/schema.ts";
import { namePerBoardClaim, ownBoardOf, perBoardVolumeOf, readPerBoardVolumes } from "../volumes/per-board-claims.ts";
import { type ApplicationRef, applicationKey, applicationOfWorkload, findGroup } from "./application-ref.ts";

/** A workload, Job, pod, claim or PersistentVolume, typed or plain. Objects of other kinds are ignored. */
export interface TyingObject {
  readonly kind: string;
  readonly metadata: {
    readonly name?: string | undefined;
    readonly namespace?: string | undefined;
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly annotations?: Readonly<Record<string, string>> | undefined;
  };
  readonly spec?: unknown;
  readonly status?: unknown;
}

interface Claim {
  readonly namespace: string;
  readonly name: string;
}

/** Each list is sorted, and has names of one namespace. It may name a claim that a template uses and that does not exist. */
export interface ClaimTies {
  /** The claim, and those that must be on its board: one template or pod uses them, or a chain of them does. */
  onOneBoard(claim: Claim): readonly string[];
  /**
   * The claim, and those whose data must be from the same moment: all claims of the applications that use it. Each board's
   * own claims have a moment of their own.
   */
  ofOneMoment(claim: Claim): readonly string[];
  /** The claims that the application's templates use, and those that its project or release has made. */
  ofApplication(application: ApplicationRef): readonly string[];
  /** Whether a template or a pod uses the claim. */
  isUsed(claim: Claim): boolean;
}

const podSpecPaths: ReadonlyMap<string, readonly string[]> = new Map([
  ["Pod", []],
  ["Deployment", ["template", "spec"]],
  ["DaemonSet", ["template", "spec"]],
  ["StatefulSet", ["template", "spec"]],
  ["Job", ["template", "spec"]],
  ["CronJob", ["jobTemplate", "spec", "template", "spec"]],
]);

/**
 * `objects` may be of any namespaces. The claim of an ephemeral volume is tied to none, nor is one of an NFS export. A
 * board's own claim is tied only to others of that board.
 */
export function findClaimTies(objects: Iterable<TyingObject>): ClaimTies {
  const all = [...objects];
  const claims = all.filter(({ kind }) => kind === "PersistentVolumeClaim");
  const exported = new Set(all.flatMap(findClaimOfExport));
  const members = { ordinals: indexOrdinals(claims), boards: indexOwnBoards(claims) };
  const ownBoards = new Map(claims.map((claim) => [keyOf(claim), ownBoardOf(claim)]));
  const boards = new NameSets();
  const moments = new NameSets();
  const applications = new Map<string, { readonly namespace: string; readonly names: Set<string> }>();
  const used = new Set<string>();
  const tie = (sets: NameSets, namespace: string, names: Iterable<string>) => {
    const keys = [...names].map((name) => `${namespace}/${name}`).filter((key) => !exported.has(key));
    for (const group of Map.groupBy(keys, (key) => ownBoards.get(key)).values()) sets.join(group);
  };
  for (const object of all) {
    const { namespace = "", name = "" } = object.metadata;
    const uses = listClaimsOfEachPod(object, members);
    for (const names of uses) for (const sets of [boards, moments]) tie(sets, namespace, names);
    for (const claim of uses.flat()) used.add(`${namespace}/${claim}`);
    const application = findApplicationRef(object);
    if (application === undefined) continue;
    const own = applications.get(applicationKey(application)) ?? { namespace, names: new Set() };
    for (const claim of object.kind === "PersistentVolumeClaim" ? [name] : uses.flat()) own.names.add(claim);
    applications.set(applicationKey(application), own);
  }
  for (const { namespace, names } of applications.values()) tie(moments, namespace, names);
  return {
    onOneBoard: (claim) => boards.list(claim),
    ofOneMoment: (claim) => moments.list(claim),
    ofApplication: (application) => [...(applications.get(applicationKey(application))?.names ?? [])].sort(),
    isUsed: ({ namespace, name }) => used.has(`${namespace}/${name}`),
  };
}

/** Returns the application of a workload, or the project or release of a claim. */
function findApplicationRef({ kind, metadata }: TyingObject): ApplicationRef | undefined {
  const application = findGroup(metadata);
  const isWorkload = kind !== "Pod" && podSpecPaths.has(kind);
  if (!isWorkload && (kind !== "PersistentVolumeClaim" || application === undefined)) return undefined;
  const { namespace = "", name = "" } = metadata;
  return applicationOfWorkload({ namespace, resource: `${kind.toLowerCase()}s`, name, application });
}

/** Whether the object can tie claims. Callers may leave out all others. */
export function mayTieClaims(object: TyingObject): boolean {
  if (object.kind === "PersistentVolumeClaim" || findClaimOfExport(object).length > 0) return true;
  return listNamedClaims(object).length > 0 || listAt(object.spec, "volumeClaimTemplates").length > 0;
}

/** What the names of claims end in, by `<namespace>/<what precedes that>`. */
interface Members {
  readonly ordinals: ReadonlyMap<string, readonly string[]>;
  readonly boards: ReadonlyMap<string, readonly string[]>;
}

/** Returns one list for a workload or a pod, and one more for each member of a StatefulSet that has a claim. */
function listClaimsOfEachPod(object: TyingObject, { ordinals, boards }: Members): string[][] {
  if (isSpentJob(object)) return [];
  const { namespace = "", name } = object.metadata;
  const template = valueAt(object.spec, "template", "metadata");
  const perBoard = [...readPerBoardVolumes(isPlainObject(template) ? template : undefined).keys()];
  const named = listNamedClaims(object).filter((claim) => !perBoard.includes(claim));
  const own = perBoard.flatMap((volume) =>
    (boards.get(`${namespace}/${volume}`) ?? []).map((board) => namePerBoardClaim(volume, board)),
  );
  const prefixes = listAt(object.spec, "volumeClaimTemplates").map(
    (template) => `${valueAt(template, "metadata", "name")}-${name}`,
  );
  const members = new Set(prefixes.flatMap((prefix) => ordinals.get(`${namespace}/${prefix}`) ?? []));
  const ofMembers = [...members].map((ordinal) => [...named, ...prefixes.map((prefix) => `${prefix}-${ordinal}`)]);
  return [[...named, ...own], ...ofMembers];
}

function listNamedClaims({ kind, spec }: TyingObject): string[] {
  const path = podSpecPaths.get(kind);
  const volumes = path === undefined ? [] : listAt(spec, ...path, "volumes");
  return volumes
    .map((volume) => valueAt(volume, "persistentVolumeClaim", "claimName"))
    .filter((name) => typeof name === "string");
}

/** A Job that has ended starts no more pods, unless its project or release runs it again. */
function isSpentJob({ kind, metadata, status }: TyingObject): boolean {
  if (kind !== "Job" || findGroup(metadata) !== undefined) return false;
  return listAt(status, "conditions").some(
    (each) => valueAt(each, "status") === "True" && ["Complete", "Failed"].includes(String(valueAt(each, "type"))),
  );
}

/** Every board can mount an NFS export, and Bramble neither copies nor saves it. */
function findClaimOfExport({ kind, spec }: TyingObject): string[] {
  if (kind !== "PersistentVolume" || valueAt(spec, "nfs") === undefined) return [];
  return [`${valueAt(spec, "claimRef", "namespace")}/${valueAt(spec, "claimRef", "name")}`];
}

/** Lists the numbers in which claims end, by what precedes them: `shop/data-db` has `0` for the claim `data-db-0`. */
function indexOrdinals(claims: readonly TyingObject[]): ReadonlyMap<string, readonly string[]> {
  const ordinals = new Map<string, string[]>();
  for (const { metadata } of claims) {
    const [, prefix, ordinal] = /^(.+)-(\d+)$/.exec(`${metadata.namespace ?? ""}/${metadata.name}`) ?? [];
    if (prefix === undefined || ordinal === undefined) continue;
    const known = ordinals.get(prefix) ?? [];
    known.push(ordinal);
    ordinals.set(prefix, known);
  }
  return ordinals;
}

/** Lists the boards that have a claim of their own, by its volume: `shop/data` has `b1` for the claim `data.b1`. */
function indexOwnBoards(claims: readonly TyingObject[]): ReadonlyMap<string, readonly string[]> {
  const own = claims.filter((claim) => perBoardVolumeOf(claim) !== undefined);
  const byVolume = Map.groupBy(own, (claim) => `${claim.metadata.namespace ?? ""}/${perBoardVolumeOf(claim)}`);
  return new Map(byVolume.entries().map(([key, each]) => [key, each.flatMap((claim) => ownBoardOf(claim) ?? [])]));
}

function keyOf({ metadata }: TyingObject): string {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}

function valueAt(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((inner, key) => (isPlainObject(inner) ? inner[key] : undefined), value);
}

function listAt(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = valueAt(value, ...path);
  return Array.isArray(found) ? found : [];
}

/** Disjoint sets of `<namespace>/<name>`. */
class NameSets {
  readonly #sets = new Map<string, string[]>();

  join(keys: readonly string[]): void {
    const sets = new Set([...new Set(keys)].map((key) => this.#sets.get(key) ?? [key]));
    const [largest, ...others] = [...sets].sort((one, other) => other.length - one.length);
    if (largest === undefined || others.length === 0) return;
    for (const key of others.flat()) largest.push(key);
    for (const key of [...keys, ...others.flat()]) this.#sets.set(key, largest);
  }

  list({ namespace, name }: Claim): readonly string[] {
    return (this.#sets.get(`${namespace}/${name}`)?.map((key) => key.slice(namespace.length + 1)) ?? [name]).sort();
  }
}
