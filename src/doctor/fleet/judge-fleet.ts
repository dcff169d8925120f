/** Turns the observations of the doctor's pods into a matrix and a list of failures, one for each fault. */
import { blamePaths, boardsOnPaths, type Path } from "./blame-paths.ts";
import { causes, type Explanation, notReadyCause, podCause, tunnelCause } from "./causes.ts";
import type { Evidence, FleetBoard, Outcome } from "./evidence.ts";
import {
  buildFailure,
  errorsText,
  type Failure,
  type FleetCheck,
  fleetChecks,
  joinFailures,
  shortList,
} from "./failure.ts";

export type Verdict = "ok" | "failed" | "untried";

export interface BoardRow extends Pick<FleetBoard, "name" | "state" | "marks"> {
  readonly checks: Readonly<Record<FleetCheck, Verdict>>;
}

export interface PairRow {
  readonly from: string;
  readonly to: string;
  readonly pods: Verdict;
  readonly large: Verdict;
}

export interface FleetReport {
  readonly boards: readonly BoardRow[];
  readonly pairs: readonly PairRow[];
  /** How many ordered pairs of different boards were tested, and how many are possible. */
  readonly sample: { readonly pairsTried: number; readonly pairsPossible: number };
  readonly failures: readonly Failure[];
}

export function judgeFleet(evidence: Evidence): FleetReport {
  const outcomes = relevantOutcomes(evidence);
  const byBoard = Map.groupBy(outcomes, boardOfOutcome);
  const of = (board: FleetBoard) => byBoard.get(board.name) ?? [];
  const withoutBridge = evidence.boards.filter((board) => failedOutcomes(of(board), "pods").some(isWithinBoard));
  const others = evidence.boards.filter((board) => !withoutBridge.includes(board));
  const failures = joinFailures([
    ...evidence.boards.flatMap((board) => boardFailures(board, evidence)),
    ...withoutBridge.map((board) => bridgeFailure(board, of(board))),
    ...pathFailures(others, outcomes),
    ...largePacketFailures(others, outcomes),
    ...others.flatMap((board) => [...serviceFailures(board, of(board)), ...dnsFailures(board, of(board))]),
  ]);
  const pairs = pairRows(outcomes);
  const clients = new Set(pairs.map(({ from }) => from)).size;
  return {
    boards: evidence.boards.map((board) => boardRow(board, of(board), evidence, failures)),
    pairs,
    sample: { pairsTried: pairs.filter(({ from, to }) => from !== to).length, pairsPossible: clients * (clients - 1) },
    failures,
  };
}

/** Omits tests that could not succeed, because their board was unavailable or the underlying pod connection failed. */
function relevantOutcomes({ boards, outcomes, podProblems }: Evidence): readonly Outcome[] {
  const usable = new Set(
    boards.filter(({ name, state }) => state === "ready" && !podProblems.has(name)).map(({ name }) => name),
  );
  const plain = testedPaths(outcomes, "pods").filter(({ from, to }) => usable.has(from) && usable.has(to));
  const working = new Set(plain.filter(({ error }) => error === undefined).map(({ from, to }) => `${from} ${to}`));
  const works = (from: string, to: string) => working.has(`${from} ${to}`);
  return outcomes.filter((outcome) => {
    switch (outcome.check) {
      case "pods":
        return usable.has(outcome.from) && usable.has(outcome.to);
      case "large":
        return works(outcome.from, outcome.to);
      case "service":
        return works(outcome.from, outcome.backend);
      case "nodePort":
        return works(outcome.from, outcome.to) && works(outcome.to, outcome.backend);
      default:
        return usable.has(outcome.from);
    }
  });
}

/** Returns the board whose report row shows this test result. */
function boardOfOutcome(outcome: Outcome): string {
  return outcome.check === "nodePort" ? outcome.to : outcome.from;
}

