/** Words the failure of a command that an ordinary user has run on a board. */
import { UsageError } from "#lib/errors.ts";

/** The folders of a board that only root may use. */
const rootsFolders = /^\/(?:var\/lib|etc|run)\/bramble\b|^\/boot\//;

/** Returns the message that replaces the error's own; undefined if sudo would not help, or the error has a remedy of its own. */
export function explainMissingRoot(error: unknown): string | undefined {
  const path = findDeniedPath(error);
  if (path === undefined || (process.geteuid?.() ?? 0) === 0) return undefined;
  if (rootsFolders.test(path)) {
    const otherWay = path.endsWith(".kubeconfig") ? ", or give --kubeconfig" : "";
    return `only root may use this board's files: run this with sudo${otherWay}`;
  }
  return error instanceof UsageError ? undefined : `this user may not use ${path}: run this with sudo`;
}

function findDeniedPath(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  // The error of a socket has its path in `address`.
  const { code, path, address }: NodeJS.ErrnoException & { address?: string } = error;
  if (code !== "EACCES" && code !== "EPERM") return findDeniedPath(error.cause);
  return path ?? (address?.startsWith("/") ? address : undefined);
}
