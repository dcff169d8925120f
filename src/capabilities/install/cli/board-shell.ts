/** A root shell on a board, as `boards add` needs it. `linux/ssh-shell.ts` implements it with the user's ssh. */
import { UsageError } from "../../../lib/errors.ts";
import type { CheckedFile } from "./install-release.ts";

export interface ShellRequest {
  /** As ssh takes it, such as `pi@kitchen.local`. */
  readonly destination: string;
  /** Whether ssh may ask at the terminal, for a password or about a new host key. */
  readonly isInteractive: boolean;
  /** Called each time sudo asks. It throws to give up. */
  sudoPassword(isRepeated: boolean): Promise<string>;
  /** Closes the shell. */
  readonly signal: AbortSignal;
}

export interface ScriptResult {
  readonly status: number;
  /** Standard output and standard error together. */
  readonly output: string;
}

/** Scripts run one after the other. They travel on standard input, so no command line shows their text. */
export interface BoardShell {
  /** The board's own address of this connection; empty if it is unknown. */
  readonly address: string;
  /** Runs a bash script as root. Throws `LinkError`. */
  run(script: string, onLine?: (line: string) => void): Promise<ScriptResult>;
  /** Writes `file` to `path` on the board. Throws `LinkError`. */
  send(file: CheckedFile, path: string, onProgress: (bytes: number) => void): Promise<ScriptResult>;
  close(): void;
}

/** The board cannot be reached, or the connection broke. A later try may succeed. */
export class LinkError extends UsageError {}

/** The login may succeed if ssh can ask the user. */
export class LoginPromptError extends UsageError {}

/** Quotes words, so that a shell reads each as it is. */
export function shellWords(...words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
}
