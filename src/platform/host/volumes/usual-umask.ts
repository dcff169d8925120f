/**
 * Wraps a command to run with umask 022, so that containers can read its files; the service's umask allows only root.
 * The command exits with 127 if the program is missing.
 */
export function withStandardUmask(command: readonly string[]): [string, ...string[]] {
  return ["sh", "-c", 'umask 022 && exec "$@"', "sh", ...command];
}
