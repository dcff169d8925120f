/** The decisions of `boards add`: which fleet, what happens to each board, and which boards become voters. */
import type { EngineName } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";
import { nodeNamePattern } from "#protocol/join-exchange.ts";

/** A fleet's name and the hash of its CA certificate. Only the hash is unique. */
export interface FleetIdentity {
  readonly fleet: string;
  readonly caSha256: string;
}

export interface BoardFacts {
  /** The output of `uname -s` and `uname -m`. */
  readonly kernel: string;
  readonly machine: string;
  /** The word size of the programs. A 64-bit kernel also runs 32-bit systems. */
  readonly bits: number;
  readonly hostName: string;
  readonly memoryBytes: number;
  readonly hasDpkg: boolean;
  readonly hasSystemd: boolean;
  readonly bootId: string | undefined;
  /** The source address of the default route, if there is one. */
  readonly routeAddress: string | undefined;
  /** Set if the board's configuration names a data directory other than the default. */
  readonly otherDataDir: string | undefined;
  readonly membership: (FleetIdentity & { readonly node: string; readonly isVoter: boolean }) | undefined;
}

export interface FoundBoard {
  readonly destination: string;
  /** The name that the user gave the board, if any. */
  readonly name: string | undefined;
  readonly facts: BoardFacts;
}

/** A fleet for which this machine has a kubeconfig. */
export interface KnownFleet extends FleetIdentity {
  readonly path: string;
  /** Whether the user chose this kubeconfig, with `--kubeconfig` or KUBECONFIG. */
  readonly isChosen: boolean;
}

/**
 * Chooses the fleet that the boards join; undefined for a new one. Without a kubeconfig, it is the fleet of the
 * first board that has one. Throws `UsageError` if the choice is ambiguous.
 */
export function chooseFleet(
  boards: readonly FoundBoard[],
  known: readonly KnownFleet[],
  wantedName: string | undefined,
): FleetIdentity | undefined {
  const isWanted = ({ fleet }: FleetIdentity) => wantedName === undefined || fleet === wantedName;
  const memberships = boards.flatMap(({ facts }) => facts.membership ?? []).filter(isWanted);
  const candidates = known.filter(isWanted);
  const [first] = candidates;
  if (first === undefined) return memberships[0];
  const chosen = candidates.find(({ isChosen }) => isChosen);
  if (chosen !== undefined) return chosen;
  if (candidates.every(({ caSha256 }) => caSha256 === first.caSha256)) return first;
  const ofBoards = memberships.find((member) => candidates.some(({ caSha256 }) => caSha256 === member.caSha256));
  if (ofBoards !== undefined) return ofBoards;
  const fleets = candidates.map(({ fleet, path }) => `${fleet} in ${path}`).join(", ");
  throw new UsageError(
    `this machine has kubeconfigs of several fleets (${fleets}): choose one with --fleet or --kubeconfig`,
  );
}

export interface InstallPlan {
  readonly kind: "install";
  readonly node: string;
  readonly architecture: "amd64" | "arm64";
  /** The container engine to install. If undefined, `install.sh` chooses, and keeps an installed engine. */
  readonly engine: EngineName | undefined;
}

export type BoardPlan =
  | InstallPlan
  | { readonly kind: "member"; readonly node: string }
  | { readonly kind: "refused"; readonly reason: string };

export interface Target {
  /** The fleet to join; undefined for a new fleet. */
  readonly fleet: FleetIdentity | undefined;
  /** The names of the fleet's boards and voters. */
  readonly takenNames: readonly string[];
  readonly engine: EngineName | undefined;
}

/** A board of 1 GiB shows up to 1.07 GB. */
export const podmanBelowBytes = 1.2e9;
const architectures = new Map<string, InstallPlan["architecture"]>([
  ["x86_64", "amd64"],
  ["aarch64", "arm64"],
]);

