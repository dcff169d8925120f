/**
 * Answers requests to a node's proxy path. Boards open no port, so there is no agent to forward to: the answer comes
 * from the fleet's own data, or names a command that has it.
 */

import type { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { metricsContentType } from "#lib/metrics.ts";
import { boardHardwareSchema } from "#protocol/board-hardware.ts";
import type { BoardStreams, StreamRequest } from "#protocol/board-stream.ts";
import { uplinkRecordSchema } from "#protocol/telemetry/node-telemetry.ts";
import { apiReply, type HttpReply, textReply } from "../../http/send-reply.ts";
import { statusError } from "../board-refusal.ts";
import type { FleetObjects } from "../fleet-objects.ts";
import { queryBoard } from "../read-answer.ts";
import { parseProxyName } from "./proxy-name.ts";

/** A request that a board answers with one JSON text. */
export interface BoardQuery {
  readonly request: StreamRequest;
  readonly answer: z.ZodType;
  readonly answerMsMax: number;
}

interface NodeSources {
  readonly objects: FleetObjects;
  readonly boards: BoardStreams;
  /** The plugins' queries, by their path. */
  readonly queries: ReadonlyMap<string, BoardQuery>;
}

const agentPort = "10250";
const kubeletPaths = ["/healthz", "/metrics", "/metrics/cadvisor", "/metrics/resource", "/pods", "/stats/summary"];

const ownQueries: ReadonlyMap<string, BoardQuery> = new Map([
  // A long timeout, because the board starts about a dozen processes to examine its hardware.
  ["/hardware", { request: { type: "hardware" }, answer: boardHardwareSchema, answerMsMax: 30_000 }],
  ["/uplink", { request: { type: "uplink" }, answer: uplinkRecordSchema, answerMsMax: 5_000 }],
]);

/** Serves a Node's proxy path. Throws `ApiError`: 404 if there is no such Node, 501 for an unsupported path. */
export async function serveNodeProxy(
  { objects, boards, queries }: NodeSources,
  text: string,
  method: string | undefined,
  path: string,
  signal: AbortSignal,
): Promise<HttpReply> {
  const { name, port } = parseProxyName(text);
  const node = await objects.get(nodeResource, { namespace: "", name }, signal);
  if (method !== "GET" || (port !== "" && port !== agentPort)) throw notServedError(name, path, queries);
  switch (path) {
    case "/healthz":
      if (isConditionTrue(node.status.conditions, "Ready")) return textReply(200, "ok");
      throw ApiError.serviceUnavailable(`node "${name}" is not ready: see bramble describe board ${name}`);
    case "/pods":
      return apiReply(200, await objects.list(podResource, "", { fieldSelector: `spec.nodeName=${name}` }, signal));
    case "/metrics":
      return {
        status: 200,
        contentType: metricsContentType,
        body: await queryBoard(boards, name, { type: "metrics" }, { signal }),
      };
    case "/metrics/cadvisor":
    case "/metrics/resource":
    case "/stats/summary":
      return (await import("../../usage/serve-kubelet-usage.ts")).serveKubeletUsage(boards, node, path, signal);
  }
  const query = ownQueries.get(path) ?? queries.get(path);
  if (query === undefined) throw notServedError(name, path, queries);
  const answer = await queryBoard(boards, name, query.request, { signal, answerMsMax: query.answerMsMax });
  return apiReply(200, query.answer.parse(JSON.parse(answer.toString())));
}

function notServedError(node: string, path: string, queries: NodeSources["queries"]): ApiError {
  const paths = [...kubeletPaths, ...ownQueries.keys(), ...queries.keys()].sort();
  const served = `${paths.slice(0, -1).join(", ")} and ${paths.at(-1)}`;
  return statusError(
    501,
    "NotImplemented",
    `boards serve no HTTP: of node "${node}" there are ${served}, not ${path}. Use bramble logs, exec and top, or proxy to a pod of it`,
  );
}
