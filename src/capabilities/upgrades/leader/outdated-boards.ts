/** What an upgrade does with boards that return with a release which is too old for the fleet. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { isKubeletBefore, versionOfKubelet } from "#api/release-version.ts";
import { isOutdated } from "#api/rules/outdated-board.ts";
import { needsInstaller } from "#migrations/contract/needs-installer.ts";
import type { Upgrade } from "../contract/upgrade.ts";

const byHand = "run the current release's install.sh on it";

/** The message of such a board's `Ready` condition, which is also its problem's advice. Undefined for any other board. */
export function explainOutdated({ status }: Node, previousVersion: string): string | undefined {
  const { kubeletVersion } = status.nodeInfo;
  if (!isKubeletBefore(kubeletVersion, previousVersion)) return undefined;
  const remedy = needsInstaller(kubeletVersion)
    ? byHand
    : "see `bramble upgrade status`, and run `bramble upgrade` unless it is being upgraded";
  return `its release ${versionOfKubelet(kubeletVersion)} is too old for the fleet, so it keeps its pods, but gets no changes: ${remedy}`;
}

/** Says why a connected board cannot take part in an upgrade; undefined if it can. */
export function whyOrdersUnsupported(node: Node): string | undefined {
  const { kubeletVersion } = node.status.nodeInfo;
  if (!isOutdated(node) || !needsInstaller(kubeletVersion)) return undefined;
  return `its release ${versionOfKubelet(kubeletVersion)} cannot fetch this one: ${byHand}`;
}

/** Whether the board takes the upgrade even if it has joined later, or has had the release before its card was replaced. */
export function needsUpgrade(node: Node, { spec }: Upgrade): boolean {
  const isBehind = isKubeletBefore(node.status.nodeInfo.kubeletVersion, spec.version);
  return isOutdated(node) && isBehind && spec.target === "program" && !spec.back;
}
