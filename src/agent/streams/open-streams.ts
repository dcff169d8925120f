/** Lets voters open streams on this board: logs, commands, forwarded ports, measurements, and those of `servers`. */
import type { Clock } from "#lib/clock.ts";
import type { HomeStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { BoardMeter } from "../ports/machine.ts";
import type { SliceView } from "../slice/slice-view.ts";
import type { UsageMeter } from "../usage/usage-meter.ts";
import { serveStreams } from "./serve-streams.ts";
import { StreamAcceptor } from "./stream-acceptor.ts";
import type { StreamContext } from "./stream-context.ts";

export interface StreamPorts extends Pick<StreamContext, "servers" | "keptLogs" | "dialler"> {
  readonly carrier: HomeStreamCarrier;
  readonly meter: BoardMeter;
}

interface StreamOptions extends StreamPorts, Pick<StreamContext, "node" | "runtime" | "paused" | "log"> {
  readonly address: string | undefined;
  readonly clock: Clock;
}

/** Starts accepting streams from voters. Returns a function that ends all streams. */
export function openStreams(options: StreamOptions, pods: { readonly slice: SliceView }): () => void {
  let meter: UsageMeter | undefined;
  const handle = serveStreams({
    ...options,
    hostAddress: options.address,
    async usage() {
      const { UsageMeter } = await import("../usage/usage-meter.ts");
      meter ??= new UsageMeter(options);
      return meter;
    },
    slice: () => pods.slice,
  });
  const acceptor = new StreamAcceptor({ ...options, handle });
  return () => acceptor.close();
}
