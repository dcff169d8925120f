/** The exit codes of commands. `docs/guides/scripts.md` states them for users. */
import { UsageError } from "#lib/errors.ts";

export const failedCode = 1;
export const wrongCallCode = 2;

/** An option value for commands whose `failedCode` is a verdict. Their other errors end with `wrongCallCode`. */
export const givesVerdict = "givesVerdict";

/** An option value for a command that ends with the number of its findings, and so needs another code for its errors. */
export const countsFindings = "countsFindings";
/** A shell gives this code to a program that it could not run. */
export const uncountedCode = 126;

/** The verdict that a rollout has failed, or has not ended in the time that it was given. */
export class RolloutError extends UsageError {}

/** Ends the program with a specific exit code, after printing the message unless it is empty. */
export class ExitCode extends Error {
  override readonly name = "ExitCode";
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}
