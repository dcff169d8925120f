/** Names the path of a board in backups and schedules, and finds the entry of a schedule that saves it. */
import { normalizeAbsolutePath } from "#api/rules/volumes/data-path.ts";
import type { BoardPath } from "#capabilities/volumes/contract/host-paths.ts";
import { isWithin } from "#lib/is-within.ts";

/** Returns a key such as `shed:/srv/data`. The colon distinguishes it from the key of a claim. */
export function pathKey({ board, path }: BoardPath): string {
  return `${board}:${path}`;
}

/** Returns the board and path in a key, or undefined for the key of a claim. */
export function parsePathKey(key: string): BoardPath | undefined {
  const [, board, path] = /^([^:/]+):(\/.*)$/s.exec(key) ?? [];
  return board === undefined || path === undefined ? undefined : { board, path };
}

/** The longest of the entries that contains the path. An entry is a path, perhaps after a board and a colon. */
export function findListedRoot(entries: readonly string[] | undefined, { board, path }: BoardPath): string | undefined {
  const roots = (entries ?? []).flatMap((entry) => {
    const chosen = parsePathKey(entry) ?? { board, path: entry };
    const root = normalizeAbsolutePath(chosen.path);
    return chosen.board === board && root !== undefined && isWithin(path, root) ? [root] : [];
  });
  return roots.sort((one, other) => other.length - one.length)[0];
}
