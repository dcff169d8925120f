/** Answers one connection of `bramble status`: a board of the same site gets this board's summary as JSON. */
import type { Socket } from "node:net";
import type { BoardContext } from "#agent/board-context.ts";
import { mapBoardsToSites } from "#api/board-sites.ts";
import { nodeSchema } from "#api/kinds/node.ts";
import type { BoardService } from "#api/services/board-service.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { BoardCredentials } from "#platform/board/board-credentials.ts";
import { createBoardServer } from "#platform/board/mesh-tls.ts";
import type { BoardJobSummary } from "#protocol/board-job-summary.ts";
import type { SitesExtension } from "../board/agent-extension.ts";
import { summarizePod } from "../board/summarize-pod.ts";
import type { BoardSummary } from "../contract/board-summary.ts";

const unreadMsMax = 10_000;

export interface SummarySources extends Pick<SitesExtension, "listPods"> {
  listJobs(): readonly BoardJobSummary[];
  listServices(): Iterable<BoardService>;
  readonly credentials: Pick<BoardCredentials, "current">;
}

export function sendSummary(connection: Socket, context: BoardContext, sources: SummarySources): void {
  const server = createBoardServer(sources.credentials.current, (asker, socket) => {
    const summary = summarizeBoard(context, sources);
    const isOfSite = asker === context.node || summary.neighbours.some(({ name }) => name === asker);
    socket.setTimeout(unreadMsMax, () => socket.destroy());
    // Reads on, to notice when the other board closes the connection.
    socket.resume().end(isOfSite ? JSON.stringify(summary) : "");
  });
  server.emit("connection", connection);
}

function summarizeBoard({ node, desired, health, address }: BoardContext, sources: SummarySources): BoardSummary {
  const site = mapBoardsToSites(desired.slice.value.view.list(nodeSchema, "Node")).get(node);
  const services = Array.from(sources.listServices());
  return {
    neighbours: (site?.boards ?? []).flatMap(({ metadata: { name }, spec: { podCIDR } }) =>
      name === node || podCIDR === undefined ? [] : { name, address: gatewayOf(podCIDR).address },
    ),
    faults: health.rows.map(({ reason }) => reason),
    pods: sources
      .listPods()
      .filter(({ pod }) => pod.status.phase !== "Succeeded")
      .map(({ pod, ...takeover }) => ({ ...summarizePod(pod, services, address), ...takeover })),
    jobs: [...sources.listJobs()],
  };
}
