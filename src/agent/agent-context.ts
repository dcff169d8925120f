/** The services and settings that all pod workers of a board share. */

import type { Pod } from "../api/kinds/pod.ts";
import type { PodStatus } from "../api/kinds/pod-status.ts";
import type { BoardService } from "../api/services/board-service.ts";
import type { Clock } from "../lib/clock.ts";
import type { Logger } from "../lib/logger.ts";
import type { Random } from "../lib/random.ts";
import type { Semaphore } from "../lib/semaphore.ts";
import type { ReportItem } from "../protocol/board-link.ts";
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
  /** Without it, the board cannot copy files from images. */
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
  readonly starts: Semaphore;
  /** Removes unused images to free space for a new one. `bytes` is the size of the new image, if known. */
  readonly makeSpace: (bytes: number) => Promise<void>;
  readonly onImagePulled: () => void;
  readonly tokens: PodTokens;
  readonly hooks: readonly PodHooks<AgentContext>[];
  readonly paused: PausedContainers;
  readonly report: (item: ReportItem) => void;
  readonly slice: () => SliceView;
  readonly board: () => BoardSettings;
  /** The Services as this board sees them. */
  readonly services: () => Iterable<BoardService>;
  /** Resolves once other boards send no new connections to a pod of this board; undefined if it is no endpoint. */
  readonly leavesServices: (uid: string) => Promise<void> | undefined;
  /** Whether the pod must wait: a pod with the same name is still terminating, or an extension blocks it. */
  readonly waitsForOther: (uid: string) => boolean;
  /** Only for a pod that an extension has added: the image to run instead of the one that the pod names. */
  readonly keptImage?: (reference: string) => { readonly id: string; readonly digest?: string } | undefined;
  /** Whether another board may run a pod of this name by now, since no voter has been heard yet. */
  readonly mayBeReplaced: (pod: Pod) => boolean;
  /** Pods have ended, or are ending, because the engine is about to stop: until it is back, no step is taken. */
  readonly isEngineStopping: () => boolean;
  /** Why the board has no room for the pod's new requests; undefined if it has. */
  readonly resizeRefusal: (pod: Pod) => Refusal | undefined;
  readonly onPodGone: (uid: string) => void;
  /** Called before a pod with a new address is connected, so that its NetworkPolicies apply first. */
  readonly onPodAddressed: () => void;
  /** Called whenever a worker has compared its pod. The status is undefined if nothing of the pod runs. */
  readonly onPodSeen: (uid: string, status: PodStatus | undefined) => void;
}

export interface BoardSettings extends NameResolution {
  readonly hostAddress: string | undefined;
  /** See `PodPlace`. */
  readonly apiAddress?: string | undefined;
  readonly memoryBytes: number;
  readonly bootId: string;
  readonly logFileBytesMax?: number;
  readonly allocatable: Readonly<Record<string, string>>;
}
