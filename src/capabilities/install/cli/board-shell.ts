/** A root shell on a board, as `boards add` needs it. `linux/ssh-shell.ts` implements it with the user's ssh. */
import { UsageError } from "#lib/errors.ts";
import type { CheckedFile } from "./install-release.ts";

export interface ShellRequest {
  /** The board's address in ssh's syntax, such as `pi@kitchen.local`. */
  readonly destination: string;
  /** Whether ssh may ask at the terminal, for a password or about a new host key. */
  readonly isInteractive: boolean;
  /** Returns the password each time that sudo asks for one. Throws to cancel the login. */
  sudoPassword(isRepeated: boolean): Promise<string>;
  /** The shell is closed when this signal aborts. */
  readonly signal: AbortSignal;
}

export interface ScriptResult {
  readonly status: number;
  /** Standard output and standard error together. */
  readonly output: string;
}

/** A root shell that runs one script at a time. Scripts are sent on standard input, so `ps` does not show them. */
export interface BoardShell {
  /** The board's IP address in this SSH connection; empty if it is unknown. */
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
