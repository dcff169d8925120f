/** Serves `…/mqttbridges/<name>/messages`: relays the live messages of one board, one JSON value a line. */
import { ApiError } from "#api/api-error.ts";
import { toApiError } from "#apiserver/streams/board-refusal.ts";
import type { StreamedSubresource } from "#apiserver/streams/plugin-stream.ts";
import { encodeJsonLine } from "#protocol/json-lines.ts";
import { mqttBridgeResource } from "../contract/mqtt-bridge.ts";
import type { WatchLine } from "../contract/watched-message.ts";

const filterLengthMax = 1_024;

export const openMessageRelay: StreamedSubresource["open"] = async ({ objects, boards }, target, query, signal) => {
  const { metadata, status } = await objects.get(mqttBridgeResource, target, signal);
  const served = status.servedBoards ?? [];
  const board = query.get("board") ?? (served.length === 1 ? served[0] : undefined);
  if (served.length === 0)
    throw ApiError.badRequest(`the bridge runs on no board yet: start a pod in the namespace ${target.namespace}`);
  if (board === undefined || !served.includes(board))
    throw ApiError.badRequest(`choose one of the bridge's boards with --board: ${served.join(", ")}`);
  const topic = query.get("topic") ?? "#";
  if (topic.length > filterLengthMax)
    throw ApiError.badRequest(`the topic filter must have at most ${filterLengthMax} characters`);
  const stream = await boards
    .open(board, { type: "bridgeMessages", uid: metadata.uid ?? "", topic }, signal)
    .catch((thrown: unknown) => {
      throw toApiError(thrown);
    });
  return async (client) => {
    try {
      for await (const bytes of stream.read(1)) await client.write(bytes);
      const end = await stream.ended;
      if (end.type === "failed")
        await client.write(encodeJsonLine({ type: "error", message: end.message } satisfies WatchLine));
      client.end();
    } finally {
      stream.close();
    }
  };
};
