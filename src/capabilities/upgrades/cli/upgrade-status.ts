/** Shows an upgrade's progress, once or continuously. */

import { type Answer, listFacts } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type Upgrade, upgradeResource } from "../contract/upgrade.ts";
import { formatDoneCount, type UpgradeBoard, upgradeRemedy } from "../contract/upgrade-status.ts";
import { createChangePrinter, type FleetSession } from "./fleet-session.ts";

export function describeUpgrade(upgrade: Upgrade): Answer {
  const { spec, status } = upgrade;
  const { version, target, policy } = spec;
  const { phase = "Checking", message, approval } = status;
  const boards = (status.boards ?? []).map(({ step: _step, order: _order, ...board }) => board);
  return {
    text: formatStatusText(upgrade),
    items: listFacts(boards, "name", "stage", "from", "state", "message"),
    json: { version, target, policy, phase, message, approval, boards },
  };
}

function formatStatusText({ spec, status }: Upgrade): string {
  const { phase = "Checking", message = "", boards = [] } = status;
  const head = `Upgrade of the ${spec.target} to ${toOneLine(spec.version)}: ${phase}, ${formatDoneCount(status)} boards done`;
  const lines = [head, toOneLine(message), upgradeRemedy(status) ?? ""].filter(Boolean);
  return `${lines.join("\n")}\n\n${formatBoardTable(boards, "STATE", ({ state }) => state)}`;
}

export function formatBoardTable(
  boards: readonly UpgradeBoard[],
  head: string,
  cell: (board: UpgradeBoard) => string,
): string {
  const rows = boards.map((board) => {
    const { name, stage = "-", from = "-", message = "" } = board;
    return [name, stage, toOneLine(from), cell(board), toOneLine(message)];
  });
  return textTable([["BOARD", "STAGE", "FROM", head, "NOTE"], ...rows]);
}

/** Whether the leader has seen the latest spec, and further progress needs a user or an offline board. */
export function hasSettled({ metadata, status: { phase = "Checking", observedGeneration } }: Upgrade): boolean {
  return observedGeneration === metadata.generation && !["Checking", "Running", "GoingBack"].includes(phase);
}

/** Prints an upgrade's progress. Throws `UsageError` if it is refused or stopped, or a board cannot upgrade. */
export async function followUpgrade(session: FleetSession, upgrade: Upgrade): Promise<void> {
  const print = createChangePrinter(session.io);
  const ended = await session.follow(upgradeResource, upgrade, (now) => {
    const { boards = [], phase, message = "", isBetweenTurns, observedGeneration } = now.status;
    if (observedGeneration !== now.metadata.generation) return false;
    for (const { name, state, message: why } of boards)
      if (state !== "Checking" && (state !== "Waiting" || why))
        print(name, why ? `${state}: ${toOneLine(why)}` : state);
    const isBusy = boards.some(({ state }) => ["Checking", "Fetching", "Staging", "Switching"].includes(state));
    if (phase === "Running" && !isBusy && !isBetweenTurns) print("waiting", toOneLine(message));
    return hasSettled(now);
  });
  requireSuccess(ended);
  session.io.out(`${ended.status.phase}: ${toOneLine(ended.status.message ?? "")}\n`);
}

export function requireSuccess({ status }: Upgrade): void {
  const { phase, message = "" } = status;
  if (phase === "Refused" || phase === "Stopped")
    throw new UsageError(`the upgrade is ${phase.toLowerCase()}: ${toOneLine(message)}. ${upgradeRemedy(status)}`);
  const refusing = status.boards?.find(({ state }) => state === "Refused");
  if (refusing !== undefined)
    throw new UsageError(
      `${refusing.name} is not upgraded until this is resolved: ${toOneLine(refusing.message ?? "")}`,
    );
}
