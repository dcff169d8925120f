/**
 * Answers requests to a node's proxy path. Boards open no port, so there is no agent to forward to: the answer comes
 * from the fleet's own data, or names a command that has it.
 */

import { ApiError } from "../../../api/api-error.ts";
import { nodeResource } from "../../../api/kinds/node.ts";
import { podResource } from "../../../api/kinds/pod.ts";
import { isConditionTrue } from "../../../api/meta/condition.ts";
import { boardDevicesSchema } from "../../../capabilities/devices/contract/board-devices.ts";
import { metricsContentType } from "../../../lib/render-metrics.ts";
import { boardHardwareSchema } from "../../../protocol/board-hardware.ts";
import type { BoardStreams } from "../../../protocol/board-stream.ts";
import { uplinkUseSchema } from "../../../protocol/telemetry/node-telemetry.ts";
import { apiReply, type HttpReply, textReply } from "../../http/send-reply.ts";
import { refusal } from "../board-refusal.ts";
import type { FleetObjects } from "../fleet-objects.ts";
import { readAnswer } from "../read-answer.ts";
import { parseProxyName } from "./proxy-name.ts";

const agentPort = "10250";
/** A small board starts a process for it, and that starts a dozen more. */
const hardwareMsMax = 30_000;
const devicesMsMax = 15_000;

/** Throws `ApiError`: 404 without the node, 501 for paths that are not served. */
export async function replyOfNode(
  { objects, boards }: { readonly objects: FleetObjects; readonly boards: BoardStreams },
  text: string,
  method: string | undefined,
  path: string,
  signal: AbortSignal,
): Promise<HttpReply> {
  const { name, port } = parseProxyName(text);
  const node = await objects.get(nodeResource, { namespace: "", name }, signal);
  if (method !== "GET" || (port !== "" && port !== agentPort)) throw notServed(name, path);
  switch (path) {
    case "/healthz":
      if (isConditionTrue(node.status.conditions, "Ready")) return textReply(200, "ok");
      throw ApiError.serviceUnavailable(`node "${name}" is not ready: see kubectl describe node ${name}`);
    case "/pods":
      return apiReply(200, await objects.list(podResource, "", { fieldSelector: `spec.nodeName=${name}` }, signal));
    case "/metrics":
      return {
        status: 200,
        contentType: metricsContentType,
        body: await readAnswer(boards, name, { type: "metrics" }, { signal }),
      };
    case "/hardware": {
      const answer = await readAnswer(boards, name, { type: "hardware" }, { signal, answerMsMax: hardwareMsMax });
      return apiReply(200, boardHardwareSchema.parse(JSON.parse(answer.toString())));
    }
    case "/devices": {
      const answer = await readAnswer(boards, name, { type: "devices" }, { signal, answerMsMax: devicesMsMax });
      return apiReply(200, boardDevicesSchema.parse(JSON.parse(answer.toString())));
    }
    case "/uplink": {
      const answer = await readAnswer(boards, name, { type: "uplink" }, { signal });
      return apiReply(200, uplinkUseSchema.parse(JSON.parse(answer.toString())));
    }
    default:
      throw notServed(name, path);
  }
}

function notServed(node: string, path: string): ApiError {
  return refusal(
    501,
    "NotImplemented",
    `boards serve no HTTP: of node "${node}" there are /devices, /hardware, /healthz, /metrics, /pods and /uplink, not ${path}. Use kubectl logs, exec and top, or proxy to a pod of it`,
  );
}
