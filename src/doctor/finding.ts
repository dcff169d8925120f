/** The doctor's findings and their fixes. */

/**
 * `error`: the board will not run, or will lose something. `warning`: the board runs, but something will go wrong.
 * `note`: information only, not counted as a problem.
 */
export type Severity = "error" | "warning" | "note";

export interface Finding {
  /** The check's id, such as `cgroup-memory`. It is stable, because documents and scripts refer to it. */
  readonly check: string;
  readonly severity: Severity;
  readonly what: string;
  readonly why: string;
  /** How to fix the problem, as a command if possible. */
  readonly fix: string;
  /** The steps that `--fix` runs; absent if the fix is manual. */
  readonly steps?: readonly FixStep[];
}

/** One change to the board. Every step is idempotent. */
export type FixStep =
  | { readonly kind: "write"; readonly path: string; readonly text: string }
  | { readonly kind: "run"; readonly command: readonly [string, ...string[]] };

/** A fix that was tried; `failure` is the error if it failed. */
export interface AppliedFix {
  readonly check: string;
  readonly steps: readonly string[];
  readonly failure?: string;
}

export interface DoctorReport {
  readonly findings: readonly Finding[];
  readonly applied: readonly AppliedFix[];
}

export function describeStep(step: FixStep): string {
  return step.kind === "write" ? `write ${step.path}: ${oneLine(step.text)}` : step.command.join(" ");
}

/** Returns the errors and warnings, without the notes. */
export function withoutNotes(findings: readonly Finding[]): readonly Finding[] {
  return findings.filter(({ severity }) => severity !== "note");
}

function oneLine(text: string): string {
  return text.trim().replaceAll(/\s*\n\s*/g, "; ");
}
