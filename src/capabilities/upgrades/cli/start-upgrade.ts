/** `bramble upgrade`: checks a release here and on every board, sends its files, and hands the upgrade to the fleet. */

import { type Node, nodeResource } from "#api/kinds/node.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { compareVersions, isKubeletBefore } from "#api/release-version.ts";
import { voterLabel } from "#api/rules/voter-roles.ts";
import { chooseReceiver } from "#capabilities/images/contract/plan-upload.ts";
import { hasBoardChoice, type OverrideFlags, requireBoards, selectBoards } from "#cli/board-choice.ts";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import { ProgressBar } from "#cli/progress-bar.ts";
import { byteText } from "#lib/byte-text.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { previousRelease } from "#previous-release/contract/runs-previous-release.ts";
import { upgradeReportOf } from "../contract/board-report.ts";
import { formatNames } from "../contract/fleet-state.ts";
import { checkName, findReleaseFile, type UpgradeTarget, upgradeName } from "../contract/orders.ts";
import type { ReleaseFile, ReleaseList } from "../contract/release-list.ts";
import { releaseTrustResource, trustedKeysOf } from "../contract/release-trust.ts";
import { type Upgrade, type UpgradeFile, upgradeResource } from "../contract/upgrade.ts";
import { isUpgradeInProgress, type UpgradeBoard } from "../contract/upgrade-status.ts";
import type { FleetSession } from "./fleet-session.ts";
import type { OpenedRelease } from "./upgrade-actions.ts";
import { formatBoardTable, hasSettled } from "./upgrade-status.ts";

export interface StartFlags extends AdministratorFiles, OverrideFlags {
  readonly to?: string;
  readonly dryRun?: boolean;
  readonly system?: boolean;
  readonly policy?: string;
  readonly skip?: readonly string[];
}

/** A date before the first signed release. A clock that shows an earlier time is wrong. */
const earliestMs = Date.UTC(2026, 0, 1);
/** Timeout for the checks. The leader gives the boards half of this time. */
const checkMsMax = 60_000;

/** Returns the started Upgrade; undefined after a dry run, or if no board needs the release. */
export async function startUpgrade(session: FleetSession, release: OpenedRelease, flags: StartFlags) {
  const { client, io } = session;
  const { policy, dryRun } = flags;
  await requireNoActiveUpgrade(session);
  const { items: nodes } = await client.list(nodeResource);
  const skip = listSkippedBoards(nodes, flags);
  await session.requirePolicy(policy);
  const list = release.verify(await readTrustedKeys(session, nodes));
  requireNotExpired(list, io.nowMs());
  const { version } = list;
  const target = chooseUpgradeTarget(list, flags);
  if (target === "program") checkOldMachines(nodes, version, skip ?? [], session);
  const spec = { version, target, list: release.list, signature: release.signature, policy, skip };
  const { phase, message = "", boards = [] } = (await runBoardChecks(session, spec)).status;
  io.out(`Release ${version}, for the boards' ${target}:\n\n${formatBoardTable(boards, "PLAN", describeBoardPlan)}\n`);
  if (phase === "Refused")
    throw new UsageError(`the upgrade is refused, and nothing has changed: ${toOneLine(message)}`);
  const files = neededFiles(list, target, boards, nodes);
  if (files.length === 0) {
    if (!boards.some(({ state }) => state === "Done"))
      throw new UsageError(`no board can install the ${target} of this release: see the notes above`);
    io.out(`There is nothing to do: all boards that can install ${version} already have it.\n`);
    return undefined;
  }
  const bar = new ProgressBar(io);
  for (const file of dryRun && release.isRemote ? [] : files)
    await release.check(file, (...progress) => bar.show(...progress)).finally(() => bar.clear());
  if (dryRun) {
    const sizes = files.map(({ name, size }) => `${name} (${byteText(size)})`).join(", ");
    io.out(
      `Dry run: ${toOneLine(message)}. Without --dry-run, the fleet gets ${sizes}, and upgrades its boards in this order.\n`,
    );
    return undefined;
  }
  const board = chooseReceiver(nodes);
  const sent: UpgradeFile[] = [];
  for (const file of files) {
    const sending = release.send(file, board, (...progress) => bar.show(...progress));
    const { sentBytes, ...carried } = await sending.finally(() => bar.clear());
    io.out(`${file.name} is on ${board}: ${byteText(sentBytes)} had to be sent\n`);
    sent.push(carried);
  }
  const evenIfBusy = flags.evenIfBusy ? boards.map(({ name }) => name) : undefined;
  const upgrade = buildUpgrade(upgradeName, { ...spec, files: sent, receivedBy: board, evenIfBusy });
  const started = await session.replace(upgradeResource, await requireNoActiveUpgrade(session), upgrade);
  io.out("The upgrade has begun, and goes on without this command: see `bramble upgrade status`.\n");
  return started;
}

/** Returns the boards that `--skip` names, and those that a choice of boards leaves out. */
function listSkippedBoards(nodes: readonly Node[], flags: StartFlags): readonly string[] | undefined {
  requireBoards(flags.skip, nodes);
  if (!hasBoardChoice(flags)) return flags.skip;
  const chosen = new Set(selectBoards(nodes, flags));
  const others = nodes.filter((node) => !chosen.has(node)).map(({ metadata }) => metadata.name);
  return [...new Set([...(flags.skip ?? []), ...others])];
}

