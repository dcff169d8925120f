/** Starts a board context and an agent for a test, with default options. */

import { runtimeTimeZone } from "../../api/rules/cron-job/time-zone.ts";
import { defaultUpkeep } from "../../api/rules/node-pressure/upkeep-settings.ts";
import { composeExtension } from "../../capabilities/compose/board/agent-extension.ts";
import { devicesExtension } from "../../capabilities/devices/board/agent-extension.ts";
import type { DeviceFiles } from "../../capabilities/devices/board/ports.ts";
import { SimulatedDevices } from "../../capabilities/devices/board/testing/simulated-devices.ts";
import { imagesExtension } from "../../capabilities/images/board/agent-extension.ts";
import type { FetchImage } from "../../capabilities/images/board/ports.ts";
import { rolloutsExtension } from "../../capabilities/rollouts/board/agent-extension.ts";
import type { RolloutsOptions } from "../../capabilities/rollouts/board/board-rollouts.ts";
import { BoardClaims } from "../../capabilities/volumes/board/board-claims.ts";
import { boardDiskCalls } from "../../capabilities/volumes/linux/board-disk-calls.ts";
import { Latest } from "../../lib/feed.ts";
import { silentLogger } from "../../lib/logger.ts";
import { seededRandom } from "../../lib/random.ts";
import { type BoardContext, type BoardContextOptions, openBoardContext } from "../board-context.ts";
import type { OpenExtension } from "../extension.ts";
import type { NameResolution } from "../pod/pod-files.ts";
import { type Agent, type AgentOptions, startAgent } from "../start-agent.ts";

type Needed = "node" | "facts" | "link" | "sliceStore" | "clock" | "dataDir" | "runtime" | "mounts";
type AllOptions = BoardContextOptions & Omit<AgentOptions, "claims" | "spareSpace" | "extensions"> & ExtensionOptions;

interface ExtensionOptions extends RolloutsOptions {
  readonly fetchImage: FetchImage | undefined;
  readonly deviceFiles: () => Promise<DeviceFiles>;
  readonly furtherExtensions: readonly OpenExtension[];
}

export type TestAgentOptions = Pick<AllOptions, Needed> & Partial<AllOptions>;

export interface TestAgent extends Agent {
  readonly context: BoardContext;
  readonly claims: BoardClaims;
  readonly nameResolution: Latest<NameResolution>;
}

/** `prepare` starts further parts before the agent. */
export async function startTestAgent(
  given: TestAgentOptions,
  prepare: (context: BoardContext) => void = () => {},
): Promise<TestAgent> {
  const options = { ...defaults(given), ...given };
  const context = await openBoardContext(options);
  prepare(context);
  const claims = new BoardClaims(context, {
    ...options,
    calls: {
      ...boardDiskCalls,
      bytesIn: async (directory) => (await options.directoryUse(directory)).bytes,
      requireAnswer: (path) => options.mounts.requireAnswer(path),
    },
  });
  const agent = await startAgent(context, {
    ...options,
    claims,
    spareSpace: claims.directories.trash,
    extensions: extensions(options),
  });
  return {
    ...agent,
    context,
    claims,
    nameResolution: options.nameResolution,
    async [Symbol.asyncDispose]() {
      context[Symbol.dispose]();
      await agent[Symbol.asyncDispose]();
    },
  };
}

function extensions(options: ExtensionOptions): readonly OpenExtension[] {
  return [
    (host) => imagesExtension(host, { fetch: options.fetchImage, dropCache: async () => {} }),
    composeExtension,
    (host) => devicesExtension(host, options.deviceFiles),
    (host) => rolloutsExtension(host, options),
    ...options.furtherExtensions,
  ];
}

function defaults({ facts, clock }: TestAgentOptions): Omit<AllOptions, Needed> {
  const fail = (error: unknown) => void Promise.reject(error);
  return {
    version: "v1.32.0+bramble.test",
    address: facts.addresses[0],
    upkeep: defaultUpkeep,
    firstLabels: undefined,
    isMetered: false,
    onTime: () => {},
    random: seededRandom(1),
    log: silentLogger,
    network: { attach: async () => [], adopt: () => {}, isAttached: () => true, detach: async () => {} },
    cloneRepository: undefined,
    archiver: undefined,
    fetchImage: undefined,
    deviceFiles: async () => new SimulatedDevices(),
    furtherExtensions: [],
    streams: undefined,
    manifests: [],
    dataSpace: undefined,
    boardCapacity: undefined,
    directoryUse: async () => ({ bytes: 0, inodes: 0 }),
    apiAddress: undefined,
    localTime: { trustedMs: () => clock.nowMs(), zoneName: () => "UTC", zones: runtimeTimeZone },
    lacksLeader: () => false,
    nameResolution: new Latest<NameResolution>({ clusterDns: undefined, boardResolvConf: "" }, fail),
    unreachable: new Latest<ReadonlySet<string>>(new Set(), fail),
  };
}
