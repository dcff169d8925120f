/** Parses the query of `exec` and `attach`. */
import { ApiError } from "#api/api-error.ts";
import { parseGoBoolean } from "../../routing/query-options.ts";

export interface CommandOptions {
  /** The container's name; empty if the client names none. */
  readonly container: string;
  readonly stdin: boolean;
  readonly stdout: boolean;
  /** Always false with a TTY, which has only one output. */
  readonly stderr: boolean;
  readonly tty: boolean;
}

/** Parses the options of `exec` or `attach`. Throws `ApiError` (400) if they are invalid. */
export function parseCommandOptions(query: URLSearchParams): CommandOptions {
  const flag = (name: string) => {
    const value = parseGoBoolean(query.get(name) ?? undefined);
    if (value === undefined) throw ApiError.badRequest(`${name}: "${query.get(name)}" is neither true nor false`);
    return value;
  };
  const tty = flag("tty");
  const stdin = flag("stdin");
  const stdout = flag("stdout");
  const stderr = flag("stderr");
  if (!stdin && !stdout && !stderr)
    throw ApiError.badRequest("you must specify at least 1 of stdin, stdout, stderr: ask for one in the query");
  return { container: query.get("container") ?? "", stdin, stdout, stderr: stderr && !tty, tty };
}

/** Reads the command and its arguments from the query. Throws `ApiError` (400) if there is none. */
export function parseCommand(query: URLSearchParams): readonly string[] {
  const command = query.getAll("command");
  if (command.length === 0 || command[0] === "") {
    throw ApiError.badRequest("you must specify at least 1 command: each word is a `command` in the query");
  }
  return command;
}
