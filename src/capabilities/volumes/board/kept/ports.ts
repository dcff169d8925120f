/** What the keeping of data before an update needs from its board. */
import type { EventRecorder } from "#agent/events/event-recorder.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Clock } from "#lib/clock.ts";
import type { VolumeAccess } from "../../contract/volume-access.ts";
import type { VolumeUser } from "../predecessors.ts";
import type { SendOptions, VolumeCopier } from "../transfer/ports.ts";
import type { VolumeDirectories } from "../volume-directories.ts";

/** Copies directories within one board. */
export interface LocalCopier extends Pick<VolumeCopier, "promote"> {
  /** Brings the copy at `place` up to date with the directory `source`. */
  copy(
    source: string,
    place: string,
    options: Pick<SendOptions, "whilePaused" | "pauseMsMax" | "signal">,
  ): Promise<void>;
}

export interface KeptDataOptions extends Pick<VolumeAccess, "runWhilePaused"> {
  readonly node: string;
  readonly clock: Clock;
  readonly directories: VolumeDirectories;
  readonly events: Pick<EventRecorder, "recordForSubject">;
  readonly openCopier: () => Promise<LocalCopier>;
  /** Lists the unfinished pods that have the volume or wait for it. */
  readonly listUsers: (volume: string) => readonly VolumeUser[];
  /** Returns the name of the volume to which a claim of the pod is bound. */
  readonly findVolume: (pod: Pod, claim: string) => string | undefined;
  /** Whether the engine has containers of the pod. */
  readonly hasStarted: (pod: Pod) => Promise<boolean>;
  readonly onError: (error: unknown) => void;
}

/** A volume that Bramble has created, and its directory. */
export interface OwnVolume {
  readonly volume: PersistentVolume;
  readonly directory: string;
}
