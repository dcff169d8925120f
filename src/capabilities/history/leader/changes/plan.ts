/** Turns the changes that one author has made in one go into a few entries. Pure. */
import { nameApplication } from "#api/rules/applications/application-name.ts";
import type { HistoryDraft } from "../../contract/draft.ts";

export interface Author {
  readonly name: string;
  /** A program in a pod, which may write all day. */
  readonly isProgram: boolean;
  /** What the client says that it acts for, such as a commit. */
  readonly reason?: string | undefined;
}

export interface ObjectChange {
  readonly verb: "created" | "changed" | "deleted";
  readonly kind: string;
  readonly name: string;
  readonly namespace: string | undefined;
  /** The project or release of the object; for a workload without one, its own name. */
  readonly application?: string | undefined;
  /** Set for a workload. */
  readonly resource?: string | undefined;
  /** Set if the role `view` cannot list the kind. */
  readonly needs?: HistoryDraft["needs"];
  /** What the owner calls an object that a command has made, such as `a join token`. */
  readonly plainName?: string | undefined;
  /** Whether the object only keeps the Compose file, which every apply writes. */
  readonly isProjectFile?: boolean;
  /** Whether the object is the application's Project, whose differences are those of the whole application. */
  readonly isProject?: boolean;
  readonly differences: readonly string[];
  /** The same with old and new values, for `fullDetail`. */
  readonly fullDifferences?: readonly string[] | undefined;
  /** The boards that a pin or a value is meant for. */
  readonly boards?: readonly string[];
}

export interface Batch {
  readonly author: Author;
  /** One for each object, up to a limit. */
  readonly changes: readonly ObjectChange[];
  /** The number of writes beyond that limit, and whether one of them was in another namespace than the first change. */
  readonly omitted: number;
  readonly omitsElsewhere: boolean;
}

type Words = Omit<HistoryDraft, "id">;

/** A batch that would give more entries gives one for each namespace, or else one in all. */
const entriesMax = 8;
const sentencesMax = 8;
const steeringActions = ["stopped", "started", "restarted"];

/** Joins two changes of the same object. */
export function joinChanges(first: ObjectChange, next: ObjectChange): ObjectChange {
  if (next.verb !== "changed") return first.verb === "deleted" ? { ...next, verb: "changed" } : next;
  const join = (pick: (change: ObjectChange) => readonly string[]) => [...new Set([first, next].flatMap(pick))];
  return {
    ...first,
    differences: join(({ differences }) => differences).slice(0, 12),
    fullDifferences: join(({ differences, fullDifferences = differences }) => fullDifferences).slice(0, 12),
    boards: join(({ boards = [] }) => boards),
  };
}

export function describeBatch(batch: Batch): Words[] {
  const { author, changes, omitted, omitsElsewhere } = batch;
  const namespaces = new Set(changes.map(({ namespace }) => namespace));
  // A namespace that is created with its first objects is not worth a word.
  const told = changes.filter(
    ({ kind, name, verb }) => kind !== "Namespace" || verb !== "created" || !namespaces.has(name),
  );
  const byNamespace = [...Map.groupBy(told, ({ namespace }) => namespace).values()];
  const groups = byNamespace.flatMap(groupByApplication);
  const by = (words: Words): Words => ({
    ...words,
    title: `${author.name} ${words.title}${author.reason === undefined ? "" : `, for ${author.reason}`}`,
    user: author.name,
  });
  if (omitted === 0 && groups.length <= entriesMax) return groups.map(describeForAllReaders).map(by);
  if (omitted === 0 && byNamespace.length <= entriesMax) return byNamespace.map((each) => by(describeMany(each, 0)));
  const words = describeMany(told, omitted);
  return [by(omitsElsewhere ? { type: "change", title: `made ${told.length + omitted} changes` } : words)];
}

/** Objects without an application belong to the only one of the batch, as they come from the same file. */
function groupByApplication(changes: readonly ObjectChange[]): ObjectChange[][] {
  const applications = new Set(changes.flatMap(({ application }) => application ?? []));
  const [only] = applications.size === 1 ? applications : [];
  const groups = Map.groupBy(changes, ({ application, needs, kind }) => {
    const joined = application ?? (needs === undefined || kind === "Secret" ? only : undefined);
    return joined ?? `/${needs === undefined && kind !== "Node" ? "" : kind}`;
  });
  return [...groups.values()];
}

function describeForAllReaders(changes: readonly ObjectChange[]): Words {
  const words = describeGroup(changes);
  const { detail } = describeGroup(
    changes.map(({ needs, differences, fullDifferences = differences, ...change }) => ({
      ...change,
      needs: change.kind === "Secret" ? undefined : needs,
      differences: fullDifferences,
    })),
  );
  const boards = words.boards ?? [...new Set(changes.flatMap(({ boards = [] }) => boards))];
  return { ...words, boards, fullDetail: detail === words.detail ? undefined : detail };
}

