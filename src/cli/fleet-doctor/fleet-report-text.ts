/** The report of `bramble doctor --fleet`. */

import { type Failure, type FleetCheck, fleetChecks, shortList } from "#doctor/fleet/failure.ts";
import type { FleetReport, PairRow, Verdict } from "#doctor/fleet/judge-fleet.ts";
import { allPairsBoardsMax } from "#doctor/fleet/plan.ts";
import { type Answer, listFacts } from "../answer.ts";
import { textTable } from "../output.ts";

const headings: Readonly<Record<FleetCheck, string>> = {
  pods: "POD TO POD",
  large: "LARGE",
  service: "SERVICE",
  name: "NAME",
  outsideName: "OUTSIDE NAME",
  nodePort: "NODEPORT",
  volume: "VOLUME",
};
const cells: Readonly<Record<Verdict, string>> = { ok: "ok", failed: "FAILED", untried: "-" };

export function describeFleetReport(report: FleetReport): Answer {
  const boards = report.boards.map(({ checks, ...board }) => ({ ...board, ...checks }));
  return {
    text: fleetReportText(report),
    items: listFacts(boards, "name", "state", "marks", ...fleetChecks),
    tables: {
      pairs: listFacts(report.pairs, "from", "to", "pods", "large"),
      failures: listFacts(report.failures, "boards", "checks", "what", "cause", "remedy"),
    },
    json: report,
  };
}

function fleetReportText(report: FleetReport): string {
  const { boards, failures } = report;
  const matrix = textTable([
    ["BOARD", "STATE", ...fleetChecks.map((check) => headings[check])],
    ...boards.map(({ name, state, marks, checks }) => [
      name,
      [state, ...marks].join(", "),
      ...fleetChecks.map((check) => cells[checks[check]]),
    ]),
  ]);
  const verdict = failures.length === 0 ? "The fleet passed all checks.\n" : "";
  return [matrix, pairsText(report), ...failures.map(failureText), verdict].filter((part) => part !== "").join("\n");
}

function pairsText({ pairs, sample: { pairsTried, pairsPossible } }: FleetReport): string {
  const rows = Map.groupBy(pairs, ({ from }) => from);
  const names = [...rows.keys()];
  if (names.length < 2) return "";
  if (names.length > allPairsBoardsMax) {
    const sample =
      "each board tried the next one, a few from all over the list, and those behind the doctor's Services";
    return `Pod to pod was sampled, ${pairsTried} of ${pairsPossible} pairs: ${sample}. --output json lists them.\n`;
  }
  return textTable([
    ["FROM \\ TO", ...names],
    ...names.map((from) => [from, ...names.map((to) => pairCell(rows.get(from)?.find((pair) => pair.to === to)))]),
  ]);
}

function pairCell(pair: PairRow | undefined): string {
  return pair?.large === "failed" ? "SMALL ONLY" : cells[pair?.pods ?? "untried"];
}

function failureText({ boards, what, cause, remedy }: Failure): string {
  return `${shortList(boards)}: ${what}\n    why: ${cause}\n    fix: ${remedy}\n`;
}