function failedOutcomes(outcomes: readonly Outcome[], check: FleetCheck): readonly Outcome[] {
  return outcomes.filter((outcome) => outcome.check === check && outcome.error !== undefined);
}

function isWithinBoard(outcome: Outcome): boolean {
  return "to" in outcome ? outcome.to === outcome.from : "backend" in outcome && outcome.backend === outcome.from;
}

function testedPaths(outcomes: readonly Outcome[], check: "pods" | "large"): readonly Path[] {
  return outcomes.flatMap((outcome) => (outcome.check === check && "to" in outcome ? [outcome] : []));
}

/** Failures unrelated to the network: the board is offline, or its pods or its volume gave no result. */
function boardFailures(board: FleetBoard, { podProblems, volumes }: Evidence): readonly Failure[] {
  const untried = { boards: [board.name], checks: [] };
  if (board.state === "offline") return [{ ...untried, what: "offline, so it was not checked", ...causes.offline }];
  if (board.state === "not ready")
    return [{ ...untried, what: "not ready, so it was not checked", ...notReadyCause(board) }];
  const problem = podProblems.get(board.name);
  const volume = volumes.get(board.name) ?? "ok";
  if (problem !== undefined) {
    const checks: FleetCheck[] = volume === "ok" ? ["pods"] : ["pods", "volume"];
    const failure = buildFailure([board], ["pods"], "the doctor's pods did not run", podCause(problem));
    return [{ ...failure, checks }];
  }
  return volume === "ok"
    ? []
    : [buildFailure([board], ["volume"], "a pod cannot write to a new claim", podCause(volume))];
}

function bridgeFailure(board: FleetBoard, own: readonly Outcome[]): Failure {
  const checks = fleetChecks.filter((check) => failedOutcomes(own, check).length > 0);
  const what = `pods on the same board do not reach each other${errorsText(failedOutcomes(own, "pods").filter(isWithinBoard))}`;
  return buildFailure([board], checks, what, causes.bridge);
}

function pathFailures(boards: readonly FleetBoard[], outcomes: readonly Outcome[]): readonly Failure[] {
  // A board that cannot reach a Service with a local pod has a forwarding fault, because that needs no tunnel.
  const notForwarding = new Set(
    failedOutcomes(outcomes, "service")
      .filter(isWithinBoard)
      .map(({ from }) => from),
  );
  const isSuspect = (board: FleetBoard) => notForwarding.has(board.name) || hasReport(board);
  const explain = (blamed: readonly FleetBoard[]) =>
    blamed.every(({ name }) => notForwarding.has(name)) ? causes.forwarding : tunnelCause(blamed);
  return failuresBetween(boards, outcomes, { check: "pods", subject: "connections", isSuspect, explain });
}

function largePacketFailures(boards: readonly FleetBoard[], outcomes: readonly Outcome[]): readonly Failure[] {
  const subject = "small packets pass, but large transfers";
  const within = failedOutcomes(outcomes, "large").filter(isWithinBoard);
  return [
    ...failuresBetween(boards, outcomes, { check: "large", subject, isSuspect: hasReport, explain: () => causes.mtu }),
    ...boards
      .filter(({ name }) => within.some(({ from }) => from === name))
      .map((board) => buildFailure([board], ["large"], `${subject} between pods of the same board fail`, causes.mtu)),
  ];
}

function hasReport({ networkReport, degradedReport }: FleetBoard): boolean {
  return networkReport !== undefined || degradedReport !== undefined;
}

interface PathCheck {
  readonly check: "pods" | "large";
  readonly subject: string;
  isSuspect(board: FleetBoard): boolean;
  explain(blamed: readonly FleetBoard[]): Explanation;
}

