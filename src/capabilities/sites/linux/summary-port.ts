/** Listens for `bramble status` of the site's boards. Until one asks, this costs only the listening socket. */
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import type { BoardContext } from "#agent/board-context.ts";
import { hasErrorCode } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { gatewayOf } from "#network/render/links.ts";
import { type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { summaryPort } from "../contract/summary-port.ts";
import type { SummarySources } from "./send-summary.ts";

const connectionsMax = 16;

const failure: Fault = {
  reason: "SiteStatusNotServed",
  message: "bramble status cannot show this board's pods while its site is cut off",
  remedy: `if port ${summaryPort} is in use, find the program with: ss -ltnp`,
  condition: "Degraded",
};

export function startSummaryPort(context: BoardContext, sources: SummarySources): RunningPart {
  const { node, desired, onError } = context;
  let listening: { readonly address: string; readonly server: Server } | undefined;

  function accept(socket: Socket): void {
    socket.on("error", () => socket.destroy());
    import("./send-summary.ts")
      .then(({ sendSummary }) => sendSummary(socket, context, sources))
      .catch((thrown: unknown) => {
        socket.destroy();
        onError(thrown);
      });
  }

  async function reconcile(): Promise<undefined> {
    const { view } = desired.slice.value;
    const range = view.hasPeers ? view.node(node)?.spec.podCIDR : undefined;
    const address = range === undefined ? undefined : gatewayOf(range).address;
    if (address === listening?.address) return;
    listening?.server.close();
    listening = undefined;
    if (address === undefined) return;
    const server = createServer({ pauseOnConnect: true }, accept);
    server.maxConnections = connectionsMax;
    await once(server.listen(summaryPort, address), "listening");
    // A connection that cannot be accepted fails only the command that has asked.
    server.on("error", () => {});
    listening = { address, server };
  }

  // The network's part reports a bridge that lacks its address.
  const isReportedElsewhere = (error: unknown) => hasErrorCode(error, "EADDRNOTAVAIL");
  const loop = startLoop({ name: "site-status", failure, reconcile, isReportedElsewhere }, context);
  desired.slice.subscribe(() => loop.wake());
  return {
    async stop() {
      await loop.stop();
      listening?.server.close();
    },
  };
}
