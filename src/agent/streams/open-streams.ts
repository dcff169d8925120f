/** Lets voters open streams on this board: logs, commands, forwarded ports, measurements and copies of volumes. */
import { boardLabel } from "../../api/volume-names.ts";
import { VolumeCopies } from "../../capabilities/volumes/board/volume-copies.ts";
import type { VolumeDirectories } from "../../capabilities/volumes/board/volume-directories.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Logger } from "../../lib/logger.ts";
import type { HomeStreamCarrier } from "../../protocol/board-streams/stream-carriers.ts";
import type { Archiver } from "../ports/files.ts";
import type { BoardMeter } from "../ports/machine.ts";
import type { PodDialler } from "../ports/network.ts";
import type { Runtime } from "../ports/runtime.ts";
import type { SliceView } from "../slice/slice-view.ts";
import { UsageMeter } from "../usage/usage-meter.ts";
import { serveStreams } from "./serve-streams.ts";
import { StreamAcceptor } from "./stream-acceptor.ts";
import type { StreamContext } from "./stream-context.ts";

export interface StreamPorts
  extends Pick<StreamContext, "hardware" | "devices" | "uplink" | "receiveImage" | "serveBackup" | "keptLogs"> {
  readonly carrier: HomeStreamCarrier;
  readonly dialler: PodDialler;
  readonly meter: BoardMeter;
  /** The board's metrics in Prometheus' format. */
  readonly metrics: () => Promise<string>;
}

interface StreamOptions extends StreamPorts, Pick<StreamContext, "paused"> {
  readonly node: string;
  readonly address: string | undefined;
  readonly directories: VolumeDirectories;
  readonly runtime: Runtime;
  readonly archiver: Archiver | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

interface BoardPods {
  readonly slice: SliceView;
  isVolumeUsed(volume: string): boolean;
}

/** Returns a function that ends all streams. */
export function openStreams(options: StreamOptions, pods: BoardPods): () => void {
  const { archiver, address: hostAddress } = options;
  const handle = serveStreams({
    ...options,
    hostAddress,
    usage: new UsageMeter(options),
    slice: () => pods.slice,
    ...(archiver !== undefined && { copies: openVolumeCopies(options, archiver, pods) }),
  });
  const acceptor = new StreamAcceptor({ ...options, handle });
  return () => acceptor.close();
}

function openVolumeCopies(
  { node, directories, log }: StreamOptions,
  archiver: Archiver,
  pods: BoardPods,
): VolumeCopies {
  const copies = new VolumeCopies({
    directories,
    archiver,
    isUsed: (volume) => pods.isVolumeUsed(volume),
    isHere: (volume) => pods.slice.persistentVolume(volume)?.metadata.labels?.[boardLabel] === node,
  });
  copies
    .clear()
    .catch((thrown: unknown) => log.warn("cannot remove an interrupted copy", { error: messageOf(thrown) }));
  return copies;
}