/** Plans each board, in their order. Of two new boards with one name, the first keeps it. */
export function planBoards<Board extends FoundBoard>(boards: readonly Board[], target: Target): Map<Board, BoardPlan> {
  const owners = new Map(target.takenNames.map((name) => [name, "a board of the fleet"]));
  const plans = new Map<Board, BoardPlan>();
  for (const board of boards) {
    const plan = planBoard(board, target, owners);
    if (plan.kind !== "refused") owners.set(plan.node, board.destination);
    plans.set(board, plan);
  }
  return plans;
}

function planBoard(board: FoundBoard, target: Target, owners: ReadonlyMap<string, string>): BoardPlan {
  const { destination, facts } = board;
  const { membership, hostName } = facts;
  if (membership !== undefined) {
    if (membership.caSha256 === target.fleet?.caSha256) return { kind: "member", node: membership.node };
    return refusedPlan(
      `it belongs to another fleet, as ${membership.node} of ${membership.fleet}: to move it, run \`sudo bramble leave --keep-data --yes\` on it, which deletes its pods and keeps its volumes`,
    );
  }
  const unfit = findUnfitSystem(facts);
  if (unfit !== undefined) return refusedPlan(unfit);
  const architecture = architectures.get(facts.machine);
  if (architecture === undefined)
    return refusedPlan(`there is no release for its processor (${facts.machine}): use an arm64 or x86-64 board`);
  const node = board.name ?? hostName.toLowerCase().replace(/\..*/, "");
  const rename = `give it a name of its own, as in NAME=${destination}`;
  if (!nodeNamePattern.test(node))
    return refusedPlan(`its host name "${hostName}" cannot be a board's name: ${rename}`);
  const owner = owners.get(node);
  if (owner !== undefined) {
    const replace = target.takenNames.includes(node) ? `; if it replaces that board, add --replaces ${node}` : "";
    return refusedPlan(`${owner} has the name ${node} already: ${rename}${replace}`);
  }
  const engine = target.engine ?? (facts.memoryBytes < podmanBelowBytes ? "podman" : undefined);
  return { kind: "install", node, architecture, engine };
}

function findUnfitSystem({ kernel, machine, bits, hasSystemd, otherDataDir }: BoardFacts): string | undefined {
  if (kernel !== "Linux") return `it runs ${kernel}: install Debian, Raspberry Pi OS or Ubuntu on it`;
  if (bits === 32 || /^(armv[67]|i.86)/.test(machine))
    return "it runs a 32-bit system: install the 64-bit one, which every Raspberry Pi from the 3 and the Zero 2 on can run";
  if (!hasSystemd) return "it was not booted with systemd: run install.sh on it, and start `bramble run` yourself";
  if (otherDataDir !== undefined)
    return `its /etc/bramble/config.yaml sets dataDir to ${otherDataDir}: remove that line, or run \`bramble join --data-dir\` on it`;
  return undefined;
}

function refusedPlan(reason: string): BoardPlan {
  return { kind: "refused", reason };
}

export interface FleetBoard {
  readonly node: string;
  readonly isReady: boolean;
  readonly memoryBytes: number;
}

export interface FleetMembers {
  readonly boards: readonly FleetBoard[];
  readonly voters: readonly string[];
  /** Boards that were asked to become voters, and do not vote yet. */
  readonly invited: readonly string[];
}

/**
 * Chooses the boards that become voters, to reach `count`: invited ones first, then those with the most memory. Returns
 * undefined if too few are Ready, because two voters are worse than one.
 */
export function planVoters({ boards, voters, invited }: FleetMembers, count: number): readonly string[] | undefined {
  const missing = Math.max(0, count - voters.length);
  const rank = ({ node }: FleetBoard) => (invited.includes(node) ? 0 : 1);
  const candidates = boards
    .filter(({ node, isReady }) => isReady && !voters.includes(node))
    .toSorted((one, other) => rank(one) - rank(other) || other.memoryBytes - one.memoryBytes);
  return candidates.length < missing ? undefined : candidates.slice(0, missing).map(({ node }) => node);
}