function failuresBetween(
  boards: readonly FleetBoard[],
  outcomes: readonly Outcome[],
  { check, subject, isSuspect, explain }: PathCheck,
): readonly Failure[] {
  const names = new Set(boards.map(({ name }) => name));
  const paths = testedPaths(outcomes, check).filter(({ from, to }) => from !== to && names.has(from) && names.has(to));
  const { cutOff, rest } = blamePaths(boards, paths, isSuspect);
  const failures = cutOff.map((board) => {
    const errors = errorsText(paths.filter(({ from, to }) => from === board.name || to === board.name));
    return buildFailure(
      [board],
      [check],
      `${subject} to and from pods of other boards fail${errors}`,
      explain([board]),
    );
  });
  if (rest.length === 0) return failures;
  const ends = boardsOnPaths(rest);
  const involved = boards.filter(({ name }) => ends.has(name));
  const pairs = shortList(rest.map(({ from, to }) => `${from} to ${to}`));
  const what = `${subject} between pods fail from ${pairs}${errorsText(rest)}`;
  return [...failures, buildFailure(involved, [check], what, explain(involved))];
}

function serviceFailures(board: FleetBoard, own: readonly Outcome[]): readonly Failure[] {
  const services = failedOutcomes(own, "service");
  const ports = failedOutcomes(own, "nodePort");
  if (services.length > 0) {
    const checks: FleetCheck[] = ports.length > 0 ? ["service", "nodePort"] : ["service"];
    const what = `pods do not reach a Service, although they reach its pod${errorsText(services)}`;
    return [buildFailure([board], checks, what, causes.serviceRules)];
  }
  if (ports.length === 0) return [];
  const [what, explanation] = ports.some(isWithinBoard)
    ? ["a NodePort does not answer", causes.nodePortRules]
    : ["a NodePort answers the board's own pods, but not another board of its LAN", causes.nodePortFirewall];
  return [buildFailure([board], ["nodePort"], `${what}${errorsText(ports)}`, explanation)];
}

function dnsFailures(board: FleetBoard, own: readonly Outcome[]): readonly Failure[] {
  const names = failedOutcomes(own, "name");
  const outside = failedOutcomes(own, "outsideName");
  if (names.length > 0) {
    const checks: FleetCheck[] = outside.length > 0 ? ["name", "outsideName"] : ["name"];
    const isAnswered = names.some(({ error }) => /^(NXDOMAIN|SERVFAIL|REFUSED|wrong answer)$/.test(error ?? ""));
    const what = `pods cannot resolve the name of a Service${errorsText(names)}`;
    return [buildFailure([board], checks, what, isAnswered ? causes.nameServerWrong : causes.nameServerSilent)];
  }
  const what = `pods get no answer for names outside the fleet${errorsText(outside)}`;
  return outside.length === 0 ? [] : [buildFailure([board], ["outsideName"], what, causes.resolver)];
}

/** Builds a board's report row. A check fails only on the boards that cause a failure, not on their peers. */
function boardRow(
  { name, state, marks }: FleetBoard,
  own: readonly Outcome[],
  { volumes }: Evidence,
  failures: readonly Failure[],
): BoardRow {
  const verdict = (check: FleetCheck): Verdict => {
    if (failures.some(({ boards, checks }) => checks.includes(check) && boards.includes(name))) return "failed";
    if (check === "volume") return volumes.get(name) === "ok" ? "ok" : "untried";
    return own.some((outcome) => outcome.check === check && outcome.error === undefined) ? "ok" : "untried";
  };
  const checks = Object.fromEntries(fleetChecks.map((check) => [check, verdict(check)]));
  return { name, state, marks, checks: checks as BoardRow["checks"] };
}

function pairRows(outcomes: readonly Outcome[]): readonly PairRow[] {
  const verdict = (path: Path | undefined) =>
    path === undefined ? "untried" : path.error === undefined ? "ok" : "failed";
  const large = new Map(testedPaths(outcomes, "large").map((path) => [`${path.from} ${path.to}`, path]));
  return testedPaths(outcomes, "pods").map((path) => {
    const { from, to } = path;
    return { from, to, pods: verdict(path), large: verdict(large.get(`${from} ${to}`)) };
  });
}
