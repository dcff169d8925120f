/** The contract of a board's parts. A part gets this context and nothing of another part. */
import type { BoardContext } from "../../agent/board-context.ts";
import type { NameResolution } from "../../agent/pod/pod-files.ts";
import type { Agent } from "../../agent/start-agent.ts";
import type { FetchImage } from "../../capabilities/images/board/ports.ts";
import type { UploadLink } from "../../capabilities/images/board/upload/upload-link.ts";
import type { PayloadBytes } from "../../capabilities/monitoring/board/uplink/plan.ts";
import type { VolumeDirectories } from "../../capabilities/volumes/board/volume-directories.ts";
import { Feed, Latest } from "../../lib/feed.ts";
import { type Part, type PartContext, PartLoop } from "../../lib/parts/part-loop.ts";
import type { BoardNetwork } from "../../network/board-network.ts";
import type { DnsRoute } from "../../network/render/rule-table.ts";
import type { Board } from "../../platform/board/board.ts";
import type { UplinkUse } from "../../protocol/telemetry/node-telemetry.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";
import type { openAgentLink } from "./agent-link.ts";

/** Starts the part. Stopping it leaves what it has made in place, so that pods go on without this process. */
export type BoardPart = (context: BoardPartContext) => RunningPart | Promise<RunningPart>;

export interface RunningPart {
  stop(): Promise<void> | void;
}

export interface BoardPartContext extends BoardContext<ReturnType<typeof openAgentLink>> {
  readonly board: Board;
  readonly membership: VoterMembership;
  readonly directories: VolumeDirectories;
  readonly found: Findings;
}

export interface ImageServices {
  readonly fetch: FetchImage;
  readonly receive: (link: UploadLink, signal: AbortSignal) => Promise<void>;
  /** The path of a blob that the board has whole. */
  readonly findBlob: (digest: string) => Promise<string | undefined>;
  /** The disk is filling up. */
  readonly dropCache: () => Promise<void>;
}

/** What one part has found or made, for whichever needs it. The comments name the part that sends it. */
export type Findings = ReturnType<typeof newFindings>;

export function newFindings(onError: (error: unknown) => void) {
  const latest = <T>(first: T) => new Latest<T>(first, onError);
  return {
    /** network */
    network: latest<Pick<BoardNetwork, "podNetwork" | "traffic" | "greetPeers"> | undefined>(undefined),
    /** network: boards that do not answer packets through the tunnel. */
    unreachable: latest<ReadonlySet<string>>(new Set()),
    /** firewall: the kernel's rules have changed, perhaps Bramble's own. */
    rulesChanged: new Feed<void>(onError),
    /** names: where queries to the fleet's name server must go. */
    dnsRoute: latest<DnsRoute | undefined>(undefined),
    /** names */
    nameResolution: latest<NameResolution>({ clusterDns: undefined, boardResolvConf: "" }),
    /** names: the name server answers, or will not. */
    areNamesSettled: latest(false),
    /** uplink: as it was last counted, and as it is now. */
    uplink: latest<{ last(): UplinkUse; current(): Promise<UplinkUse> } | undefined>(undefined),
    /** images and pods: bytes that this process has sent or received. */
    traffic: new Feed<{ readonly kind: keyof PayloadBytes; readonly bytes: number }>(onError),
    /** images */
    images: latest<ImageServices | undefined>(undefined),
    /** pods */
    pods: latest<Agent | undefined>(undefined),
    /** home: the voters' control brokers. */
    voters: latest<readonly string[]>([]),
    /** LAN search: further addresses at which a voter may be. */
    votersOnLan: latest<readonly string[]>([]),
    /** identity: this board is a copy of the one at this address. */
    original: latest<string | undefined>(undefined),
  };
}

/** Starts the loop of a part. */
export function startLoop(part: Part, context: PartContext): PartLoop {
  const loop = new PartLoop(part, context);
  loop.wake();
  return loop;
}

/** Stops several things as one part, the last one first. */
export function together(...parts: readonly RunningPart[]): RunningPart {
  return {
    async stop() {
      for (const part of parts.toReversed()) await part.stop();
    },
  };
}
