/** The services and settings that all pod workers of a board share. */

import type { Pod } from "#api/kinds/pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import type { BoardService } from "#api/services/board-service.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { Random } from "#lib/random.ts";
import type { ReportItem } from "#protocol/board-link.ts";
import type { Refusal } from "./admission/plan.ts";
import type { ImageHistory } from "./disk/image-history.ts";
import type { EventRecorder } from "./events/event-recorder.ts";
import type { AddressBook } from "./pod/address-book.ts";
import type { PausedContainers } from "./pod/paused-containers.ts";
import type { NameResolution } from "./pod/pod-files.ts";
import type { PodHooks } from "./pod/pod-hooks.ts";
import type { Archiver, CloneRepository, Mounts } from "./ports/files.ts";
import type { PodNetwork } from "./ports/network.ts";
import type { Runtime } from "./ports/runtime.ts";
import type { SliceView } from "./slice/slice-view.ts";
import type { StartQueue } from "./start-queue.ts";
import type { PodTokens } from "./tokens/pod-tokens.ts";
import type { ClaimDriver } from "./volumes/claim-driver.ts";

export interface AgentContext {
  readonly node: string;
  /** `<data directory>/pods` */
  readonly podsDirectory: string;
  readonly claims: ClaimDriver | undefined;
  readonly runtime: Runtime;
  readonly network: PodNetwork;
  readonly mounts: Mounts;
  readonly cloneRepository: CloneRepository | undefined;
  /** Needed to copy files from images; undefined if the board cannot do that. */
  readonly archiver: Archiver | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly events: EventRecorder;
  readonly addresses: AddressBook;
  readonly imageHistory: ImageHistory;
  /** `<data directory>/seccomp`: profiles that containers can name. */
  readonly seccompDirectory: string;
  /** The board's architecture, `arm64`. */
  readonly arch: string;
  /** Limits how many containers the engine starts at the same time. */
  readonly starts: StartQueue;
  /** Removes unused images to free space for a new one. `bytes` is the size of the new image, if known. */
  readonly makeSpace: (bytes: number, options?: { readonly keepsTrash: boolean }) => Promise<void>;
  readonly onImagePulled: () => void;
  readonly tokens: PodTokens;
  readonly hooks: readonly PodHooks<AgentContext>[];
  readonly paused: PausedContainers;
  readonly report: (item: ReportItem) => void;
  readonly slice: () => SliceView;
  readonly board: () => BoardSettings;
  /** The Services as this board sees them. */
  readonly services: () => Iterable<BoardService>;
  /** Resolves once other boards send no new connections to this local pod. Undefined if the pod is not an endpoint. */
  readonly leavesServices: (uid: string) => Promise<void> | undefined;
  /** Names the pod that must end first: a terminating one with the same name or data, or one that an extension names. */
  readonly findAwaitedPod: (uid: string) => string | undefined;
  /** Returns the stored image to run instead of `reference`. Set only for pods that an extension has added. */
  readonly savedImage?: (reference: string) => { readonly id: string; readonly digest?: string } | undefined;
  /** Whether another board may already run a replacement of the pod, because no voter has been reached yet. */
  readonly mayBeReplaced: (pod: Pod) => boolean;
  /** Whether pods are stopped because the engine is about to stop. No pod steps run until the engine is back. */
  readonly isEngineStopping: () => boolean;
  /** Returns why the pod's new resource requests do not fit on the board; undefined if they fit. */
  readonly resizeRefusal: (pod: Pod) => Refusal | undefined;
  readonly onPodGone: (uid: string) => void;
  /** Called before a pod with a new address is connected, so that its NetworkPolicies apply first. */
  readonly onPodAddressed: () => void;
  /** Called after a worker has compared its pod with the engine's state. `status` is undefined if no container runs. */
  readonly onPodSeen: (uid: string, status: PodStatus | undefined) => void;
}

export interface BoardSettings extends NameResolution {
  readonly hostAddress: string | undefined;
  /** The address at which pods reach the API server. */
  readonly apiAddress?: string | undefined;
  readonly memoryBytes: number;
  readonly bootId: string;
  readonly logFileBytesMax?: number;
  readonly allocatable: Readonly<Record<string, string>>;
}
