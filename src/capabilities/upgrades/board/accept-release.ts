/** Decides whether a board accepts an order's release. It trusts only the signed parts of the order. */

import { compareVersions } from "#api/release-version.ts";
import { type BoardModel, findReleaseFile, type UpgradeOrder } from "../contract/orders.ts";
import type { ReleaseFile } from "../contract/release-list.ts";
import { parsePublicKey } from "./minisign.ts";
import { verifyRelease } from "./verify-release.ts";

export interface Acceptor extends BoardModel {
  readonly running: string;
  readonly keys: readonly string[];
}

export type Acceptance =
  { readonly file: ReleaseFile } | { readonly state: "unfit" | "refused"; readonly message: string };

export function checkOrderedRelease(order: UpgradeOrder, board: Acceptor): Acceptance {
  const { version, target } = order;
  const refused = (message: string) => ({ state: "refused", message }) as const;
  const verified = verifyRelease(order, board.keys.map(parsePublicKey));
  if ("refusal" in verified) return refused(verified.message);
  if (verified.list.version !== version)
    return refused(`the signed file list is of ${verified.list.version}, not of ${version}`);
  if (compareVersions(version, board.running) < 0)
    return refused(
      `it runs ${board.running}, and installs only newer releases: use bramble upgrade back, or a newer one`,
    );
  const file = findReleaseFile(verified.list, target, board);
  if (file !== undefined) return { file };
  const model = target === "program" ? board.architecture : board.compatible;
  return { state: "unfit", message: `the release has no ${target} for ${model}: build one, or skip the board` };
}
