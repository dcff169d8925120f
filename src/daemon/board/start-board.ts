/** Starts every board's share of the process, with or without a voter to speak to. */

import { join } from "node:path";
import { openBoardContext } from "../../agent/board-context.ts";
import { defaultUpkeep } from "../../api/rules/node-pressure/upkeep-settings.ts";
import { startImages } from "../../capabilities/images/linux/images-part.ts";
import { startIngress } from "../../capabilities/ingress/linux/ingress-part.ts";
import { startUplink } from "../../capabilities/monitoring/linux/uplink-part.ts";
import { startBoardNames } from "../../capabilities/names/linux/names-part.ts";
import { startUpgrade } from "../../capabilities/upgrades/linux/upgrade-part.ts";
import { VolumeDirectories } from "../../capabilities/volumes/board/volume-directories.ts";
import { startCopies } from "../../capabilities/volumes/linux/copies-part.ts";
import { startVolumes } from "../../capabilities/volumes/linux/volumes-part.ts";
import type { Board } from "../../platform/board/board.ts";
import { readBoardFacts } from "../../platform/host/measurements/board-facts.ts";
import { bramble } from "../../platform/host/release.ts";
import { boardDiskCalls } from "../../platform/host/volumes/board-disk-calls.ts";
import { boardCipher } from "../../platform/level/board-cipher.ts";
import { LevelSliceStore } from "../../platform/level/level-slice-store.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";
import { openAgentLink } from "./agent-link.ts";
import { type BoardPart, type Findings, newFindings } from "./board-part.ts";
import { startCertificates } from "./parts/certificates.ts";
import { startClock } from "./parts/clock.ts";
import { startFirewall } from "./parts/firewall.ts";
import { startHardware } from "./parts/hardware.ts";
import { startHealthRecord } from "./parts/health-record.ts";
import { startHome, startLanSearch } from "./parts/home.ts";
import { startIdentity } from "./parts/identity.ts";
import { startLanAddresses } from "./parts/lan-addresses.ts";
import { startBoardNetwork } from "./parts/network.ts";
import { startPods } from "./parts/pods.ts";
import { startPrograms } from "./parts/programs.ts";

/** Started in this order, and stopped in reverse. Parts that follow Services or policies come before the pods. */
const boardParts: readonly BoardPart[] = [
  startHealthRecord,
  startIdentity,
  startBoardNetwork,
  startBoardNames,
  startIngress,
  startLanAddresses,
  startUplink,
  startImages,
  startVolumes,
  startPods,
  startCopies,
  // The link connects here: every part that reads the fleet's messages has started.
  startHome,
  startLanSearch,
  startCertificates,
  startClock,
  startHardware,
  startPrograms,
  startFirewall,
  startUpgrade,
];

/** Disposing of it leaves the pods running. */
export interface RunningBoard extends AsyncDisposable {
  readonly found: Findings;
}

/** Resolves once the slice on the disk is loaded and its pods are looked after. */
export async function startBoard(board: Board, membership: VoterMembership): Promise<RunningBoard> {
  const stack = new AsyncDisposableStack();
  try {
    return { found: await startParts(board, membership, stack), [Symbol.asyncDispose]: () => stack.disposeAsync() };
  } catch (error) {
    await stack.disposeAsync();
    throw error;
  }
}

async function startParts(board: Board, membership: VoterMembership, stack: AsyncDisposableStack): Promise<Findings> {
  const { identity, directory, environment } = board;
  const cipher = boardCipher(board.credentials.current.keyPem);
  const sliceStore = await LevelSliceStore.open(
    join(directory.path, "slice"),
    cipher,
    environment.log.with({ room: "slice" }),
  );
  stack.defer(() => sliceStore.close());
  const context = await openBoardContext({
    ...environment,
    node: identity.node,
    address: identity.address,
    firstLabels: identity.labels,
    facts: await readBoardFacts(directory.path),
    version: bramble.kubeletVersion,
    upkeep: board.upkeep ?? defaultUpkeep,
    link: openAgentLink(board),
    sliceStore,
    isMetered: board.telemetry.metered,
    onTime: (timeMs) => board.time.learn(timeMs),
  });
  stack.use(context);
  const found = newFindings(context.onError);
  const directories = new VolumeDirectories({
    volumesDirectory: join(directory.path, "volumes"),
    calls: boardDiskCalls,
    clock: environment.clock,
    volumes: () => context.desired.slice.value.view.persistentVolumes,
    onError: context.onError,
  });
  for (const start of boardParts) {
    const part = await start({ ...context, board, membership, directories, found });
    stack.defer(() => part.stop());
  }
  context.desired.partsHaveStarted();
  return found;
}
