/** `bramble doctor`: checks this board, applies safe fixes on request, and checks again. */

import { join } from "node:path";
import { describeWay } from "#api/link-way.ts";
import { defaultServiceCidr } from "#api/services/service-range.ts";
import type { DoctorOptions } from "#cli/cli-actions.ts";
import { checkLinkWay } from "#doctor/checks/link-way.ts";
import { checkMajority } from "#doctor/checks/majority.ts";
import { examineVoterOnly, runChecks } from "#doctor/examine.ts";
import { type AppliedFix, type DoctorReport, describeStep } from "#doctor/finding.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { clockFloorMs } from "#lib/fleet-clock.ts";
import { formatFile, requireReadableFormat } from "#migrations/contract/format.ts";
import { applyFix } from "#platform/host/doctor/apply-fix.ts";
import { directoryRoot } from "#platform/host/doctor/directory-root.ts";
import { gatherHostFacts } from "#platform/host/doctor/gather-host-facts.ts";
import { type ProcessContext, thisProcess } from "#platform/host/doctor/requirement-facts.ts";
import { clockFloorFile, parseClockFloor } from "#platform/host/fleet-directory.ts";
import { parseVoterNames, voterNamesFile } from "#platform/host/voter-names.ts";
import { type AskLan, askLan } from "../board/lan-discovery.ts";
import { isVoterOnly, readMembership } from "./membership-facts.ts";
import { findMissingVoters } from "./recover.ts";

/** The board to examine: this machine, except in tests. */
export interface ExaminedBoard {
  readonly root: HostRoot;
  readonly processContext: ProcessContext;
  nowMs(): number;
  readonly askLan: AskLan;
  readonly findMissingVoters?: (dataDir: string) => Promise<readonly string[]>;
}

const thisBoard: ExaminedBoard = {
  root: directoryRoot("/"),
  processContext: thisProcess,
  nowMs: Date.now,
  askLan,
  findMissingVoters,
};

/** Runs the checks. With `fix`, applies each safe fix once and checks again; otherwise changes nothing. */
export async function examineBoard(
  { dataDir, name, ports, podCidr, serviceCidr = defaultServiceCidr, fix }: DoctorOptions,
  progress: (line: string) => void,
  { root, processContext, nowMs, askLan: ask, findMissingVoters: findMissing }: ExaminedBoard = thisBoard,
): Promise<DoctorReport> {
  const wanted = { dataDir, name, ports, podCidr, serviceCidr };
  const floorMs = async () => {
    const text = await root.text(join(dataDir, clockFloorFile));
    return Math.max(clockFloorMs, (text === undefined ? undefined : parseClockFloor(text)) ?? 0);
  };
  requireReadableFormat(await root.text(join(dataDir, formatFile)), dataDir);
  const voterOnly = await isVoterOnly(root, dataDir);
  // The membership is read only once, because reading is slow and no fix changes it.
  const membership = voterOnly ? undefined : await readMembership(root, dataDir, ask);
  const ofMajority = checkMajority((await findMissing?.(dataDir)) ?? []);
  const { way } = parseVoterNames((await root.text(join(dataDir, voterNamesFile))) ?? "");
  const look = async () => {
    const facts = await gatherHostFacts(root, { wanted, nowMs: nowMs(), floorMs: await floorMs() }, processContext);
    if (voterOnly) return [...ofMajority, ...examineVoterOnly(facts)];
    const ofWay = checkLinkWay(way && describeWay(way), facts.health);
    return [...ofMajority, ...runChecks({ ...facts, ...(membership !== undefined && { membership }) }), ...ofWay];
  };
  const before = await look();
  if (!fix) return { findings: before, applied: [] };
  const applied: AppliedFix[] = [];
  for (const finding of before) {
    if (finding.steps === undefined) continue;
    progress(`${finding.check}: ${finding.steps.map(describeStep).join("; ")}`);
    applied.push(await applyFix(root, finding));
  }
  return { findings: applied.length === 0 ? before : await look(), applied };
}
