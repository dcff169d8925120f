/** Plans each board's network tests. The work per board is limited, whatever the size of the fleet. */
import type { Attempt, FleetBoard } from "./evidence.ts";

/** In fleets up to this size, every board tests every other. */
export const allPairsBoardsMax = 12;
const sampledPeers = 6;
/** The number of test Services. There are several, so that one broken board does not prevent the Service tests. */
const backendsMax = 3;

/** The boards whose server pods get a Service. Boards that report no trouble come first. */
export function chooseBackends(boards: readonly FleetBoard[]): readonly string[] {
  const rank = ({ networkReport, degradedReport }: FleetBoard) => (networkReport ? 2 : degradedReport ? 1 : 0);
  return boards
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, backendsMax)
    .map(({ name }) => name);
}

/** Plans each board's network tests. `boards` have a running server pod; `backends` also have a Service. */
export function planAttempts(boards: readonly FleetBoard[], backends: readonly string[]): readonly Attempt[] {
  return boards.flatMap((board, index): Attempt[] => {
    const from = board.name;
    const peers = peerOffsets(boards.length).flatMap((offset) => boards[(index + offset) % boards.length]?.name ?? []);
    const neighbour = nextBoardOnLan(boards, board);
    const portsOf = board.address === undefined ? [] : [from, ...(neighbour === undefined ? [] : [neighbour])];
    // Also tests the direct pod connections, because a Service or NodePort result counts only if they work.
    const plain = new Set([...peers, ...backends, ...portsOf]);
    return [
      ...Array.from(plain, (to): Attempt => ({ check: "pods", from, to })),
      ...peers.map((to): Attempt => ({ check: "large", from, to })),
      ...backends.map((backend): Attempt => ({ check: "service", from, backend })),
      ...portsOf.flatMap((to) => backends.map((backend): Attempt => ({ check: "nodePort", from, to, backend }))),
      ...backends.slice(0, 1).map((backend): Attempt => ({ check: "name", from, backend })),
      { check: "outsideName", from },
    ];
  });
}

/** Picks the peers to test, as offsets in the board list (0 is itself). Large fleets get an evenly spread sample. */
function peerOffsets(boards: number): readonly number[] {
  if (boards <= allPairsBoardsMax) return Array.from({ length: boards }, (_, offset) => offset);
  return [
    0,
    ...Array.from({ length: sampledPeers }, (_, step) => 1 + Math.floor((step * (boards - 1)) / sampledPeers)),
  ];
}

/** The board whose NodePorts this board tests from outside. Nodes show no netmask, so a LAN is assumed to be a /24. */
function nextBoardOnLan(boards: readonly FleetBoard[], board: FleetBoard): string | undefined {
  const lanOf = ({ address, lanMark = "" }: FleetBoard) => address?.replace(/\d+$/, () => ` ${lanMark}`);
  const lan = lanOf(board);
  const members = lan === undefined ? [] : boards.filter((other) => lanOf(other) === lan);
  return members.length < 2 ? undefined : members[(members.indexOf(board) + 1) % members.length]?.name;
}
