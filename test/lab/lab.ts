/** A fleet of boards on one machine: the verbs of `scripts/lab`, for its command line and for tests. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "#lib/errors.ts";
import type { RunCommand } from "#platform/host/run-command.ts";
import { testEngine } from "#test/support/test-engine.ts";
import { BoardClock } from "./board-clock.ts";
import { insertCard, stallCard } from "./board-likeness.ts";
import { checkControllers } from "./board-limits.ts";
import type { ModelName } from "./board-models.ts";
import { brambleProcess } from "./bramble-process.ts";
import { keepLogs } from "./kept-logs.ts";
import { kubectlOf } from "./kubectl.ts";
import { cutPower, dockerOf, hasPower, installBuild, powerOn, runOn } from "./lab-board.ts";
import { makeBuild, ownBuild } from "./lab-builds.ts";
import { askTimeServer, parseOffsetMs } from "./lab-clocks.ts";
import { chooseEngines } from "./lab-engines.ts";
import { startFleet } from "./lab-fleet.ts";
import { loadImage } from "./lab-images.ts";
import { makeLibrary } from "./lab-libraries.ts";
import { checkLabName, kubeconfigPath, labDirectory } from "./lab-names.ts";
import { installPackage, type LabPackage } from "./lab-package.ts";
import {
  boardNamed,
  type LabBoard,
  type LabRecord,
  type LinkShape,
  readLabRecord,
  readLinkRecord,
  siteNamed,
  writeLabRecord,
  writeLinkRecord,
} from "./lab-record.ts";
import {
  changePublicAddress,
  laySites,
  placeBoard,
  setUplink,
  sitesMax,
  type UplinkSettings,
  uplinkOf,
} from "./lab-sites.ts";
import { checkNeighbourTable, forEachBoard } from "./lab-size.ts";
import { chooseSystems, fetchSystem, mixedSystems } from "./lab-systems.ts";
import { healLan, layLan, partitionLan, portOf, setPort } from "./lan.ts";
import { shapeLink, straightenLink } from "./link-shape.ts";
import { startOwnRegistry } from "./own-registry.ts";
import { countBytes, type PortBytes, readBytes } from "./port-bytes.ts";
import { labOwners, removeAbandonedLabs, removeLab } from "./remove-lab.ts";
import { runOtherContainer, writeOtherImage } from "./used-board.ts";

export interface LabRequest {
  readonly name: string;
  readonly boards: number;
  /** The first so many boards vote. */
  readonly voters: number;
  /** The last of the voters only votes, like a NAS. */
  readonly voterOnly?: boolean;
  /** The boards that do not vote are dealt out to so many sites, `s1` and on, each behind a NAT router. */
  readonly sites?: number | undefined;
  /** How the uplinks of all sites begin. */
  readonly uplinks?: UplinkSettings;
  /** Without, boards are engines on a LAN. */
  readonly bramble: boolean;
  /** The lab runs an empty registry, `registry.lab`, which all boards know and trust. */
  readonly ownRegistry?: boolean;
  /** The caller adds a registry, from which a Swarm on these engines pulls. */
  readonly hasRegistry?: boolean;
  /** Instead of used boards: nothing else runs on them, Docker makes no bridge and no rules, and the clock is the machine's. */
  readonly empty?: boolean;
  /** It stays until `down`. Other labs are removed by the next `upLab` once their process has ended. */
  readonly outlivesProcess?: boolean;
  /** Further options of the founder's `bramble init`. */
  readonly initOptions?: readonly string[];
  /** Options of single boards' `bramble run`, by name. */
  readonly runOptions?: Readonly<Record<string, readonly string[]>>;
  /** As `--system` takes them: `debian-13`, `b2,b3=debian-testing`. None: the machine's system. Default: `mixedSystems`. */
  readonly systems?: readonly string[];
  /** As `--engine` takes them: `podman`, `b2=podman`. Default: Docker, unless `BRAMBLE_TEST_ENGINE` names another. */
  readonly engines?: readonly string[];
  /** Boards that run the build of another commit than this checkout's, by name. */
  readonly builds?: Readonly<Record<string, string>>;
  /** The boards run their builds behind the starter, and can upgrade themselves. */
  readonly package?: LabPackage;
  /** All boards have the processor and the memory of this model, and an SD card. */
  readonly like?: ModelName | undefined;
  /** All boards keep their data on a card of their own, as with `like`, but at the machine's speed. */
  readonly hasCards?: boolean;
  /** Folders that the machine and all boards see and write to alike. Everywhere else, a board's writes are its own. */
  readonly shared?: readonly string[];
  readonly say: (line: string) => void;
}

