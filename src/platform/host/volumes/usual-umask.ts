/**
 * The command under umask 022, for programs that make files for containers: under the service's umask, only root could read
 * them. Ends with status 127 if the program is missing.
 */
export function withStandardUmask(command: readonly string[]): [string, ...string[]] {
  return ["sh", "-c", 'umask 022 && exec "$@"', "sh", ...command];
}
