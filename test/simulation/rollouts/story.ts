/** A story of the simulation of rollouts: the boards, the DaemonSet's settings, its releases, and what happens when. */

/** What only some releases need, and some boards lack. */
export const needs = ["device", "value", "memory"] as const;
export type Need = (typeof needs)[number];

export interface BoardPlan {
  readonly name: string;
  /** How every release fails on this board. */
  readonly defect: "crashes" | "unready" | undefined;
  readonly lacks: Need | undefined;
  readonly isCanary: boolean;
  readonly zone: string;
}

/** With these, a pod is Ready for `lateMs`. Then it crashes, cuts its board's link while it runs, or resets its board. */
export const lateFlaws = ["fails-late", "cuts-link", "kills-board"] as const;
export const lateMs = 20_000;
export type Flaw = "crashes" | "unready" | "unfetchable" | (typeof lateFlaws)[number];

export interface Release {
  /** Its index in the story. */
  readonly number: number;
  /** A new value leaves the template as it is. */
  readonly changes: "image" | "variable" | "value";
  readonly needs: readonly Need[];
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

export type Deed =
  | { readonly type: "release"; readonly release: number }
  | { readonly type: Mishap; readonly boards: readonly string[]; readonly forMs: number }
  /** A board that is replaced joins anew, under its name. */
  | { readonly type: "dies" | "is replaced" | "loses its pod" | Spell; readonly board: string }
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
  return board.defect ?? (only === undefined || only.includes(board.name) ? flaw : undefined);
}

export function canRun(release: Release, board: BoardPlan): boolean {
  return flawOn(release, board) === undefined && !release.needs.some((need) => need === board.lacks);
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