export interface Lab {
  readonly record: LabRecord;
  readonly kubeconfig: string;
  /** Runs kubectl and returns what it printed; throws `CommandError`. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** Runs commands on a board. */
  on(board: string): RunCommand;
  /** Runs the client of a board's engine, on the machine. */
  docker(board: string, ...args: string[]): Promise<string>;
  load(image: string): Promise<void>;
  /** Gives a board the build of a commit, or `ownBuild`, and ends its bramble as an upgrade does: it starts again by itself. */
  install(board: string, revision: string): Promise<void>;
  kill(board: string): Promise<void>;
  start(board: string): Promise<void>;
  /**
   * Sets a board's date to the true one plus `offset`: `-1h`, `+30d`. The board then has no time server, also after a power cut,
   * until the offset is `0`.
   */
  clock(board: string, offset: string): Promise<void>;
  /** Begins the longest stall of a board's card, in a lab with `like`. */
  stall(board: string): void;
  unplug(board: string): Promise<void>;
  plug(board: string): Promise<void>;
  partition(...groups: readonly (readonly string[])[]): Promise<void>;
  heal(): Promise<void>;
  shape(board: string, shape: LinkShape | "off"): Promise<void>;
  /** Changes a site's uplink and router. What is not named stays. */
  uplink(site: string, settings: UplinkSettings): Promise<void>;
  /** Gives a site's router another public address, which it returns. The router forgets all mappings. */
  changeAddress(site: string): Promise<string>;
  /** The IP bytes that a board, or a site through its uplink, has sent and received since the lab's start. */
  bytes(boardOrSite: string): Promise<PortBytes>;
  down(): Promise<void>;
}

const boardsMax = 200;

/**
 * Starts a lab and waits until all its boards are Ready. Throws `UsageError` for a lab that is up, or was left half
 * made; on any other failure the lab stays until `down`, and a copy of its logs for longer.
 */
export async function upLab(request: LabRequest): Promise<Lab> {
  const { name, boards, voters, bramble, runOptions = {}, say } = request;
  checkRequest(request);
  const names = Array.from({ length: boards }, (_, index) => `b${index + 1}`);
  const systems = chooseSystems(names, request.systems ?? mixedSystems(boards));
  await Promise.all([...new Set(systems.values())].map((system) => fetchSystem(system, say)));
  const engines = chooseEngines(names, request.engines ?? [testEngine]);
  const builds = await makeBuilds(names, request.builds ?? {}, say);
  const isUsed = request.empty !== true;
  // Now, so that a missing compiler leaves no half-made lab.
  if (isUsed) await makeLibrary("board-clock");
  if (request.like !== undefined) await makeLibrary("board-core");
  await removeAbandonedLabs();
  if (existsSync(labDirectory(name))) {
    throw new UsageError(`Lab '${name}' is up or was left half made: scripts/lab down --name ${name}`);
  }
  if (request.outlivesProcess !== true) labOwners.claim(name);
  // First of all, so that `down` finds a lab that is interrupted from here on.
  writeLabRecord({ name, subnet: 0, bramble, isUsed, shared: [], sites: [], boards: [] });
  const subnet = await layLan(name);
  const sites = Array.from({ length: request.sites ?? 0 }, (_, index) => `s${index + 1}`);
  const record: LabRecord = {
    name,
    subnet,
    bramble,
    hasRegistry: request.hasRegistry,
    isUsed,
    like: request.like,
    shared: [...(request.shared ?? [])],
    sites,
    boards: [...systems].map(([board, system], index) => ({
      name: board,
      system,
      engine: engines.get(board) ?? "docker",
      number: index + 1,
      ...placeBoard({ subnet, sites, voters }, index),
      voter: index < voters,
      voterOnly: request.voterOnly === true && index === voters - 1,
      runOptions: [...(runOptions[board] ?? [])],
    })),
  };
  writeLabRecord(record);
  try {
    await layNetwork(record, request);
    await startBoards(record, request, builds);
  } catch (error) {
    keepLogs(name);
    throw error;
  }
  return labOf(record);
}

async function layNetwork(record: LabRecord, request: LabRequest): Promise<void> {
  await laySites(record, request.uplinks ?? {});
  const uplinks = record.sites.map((site) => uplinkOf(record, site));
  await countBytes([...record.boards.map((board) => portOf(record, board)), ...uplinks]);
  if (request.ownRegistry === true) await startOwnRegistry(record);
}

async function startBoards(record: LabRecord, request: LabRequest, builds: ReadonlyMap<string, string>): Promise<void> {
  const { name, boards } = record;
  for (const board of boards) {
    if (record.like !== undefined || request.hasCards === true) await insertCard(name, board.name);
    const build = builds.get(board.name) ?? ownBuild;
    if (request.package === undefined) installBuild(record, board, build);
    else installPackage(name, board.name, build, request.package);
  }
  await forEachBoard(boards, (board) => powerOn(record, board));
  request.say(`${boards.length} boards have power`);
  await loadImage(record, "hello");
  if (record.isUsed) await runOtherContainers(record);
  if (record.bramble) await startFleet(record, request.initOptions ?? [], request.say);
}

