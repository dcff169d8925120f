import type { Board } from "../../platform/board/board.ts";
import { randomHex } from "../../platform/host/secure-random.ts";
import { MqttAgentLink } from "../../platform/mqtt/mqtt-agent-link.ts";
import { SharedAgentLink } from "../../platform/mqtt/shared/shared-agent-link.ts";
import type { AgentLink } from "../../protocol/board-link.ts";
import type { HomeStreamCarrier } from "../../protocol/board-streams/stream-carriers.ts";
import type { HomeTelemetryCarrier } from "../../protocol/telemetry/carriers.ts";
import { sharedBrokerOf } from "./shared-broker.ts";

/** A lost board is noticed after one and a half intervals. */
const meteredKeepAliveSeconds = 60;

/** The board's link to its home voter. It connects after `setVoters`. */
export function openAgentLink(board: Board): AgentLink & HomeStreamCarrier & HomeTelemetryCarrier & { close(): void } {
  const { identity, credentials, environment, telemetry } = board;
  const { fleet, node, address, ports, voterId } = identity;
  const { clock, random, log } = environment;
  const options = {
    fleet,
    node,
    ...(voterId !== undefined && { ownVoter: `${address}:${ports.mqtt}` }),
    ...(telemetry.metered && { keepAliveSeconds: meteredKeepAliveSeconds }),
    clock,
    random,
    logger: log.with({ room: "link" }),
  };
  const shared = sharedBrokerOf(board);
  if (shared === undefined) return new MqttAgentLink({ ...options, credentials: () => credentials.current });
  return new SharedAgentLink({ ...options, start: randomHex(16), ...shared });
}
