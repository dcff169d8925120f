import { recordOf } from "#apiserver/joining/board-record.ts";
import type { Board } from "#platform/board/board.ts";
import type { HomeLink } from "#platform/board/board-part.ts";
import { randomHex } from "#platform/host/secure-random.ts";
import { MqttAgentLink } from "#platform/mqtt/mqtt-agent-link.ts";
import { SharedAgentLink } from "#platform/mqtt/shared/shared-agent-link.ts";
import { createRekeyDetector } from "../rekey/rekey-detector.ts";
import { sharedBrokerOf } from "./shared-broker.ts";

/** The MQTT keep-alive on a metered link. A lost board is noticed after one and a half intervals. */
const meteredKeepAliveSeconds = 60;

/** Creates the board's link to its home voter. The link connects only after `setVoters` is called. */
export function openAgentLink(board: Board): HomeLink {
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
  if (shared === undefined)
    return new MqttAgentLink({
      ...options,
      credentials: () => credentials.current,
      onUnknownCa: createRekeyDetector(board),
    });
  const keySha256 = recordOf(credentials.current.certificatePem).publicKeySha256;
  return new SharedAgentLink({ ...options, start: randomHex(16), keySha256, ...shared });
}