/** The fleet's last upgrade. Throws if it is still in progress. */
async function requireNoActiveUpgrade(session: FleetSession): Promise<Upgrade | undefined> {
  const last = await session.find(upgradeResource, upgradeName);
  if (last === undefined || !isUpgradeInProgress(last.status)) return last;
  throw new UsageError(
    `the upgrade to ${toOneLine(last.spec.version)} is under way, and a fleet has one at a time: see \`bramble upgrade status\`, or end it with \`bramble upgrade cancel\``,
  );
}

/** The fleet's trusted keys, used only to fail early: each board verifies with its own keys. */
async function readTrustedKeys(session: FleetSession, nodes: readonly Node[]): Promise<readonly string[]> {
  const trust = await session.find(releaseTrustResource, upgradeName);
  const keys = trust ? trustedKeysOf(trust) : [...new Set(nodes.flatMap((node) => upgradeReportOf(node).keys ?? []))];
  if (keys.length > 0) return keys;
  throw new UsageError(
    "the fleet trusts no key yet: run `bramble upgrade trust` for your own key, or add the KEY.pub that signs your releases",
  );
}

function requireNotExpired({ version, expires }: ReleaseList, nowMs: number): void {
  if (expires === undefined) return;
  if (nowMs < earliestMs)
    throw new UsageError(
      `this machine's clock says ${new Date(nowMs).toISOString()}, so it cannot tell whether the release has expired: set the clock`,
    );
  if (Date.parse(expires) > nowMs) return;
  throw new UsageError(
    `the signature of release ${version} expired at ${toOneLine(expires, 40)}: take a newer release, or sign it again with \`bramble release sign\``,
  );
}

function chooseUpgradeTarget({ version, files }: ReleaseList, { system, to }: StartFlags): UpgradeTarget {
  const has = (wanted: UpgradeTarget) => files.some(({ kind }) => kind === wanted);
  const target = system || (has("system") && !has("program")) ? "system" : "program";
  if (has(target)) return target;
  if (to === undefined) throw new UsageError(`this package has no ${target}: give a release that has one with --to`);
  throw new UsageError(`release ${version} lists no ${target}: add one to its directory, and sign it again`);
}

function buildUpgrade(name: string, spec: object): Upgrade {
  return parseOrRefuse(upgradeResource, { apiVersion: "bramble.io/v1", kind: "Upgrade", metadata: { name }, spec });
}

async function runBoardChecks(session: FleetSession, spec: object): Promise<Upgrade> {
  const { io } = session;
  const left = await session.find(upgradeResource, checkName);
  const check = await session.replace(upgradeResource, left, buildUpgrade(checkName, spec));
  const deadlineMs = io.nowMs() + checkMsMax;
  const checked = await session.follow(upgradeResource, check, (now) => hasSettled(now) || io.nowMs() > deadlineMs);
  await session.client.remove(upgradeResource, check);
  if (hasSettled(checked)) return checked;
  throw new UsageError("the leader has not checked the release: see `bramble voters list`");
}

/** Throws `UsageError` if a voter cannot run beside the release. Warns of skipped boards that will be too old for the fleet. */
function checkOldMachines(
  nodes: readonly Node[],
  version: string,
  skip: readonly string[],
  { io }: FleetSession,
): void {
  if (compareVersions(version, previousRelease) <= 0) return;
  const old = nodes.filter(({ status }) => isKubeletBefore(status.nodeInfo.kubeletVersion, previousRelease));
  const names = (some: readonly Node[]) => formatNames(some.map(({ metadata }) => metadata.name));
  const voters = old.filter(({ metadata }) => metadata.labels?.[voterLabel] !== undefined);
  if (voters.length > 0)
    throw new UsageError(
      `release ${version} runs only beside ${previousRelease}, and these voters are older: ${names(voters)}. Upgrade the fleet to ${previousRelease} first, with the command of that release`,
    );
  const skipped = old.filter(({ metadata }) => skip.includes(metadata.name));
  if (skipped.length > 0)
    io.err(
      `Warning: after the upgrade, these skipped boards count as offline until they are upgraded: ${names(skipped)}\n`,
    );
}

function describeBoardPlan({ state }: UpgradeBoard): string {
  const plans: Partial<Record<typeof state, string>> = {
    Waiting: "upgrade",
    Away: "upgrade when it returns",
    Switching: "still restarting or on trial",
    Done: "has it already",
    Skipped: "skip",
    Refused: "refused",
  };
  return plans[state] ?? "no answer";
}

function neededFiles(
  list: ReleaseList,
  target: UpgradeTarget,
  boards: readonly UpgradeBoard[],
  nodes: readonly Node[],
) {
  const owed = new Set(boards.filter(({ state }) => state !== "Done" && state !== "Skipped").map(({ name }) => name));
  const files = nodes
    .filter(({ metadata }) => owed.has(metadata.name))
    .flatMap((node): ReleaseFile | [] => {
      const model = { architecture: node.status.nodeInfo.architecture, compatible: upgradeReportOf(node).compatible };
      return findReleaseFile(list, target, model) ?? [];
    });
  return [...new Set(files)];
}
