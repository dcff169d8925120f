/** Keeps lists of backups and claims short when many boards have their own. */
import type { Backup, SavedClaim } from "./backup-catalogue.ts";
import { parsePathKey } from "./path-key.ts";

/** Names a volume of which each board has its own once: `shop/data on b1 and b2`, or `shop/data on 50 boards`. */
export function summarizeSavedClaims(claims: readonly Pick<SavedClaim, "claim" | "board">[]): string[] {
  const volumeOf = ({ claim, board }: (typeof claims)[number]) => {
    if (board === undefined) return claim;
    const name =
      parsePathKey(claim)?.path ?? (claim.endsWith(`.${board}`) ? claim.slice(0, -board.length - 1) : undefined);
    return name === undefined ? claim : `${name} on`;
  };
  return Array.from(Map.groupBy(claims, volumeOf), ([name, same]) => {
    if (name === same[0]?.claim) return name;
    const boards = same.flatMap(({ board }) => board ?? []);
    return `${name} ${boards.length > 2 ? `${boards.length} boards` : boards.sort().join(" and ")}`;
  });
}

/** Reduces the backups to the data that one board has saved as its own, and leaves out those with none. */
export function selectOfBoard(backups: readonly Backup[], board: string): Backup[] {
  return backups.flatMap((backup) => {
    const claims = backup.claims.filter((saved) => (saved.board ?? parsePathKey(saved.claim)?.board) === board);
    const groups = backup.groups?.filter((group) => claims.some(({ claim }) => group.includes(claim)));
    return claims.length === 0 ? [] : { ...backup, claims, groups };
  });
}
