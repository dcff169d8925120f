import { describe, expect, it } from "vitest";
import type { Attempt, Evidence, FleetBoard } from "./evidence.ts";
import { judgeFleet } from "./judge-fleet.ts";
import { chooseBackends, planAttempts } from "./plan.ts";

type Fault = (attempt: Attempt) => string | false;
interface Fleet extends Partial<Pick<Evidence, "podProblems" | "volumes">> {
  readonly size?: number;
  readonly fault?: Fault;
  readonly b2?: Partial<FleetBoard>;
}

function boardsOf(size: number, b2: Partial<FleetBoard> = {}): FleetBoard[] {
  return Array.from({ length: size }, (_, index) => ({
    name: `b${index + 1}`,
    state: "ready",
    stateMessage: "",
    marks: [],
    address: `10.0.${index >> 7}.${index & 127}`,
    wireguardPort: "51820",
    ...(index === 1 && b2),
  }));
}

function judge({ size = 3, fault = () => false, b2, podProblems = new Map(), volumes }: Fleet) {
  const boards = boardsOf(size, b2);
  const outcomes = planAttempts(boards, chooseBackends(boards)).map((attempt) => {
    const error = fault(attempt);
    return error === false ? attempt : { ...attempt, error };
  });
  return judgeFleet({
    boards,
    outcomes,
    podProblems,
    volumes: volumes ?? new Map(boards.map(({ name }) => [name, "ok"])),
  });
}

/** The two boards between which an attempt uses the tunnel; the same twice if it stays on one board. */
function wayOf(attempt: Attempt): readonly string[] {
  if (attempt.check === "nodePort") return [attempt.to, attempt.backend];
  if (attempt.check === "service") return [attempt.from, attempt.backend];
  return [attempt.from, "to" in attempt ? attempt.to : attempt.from];
}
const tunnelOf = (board: string) => (attempt: Attempt) =>
  wayOf(attempt).filter((end) => end === board).length === 1 && "timeout";
const onB2 =
  (error: string, ...checks: Attempt["check"][]) =>
  (attempt: Attempt) =>
    (attempt.check === "nodePort" ? attempt.to : attempt.from) === "b2" && checks.includes(attempt.check) && error;
const either = (one: Fault, other: Fault) => (attempt: Attempt) => one(attempt) || other(attempt);
const late = new Map([["b2", { kind: "late", message: "FailedMount: read-only file system" } as const]]);

