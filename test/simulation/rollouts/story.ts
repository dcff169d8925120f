/** A story of the simulation of rollouts: the boards, the application's settings, its releases, and what happens when. */

/** What only some releases need, and some boards lack. */
export const needs = ["device", "value", "memory"] as const;
export type Need = (typeof needs)[number];

export interface BoardPlan {
  readonly name: string;
  /** How every release fails on this board. */
  readonly defect: "crashes" | "unready" | undefined;
  /** In a project: the name of the one service that has the defect. */
  readonly brokenService: string | undefined;
  readonly lacks: Need | undefined;
  readonly isCanary: boolean;
  /** Only large shops get a partial service, and the value of their group. */
  readonly isLarge: boolean;
  readonly zone: string;
}

/** With these, a pod is Ready for `lateMs`. Then it crashes, cuts its board's link while it runs, or resets its board. */
export const lateFlaws = ["fails-late", "cuts-link", "kills-board"] as const;
export const lateMs = 20_000;
/** With `breaks-till`, the database itself seems well, but no till can run beside it. */
export type Flaw = "crashes" | "unready" | "unfetchable" | "breaks-till" | (typeof lateFlaws)[number];

/** A single DaemonSet is a till. Only the till has needs, says "not now" and reads a board's own value. */
export const roles = ["till", "db", "printer", "sync"] as const;
export type Role = (typeof roles)[number];

export interface Service {
  /** It stays when the service is renamed. */
  readonly role: Role;
  readonly name: string;
  /** The release that has last changed its template. */
  readonly since: number;
  /** The release that has built its image. */
  readonly built: number;
  readonly isPartial: boolean;
}

/** Each is the number of the release or step that has set it, or 0. A service that does not read one has 0. */
export interface Values {
  /** For all boards. */
  readonly mode: number;
  readonly group: number;
  readonly own: number;
}

export interface Release {
  /** Its index in the story. */
  readonly number: number;
  /** A new value leaves the template as it is. */
  readonly changes: "image" | "variable" | "value";
  readonly services: readonly Service[];
  readonly mode: number;
  readonly needs: readonly Need[];
  /** The service that has the flaw. */
  readonly culprit: Role;
  /** Undefined for a good release. */
  readonly flaw: Flaw | undefined;
  /** The boards on which the flaw shows; undefined for all. */
  readonly only: readonly string[] | undefined;
}

export interface Policy {
  /** `canaries` are the boards with that label. */
  readonly first: "canaries" | number;
  readonly maxFailures: number;
  readonly hasHours: boolean;
  readonly goesBack: boolean;
}

export interface Settings {
  /** Undefined for a single DaemonSet. */
  readonly project: { readonly waitsForDb: boolean } | undefined;
  readonly care: "plain" | "auto-rollback" | "gradual" | Policy;
  readonly surges: boolean;
  /** `maxSurge` or `maxUnavailable`. Undefined if the manifest has neither. */
  readonly pace: number | `${number}%` | undefined;
  readonly minReadySeconds: number;
  readonly probe: "startupProbe" | "readinessProbe" | undefined;
  /** How long the program needs before it serves. It is 0 without a probe. */
  readonly startMs: number;
}

/** These end by themselves, after `forMs`. During a sale, the application says "not now". */
export type Mishap = "power cut" | "pulled cable" | "uncertain clock" | "sale";

/** These last until weeks after the last step. */
export type Spell = "leaves" | "stays busy" | "is pinned";

export type TurnEvent = "stop" | "removal" | "start";

export type Deed =
  | { readonly type: "release"; readonly release: number }
  /** It writes the Project and the values, and at most `writes` of the changed DaemonSets, but never all. */
  | { readonly type: "interrupted apply"; readonly release: number; readonly writes: number }
  | { readonly type: "group value"; readonly value: number }
  | { readonly type: "own value"; readonly board: string; readonly value: number }
  /** The board's cable is pulled in its next turn, right after it has stopped, removed or started a container. */
  | { readonly type: "cut in its turn"; readonly board: string; readonly forMs: number; readonly after: TurnEvent }
  /** Without a role, the board loses all its pods. */
  | { readonly type: "loses its pod"; readonly board: string; readonly role: Role | undefined }
  | { readonly type: Mishap; readonly boards: readonly string[]; readonly forMs: number }
  /** A board that is replaced joins anew, under its name. */
  | { readonly type: "dies" | "is replaced" | Spell; readonly board: string }
  | { readonly type: "new leader" };

export type Step = Deed & { readonly atMs: number };

export interface Story {
  readonly boards: readonly BoardPlan[];
  readonly settings: Settings;
  /** The first is good, and runs when the steps begin. */
  readonly releases: readonly Release[];
  readonly steps: readonly Step[];
}

export function flawOn({ flaw, only }: Release, board: BoardPlan): Flaw | undefined {
  return only === undefined || only.includes(board.name) ? flaw : undefined;
}

export function defectOf({ name }: Service, { defect, brokenService = name }: BoardPlan): Flaw | undefined {
  return name === brokenService ? defect : undefined;
}

/** One broken service of a project does not keep its board from running the others. */
export function canRun(release: Release, board: BoardPlan): boolean {
  const isBroken = board.defect !== undefined && servicesOn(release, board).every((each) => defectOf(each, board));
  return !isBroken && flawOn(release, board) === undefined && !release.needs.some((need) => need === board.lacks);
}

export function servicesOn({ services }: Pick<Release, "services">, board: BoardPlan): readonly Service[] {
  return services.filter(({ isPartial }) => !isPartial || board.isLarge);
}

export function readsValues({ role }: Service): boolean {
  return role === "till" || role === "db";
}

export function isSameVersion(one: Service, other: Service): boolean {
  return one.name === other.name && one.since === other.since;
}

export function isLate(flaw: Flaw | undefined): boolean {
  return lateFlaws.some((late) => late === flaw);
}

export function goesBack({ care }: Settings): boolean {
  return typeof care === "string" ? care !== "plain" : care.goesBack;
}

export function hasHours({ care }: Settings): boolean {
  return typeof care !== "string" && care.hasHours;
}

export function hasStages({ care }: Settings): boolean {
  return care !== "plain" && care !== "auto-rollback";
}