function describeGroup(changes: readonly ObjectChange[]): Words {
  const [first] = changes;
  const application = changes.find((each) => each.application !== undefined)?.application;
  if (application !== undefined) return describeApplication(application, changes);
  const { kind = "", name, namespace, needs, verb, differences = [] } = first ?? {};
  const boards = kind === "Node" ? changes.map((each) => each.name) : undefined;
  if (changes.length > 1) return { ...describeMany(changes, 0), detail: listSentences(changes, true), needs, boards };
  const fullName = namespace === undefined ? name : `${namespace}/${name}`;
  return {
    type: "change",
    title: `${verb} ${first?.plainName ?? `the ${nameKind(kind)} ${fullName}`}`,
    detail: differences.join(", "),
    namespace,
    kind,
    name,
    needs,
    boards,
    page: kind === "Node" && verb !== "deleted" ? `#/boards/${name}` : undefined,
  };
}

function describeApplication(application: string, changes: readonly ObjectChange[]): Words {
  const workloads = changes.filter(({ resource }) => resource !== undefined);
  const { namespace, name = "", resource } = workloads[0] ?? changes[0] ?? {};
  const workload = resource === undefined ? undefined : { resource, name };
  const verb = workloads.length === 0 ? "changed" : findCommonVerb(changes);
  const isPart = (each: ObjectChange) => each.resource === undefined && !each.isProjectFile && !each.isProject;
  const others = verb === "changed" ? changes.filter(isPart) : [];
  // One service of a project may come or go while the others stay.
  const isWhole = name === application || changes.length > workloads.length;
  const titleVerb = !isWhole ? "changed" : verb === "created" ? "deployed" : verb;
  const steering = describeSteering(application, changes);
  return {
    type: "change",
    title: `${steering ?? titleVerb} ${nameApplication({ namespace, name: application })}`,
    detail: steering === undefined ? describeDetail([...workloads, ...others], changes) : "",
    namespace,
    application,
    workload,
    affected: workloads.slice(1).map((each) => `${namespace}/${application}/${each.name}`),
    page: workload && verb !== "deleted" ? `#/workloads/${namespace}/${resource}/${name}` : undefined,
  };
}

/** Returns the start of a title, such as `stopped` or `restarted web in`, if the author has done only that. */
function describeSteering(application: string, changes: readonly ObjectChange[]): string | undefined {
  const action = steeringActions.find((each) =>
    changes.every(({ resource, differences }) => resource !== undefined && differences.join() === each),
  );
  if (action === undefined || changes.length > sentencesMax) return undefined;
  const names = changes.map(({ name }) => name).join(", ");
  return names === application ? action : `${action} ${names} in`;
}

/** `told` are those of the changes that are worth a sentence. */
function describeDetail(told: readonly ObjectChange[], changes: readonly ObjectChange[]): string {
  const file = changes.find(({ isProjectFile }) => isProjectFile);
  const ofWhole = changes.flatMap(({ isProject, verb, differences }) =>
    isProject && verb !== "deleted" ? differences : [],
  );
  const ofParts =
    told.length === 0 && file !== undefined ? `the Compose file ${file.verb}` : listSentences(told, false);
  return [...ofWhole, ofParts].filter(Boolean).join("; ");
}

/** Names no object, because readers may not be allowed to list them all. */
function describeMany(changes: readonly ObjectChange[], omitted: number): Words {
  const namespaces = new Set(changes.map(({ namespace }) => namespace));
  const [namespace] = namespaces.size === 1 ? namespaces : [];
  const count = changes.length + omitted;
  const noun = changes.every(({ kind }) => kind === "Node") ? "board" : "object";
  const what =
    omitted > 0 ? `made ${count} changes` : `${findCommonVerb(changes)} ${count} ${noun}${count === 1 ? "" : "s"}`;
  const affected = changes.flatMap(({ application, name }) =>
    application ? `${namespace}/${application}/${name}` : [],
  );
  return {
    type: "change",
    title: namespace === undefined ? what : `${what} in ${namespace}`,
    namespace,
    affected: namespace === undefined ? undefined : affected,
  };
}

/** Without `namesAll`, readers may lack the right to list some kinds, and so learn neither their names nor their keys. */
function listSentences(changes: readonly ObjectChange[], namesAll: boolean): string {
  const sentences = changes.slice(0, sentencesMax).map(({ kind, name, resource, needs, verb, differences }) => {
    if (needs !== undefined && !namesAll) return `a ${kind} ${verb}`;
    const subject = resource === undefined ? `${nameKind(kind)} ${name}` : name;
    const listed = differences.length === 0 ? "" : `: ${differences.join(", ")}`;
    return verb === "changed" && listed !== "" ? subject + listed : `${subject} ${verb}${listed}`;
  });
  const more = changes.length - sentences.length;
  return [...sentences, ...(more > 0 ? [`and ${more} more`] : [])].join("; ");
}

function findCommonVerb(changes: readonly ObjectChange[]): ObjectChange["verb"] {
  const { verb = "changed" } = changes[0] ?? {};
  return changes.every((each) => each.verb === verb) ? verb : "changed";
}

function nameKind(kind: string): string {
  return kind === "Node" ? "board" : kind === "PersistentVolumeClaim" ? "claim" : kind;
}