describe("the judge of a fleet", () => {
  it.each([1, 2, 3, 12, 13, 300])("passes every cell of %i healthy boards", (size) => {
    const { boards, failures } = judge({ size });
    expect(failures).toEqual([]);
    expect(new Set(boards.flatMap(({ checks }) => Object.values(checks)))).toEqual(new Set(["ok"]));
  });

  it.each<[string, Fleet, ...string[]]>([
    ["a blocked tunnel", { fault: tunnelOf("b2") }, "b2 pods: .*UDP port 51820"],
    ["a tunnel on another port", { fault: tunnelOf("b2"), b2: { wireguardPort: "4500" } }, "b2 pods: .*UDP port 4500"],
    ["a blocked tunnel among hundreds", { size: 300, fault: tunnelOf("b77") }, "b77 pods: .*UDP port"],
    ["two blocked tunnels", { size: 5, fault: either(tunnelOf("b1"), tunnelOf("b4")) }, "b1,b4 pods: .*UDP port"],
    ["a blocked tunnel of two boards", { size: 2, fault: tunnelOf("b2") }, "b1,b2 pods: .*UDP port"],
    [
      "the same, which the board reports",
      { size: 2, fault: tunnelOf("b2"), b2: { networkReport: "ufw drops 51820/udp" } },
      "b2 pods: the board reports: ufw drops 51820/udp$",
    ],
    [
      "one broken path",
      { size: 4, fault: (attempt) => wayOf(attempt).toSorted().join() === "b1,b3" && "timeout" },
      "b1,b3 pods: .*UDP port",
    ],
    [
      "a bridge that is down",
      { fault: (attempt) => (attempt.from === "b2" || wayOf(attempt).includes("b2")) && "No route to host" },
      "b2 pods,name,outsideName: the bridge",
    ],
    [
      "a board that does not forward",
      { size: 2, fault: either(tunnelOf("b2"), onB2("timeout", "service", "nodePort")) },
      "b2 pods: the board does not forward",
      "b2 service,nodePort: .*forwarded",
    ],
    ["a small MTU", { fault: (attempt) => attempt.check === "large" && tunnelOf("b2")(attempt) }, "b2 large: .*MTU"],
    ["missing rules", { fault: onB2("timeout", "service", "nodePort") }, "b2 service,nodePort: .*rules for Services"],
    ["refused NodePorts", { fault: onB2("Connection refused", "nodePort") }, "b2 nodePort: .*rules for NodePorts"],
    [
      "NodePorts closed to the LAN",
      { fault: (attempt) => attempt.check === "nodePort" && attempt.to === "b2" && attempt.from !== "b2" && "timeout" },
      "b2 nodePort: a firewall",
    ],
    ["a frozen name server", { fault: onB2("timeout", "name", "outsideName") }, "b2 name,outsideName: .*hangs"],
    ["a missing name server", { fault: onB2("NXDOMAIN", "name") }, "b2 name: .*unbound is missing"],
    [
      "a dead resolver",
      { fault: ({ check }) => check === "outsideName" && "SERVFAIL" },
      "b1,b2,b3 outsideName: .*resolv.conf",
    ],
    ["a board that went offline", { fault: tunnelOf("b2"), b2: { state: "offline" } }, "b2 : .*no connection"],
    ["a board without its engine", { b2: { state: "not ready", stateMessage: "no engine" } }, "b2 : no engine"],
    [
      "pods that do not start",
      { fault: tunnelOf("b2"), podProblems: late, volumes: late },
      "b2 pods,volume: FailedMount",
    ],
    [
      "a volume, whatever the network reports",
      { volumes: late, b2: { networkReport: "no" } },
      "b2 volume: FailedMount",
    ],
    ["a volume on a worn card", { volumes: late, b2: { degradedReport: "worn card" } }, "b2 volume: .*worn card"],
    ["nothing for a report without a failure", { b2: { degradedReport: "hot" } }],
  ])("names %s", (_, fleet, ...expected) => {
    const told = judge(fleet).failures.map(({ boards, checks, cause }) => `${boards} ${checks}: ${cause}`);
    expect(told).toEqual(expected.map((pattern) => expect.stringMatching(`^${pattern}`)));
  });

  it("marks only the broken board, and does not pass what it could not try", () => {
    const { boards } = judge({ size: 5, fault: tunnelOf("b5") });
    expect(boards.map(({ checks }) => checks.pods)).toEqual(["ok", "ok", "ok", "ok", "failed"]);
    expect(boards[4]?.checks).toMatchObject({ service: "untried", nodePort: "untried", name: "ok" });
  });
});

describe("the plan for a fleet", () => {
  it("has all pairs of a small fleet, and a bounded sample of a large one", () => {
    expect(judge({ size: 12 }).sample).toEqual({ pairsTried: 132, pairsPossible: 132 });
    const boards = boardsOf(500);
    const attempts = planAttempts(boards, chooseBackends(boards));
    expect(
      Math.max(...Array.from(Map.groupBy(attempts, ({ from }) => from).values(), ({ length }) => length)),
    ).toBeLessThan(30);
    const transfers = Map.groupBy(attempts, (attempt) => attempt.check === "large" && attempt.to);
    expect(new Set(boards.map(({ name }) => transfers.get(name)?.length))).toEqual(new Set([7]));
  });

  it.each([{ address: "192.168.7.2" }, { lanMark: "other" }])("tries no NodePort across sites: %o", (b2) => {
    const attempts = planAttempts(boardsOf(2, b2), ["b1"]).filter((attempt) => attempt.check === "nodePort");
    expect(attempts.map(({ from, to }) => `${from} ${to}`)).toEqual(["b1 b1", "b2 b2"]);
  });

  it("puts Services on boards that report nothing", () => {
    expect(chooseBackends(boardsOf(4, { networkReport: "down" }))).toEqual(["b1", "b3", "b4"]);
  });
});
