/** Orders a drain from the leader and reads its progress, for the command line and the dashboard. */
import { z } from "zod";
import type { ApiRequest } from "./exchange.ts";
import { type DrainOrder, type DrainStatus, drainOrderSchema, drainStatusSchema } from "./kinds/node-drain.ts";

/** Sends a request, and returns the response body. Throws if the request is refused. */
type Send = (request: ApiRequest) => Promise<unknown>;

export interface BoardDrain {
  /** The leader removes the order when the drain has ended. */
  readonly order: DrainOrder | undefined;
  readonly status: DrainStatus | undefined;
  /** An id that no earlier order of this board had. */
  readonly nextId: string;
}

/** The whole schema of a Node is too large for the dashboard. */
const drainedNodeSchema = z.object({
  metadata: z.object({ resourceVersion: z.string() }),
  spec: z.object({ drain: drainOrderSchema.optional() }).default({}),
  status: z.object({ drain: drainStatusSchema.optional() }).default({}),
});

export async function readDrain(send: Send, board: string): Promise<BoardDrain> {
  const { metadata, spec, status } = drainedNodeSchema.parse(await send({ method: "GET", path: nodePath(board) }));
  return { order: spec.drain, status: status.drain, nextId: metadata.resourceVersion };
}

/** Cordons the board, and replaces its order. */
export async function orderDrain(send: Send, board: string, order: DrainOrder): Promise<void> {
  const drain = { gracePeriodSeconds: null, timeoutSeconds: null, ...order };
  await send({
    method: "PATCH",
    path: nodePath(board),
    contentType: "application/merge-patch+json",
    body: { spec: { unschedulable: true, drain } },
  });
}

function nodePath(board: string): string {
  return `/api/v1/nodes/${encodeURIComponent(board)}`;
}
