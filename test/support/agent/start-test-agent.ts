/** Starts a board context and an agent for a test, with default options. */

import { type BoardContext, type BoardContextOptions, openBoardContext } from "#agent/board-context.ts";
import { RestartRecords } from "#agent/engine/restart-records.ts";
import { withRestarts } from "#agent/engine/with-restarts.ts";
import type { OpenExtension } from "#agent/extension.ts";
import type { NameResolution } from "#agent/pod/pod-files.ts";
import { type Agent, type AgentOptions, startAgent } from "#agent/start-agent.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { composeExtension } from "#capabilities/compose/board/agent-extension.ts";
import { devicesExtension } from "#capabilities/devices/board/agent-extension.ts";
import type { DeviceFiles } from "#capabilities/devices/board/ports.ts";
import { imagesExtension } from "#capabilities/images/board/agent-extension.ts";
import type { FetchImage } from "#capabilities/images/board/ports.ts";
import { rolloutsExtension } from "#capabilities/rollouts/board/agent-extension.ts";
import type { RolloutsOptions } from "#capabilities/rollouts/board/board-rollouts.ts";
import { BoardClaims } from "#capabilities/volumes/board/board-claims.ts";
import { boardDiskCalls } from "#capabilities/volumes/linux/board-disk-calls.ts";
import { createLocalCopier } from "#capabilities/volumes/linux/copier/local-copier.ts";
import { epochMs } from "#lib/dates.ts";
import { Latest } from "#lib/feed.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { SimulatedDevices } from "#test/support/capabilities/devices/board/simulated-devices.ts";

type Needed = "node" | "facts" | "link" | "sliceStore" | "clock" | "dataDir" | "runtime" | "mounts";
type AllOptions = BoardContextOptions & Omit<AgentOptions, "claims" | "spareSpace" | "extensions"> & ExtensionOptions;

interface ExtensionOptions extends RolloutsOptions {
  readonly fetchImage: FetchImage | undefined;
  readonly deviceFiles: () => Promise<DeviceFiles>;
  readonly furtherExtensions: readonly OpenExtension[];
}

/** What needs the board's claims, which exist only once the agent starts. */
interface ClaimsOptions {
  streamsOfClaims?(claims: BoardClaims, context: BoardContext): AgentOptions["streams"];
  extensionsOfClaims?(claims: BoardClaims): readonly OpenExtension[];
}

export type TestAgentOptions = Pick<AllOptions, Needed> & Partial<AllOptions> & ClaimsOptions;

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
    openCopier: async () => createLocalCopier(options.clock, options.dataDir),
    calls: {
      ...boardDiskCalls,
      bytesIn: async (directory) => (await options.directoryUse(directory)).bytes,
      requireAnswer: (path) => options.mounts.requireAnswer(path),
    },
  });
  const agent = await startAgent(context, {
    ...options,
    runtime: withRestarts(options.runtime, await RestartRecords.open(options.dataDir, options.log)),
    claims,
    spareSpace: claims.directories.trash,
    streams: given.streamsOfClaims?.(claims, context) ?? options.streams,
    extensions: [...extensions(options), ...(given.extensionsOfClaims?.(claims) ?? [])],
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
    whenLinkOpens: Promise.resolve(),
    localTime: { trustedMs: () => epochMs(clock.now()), zoneName: () => "UTC" },
    lacksLeader: () => false,
    nameResolution: new Latest<NameResolution>({ clusterDns: undefined, boardResolvConf: "" }, fail),
    unreachable: new Latest<ReadonlySet<string>>(new Set(), fail),
  };
}