async function runOtherContainers(record: LabRecord): Promise<void> {
  const archive = join(labDirectory(record.name), "other-image.tar");
  await writeOtherImage(archive);
  const boards = record.boards.filter(({ engine, voterOnly }) => engine === "docker" && !voterOnly);
  await forEachBoard(boards, (board) => runOtherContainer(dockerOf(record, board), archive));
}

/** Throws `UsageError` for an unknown board or commit. */
async function makeBuilds(
  boards: readonly string[],
  revisions: Readonly<Record<string, string>>,
  say: (line: string) => void,
): Promise<ReadonlyMap<string, string>> {
  const builds = new Map<string, string>();
  for (const [board, revision] of Object.entries(revisions)) {
    if (!boards.includes(board))
      throw new UsageError(`--build names no board of this lab: it has ${boards.join(", ")}`);
    builds.set(board, await makeBuild(revision, say));
  }
  return builds;
}

function checkRequest({ name, boards, voters, voterOnly, like, sites = 0 }: LabRequest): void {
  checkLabName(name);
  if (process.getuid?.() !== 0) throw new UsageError("A lab needs root for its namespaces: run it with sudo");
  if (!Number.isInteger(boards) || boards < 1 || boards > boardsMax) {
    throw new UsageError(`--boards must be a number from 1 to ${boardsMax}`);
  }
  if (![1, 3, 5].includes(voters) || voters > boards) {
    throw new UsageError("--voters must be 1, 3 or 5, and no more than there are boards");
  }
  if (voterOnly === true && voters === 1) throw new UsageError("--voter-only needs 3 or 5 voters");
  if (!Number.isInteger(sites) || sites < 0 || sites > Math.min(sitesMax, boards - voters))
    throw new UsageError(`--sites must be at most ${sitesMax}, and each site needs a board that does not vote`);
  checkNeighbourTable(boards, Math.max(sites, 1));
  if (like !== undefined) checkControllers();
}

/** A lab that is up. Throws `UsageError` where there is none of this name. */
export function openLab(name: string): Lab {
  checkLabName(name);
  const record = readLabRecord(name);
  if (record === undefined) throw new UsageError(`There is no lab '${name}': scripts/lab up --boards 3 --name ${name}`);
  return labOf(record);
}

function labOf(record: LabRecord): Lab {
  const named = (name: string) => boardNamed(record, name);
  const remember = (board: LabBoard, change: { plugged?: boolean; shape?: LinkShape | undefined }) => {
    const { plugged, shape } = { ...readLinkRecord(record.name, board.name), ...change };
    writeLinkRecord(record.name, board.name, shape === undefined ? { plugged } : { plugged, shape });
  };
  const setLink = async (name: string, plugged: boolean) => {
    const board = named(name);
    remember(board, { plugged });
    if (!hasPower(record, board)) return;
    await setPort(record, board, plugged ? "up" : "down");
    if (record.isUsed && plugged) await askTimeServer(record.name, board.name);
  };
  return {
    record,
    kubeconfig: kubeconfigPath(record.name),
    kubectl: kubectlOf(record.name),
    on: (name) => runOn(record, named(name)),
    docker: (name, ...args) => dockerOf(record, named(name))(...args),
    load: (image) => loadImage(record, image),
    async install(name, revision) {
      const board = named(name);
      installBuild(record, board, await makeBuild(revision));
      if (hasPower(record, board)) process.kill(brambleProcess(record.name, name), "SIGTERM");
    },
    kill: (name) => cutPower(record, named(name)),
    async start(name) {
      const board = named(name);
      if (hasPower(record, board)) throw new UsageError(`Board '${name}' has power already`);
      await powerOn(record, board);
    },
    async clock(name, offset) {
      if (!record.isUsed) throw new UsageError("Empty boards have the machine's clock: start the lab without --empty");
      new BoardClock(record.name, named(name).name).move(parseOffsetMs(offset));
    },
    stall: (name) => stallCard(record.name, named(name).name),
    unplug: (name) => setLink(name, false),
    plug: (name) => setLink(name, true),
    async partition(...groups) {
      if (groups.length < 2)
        throw new UsageError("A partition needs two groups at least: scripts/lab partition b1,b2 b3");
      await partitionLan(
        record,
        groups.map((group) => group.map(named)),
      );
    },
    heal: () => healLan(record),
    async shape(name, shape) {
      const board = named(name);
      remember(board, { shape: shape === "off" ? undefined : shape });
      if (!hasPower(record, board)) return;
      if (shape === "off") await straightenLink(portOf(record, board));
      else await shapeLink(portOf(record, board), shape);
    },
    uplink: (site, settings) => setUplink(record, siteNamed(record, site), settings),
    changeAddress: (site) => changePublicAddress(record, siteNamed(record, site)),
    bytes: (name) => readBytes(record.sites.includes(name) ? uplinkOf(record, name) : portOf(record, named(name))),
    down: () => removeLab(record.name),
  };
}
