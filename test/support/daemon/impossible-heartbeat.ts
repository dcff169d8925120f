/** Sends a heartbeat that commits entries which no log has. A voter that believes it moves its state to `quarantine/`. */
import { delay } from "#lib/clock.ts";
import { hostOf } from "#lib/endpoint.ts";
import type { Board } from "#platform/board/board.ts";
import { voterClientId } from "#platform/mqtt/access.ts";
import { MqttConnection } from "#platform/mqtt/mqtt-connection.ts";
import { voterTopic } from "#platform/mqtt/topics.ts";
import { encodeMessage } from "#replication/encoding/message-codec.ts";
import type { VoterId } from "#replication/ports.ts";

/** A term and an index that no fleet reaches. */
const beyondEveryLog = 2 ** 48;
/** The connection stays open this long, so that the broker reads the message before its end. */
const lingerMs = 500;

interface Route {
  readonly from: VoterId;
  readonly to: VoterId;
  /** The address of the receiver's control broker. */
  readonly broker: string;
}

/** Sends the heartbeat once, without a confirmation. */
export async function sendImpossibleHeartbeat(
  board: Pick<Board, "identity" | "credentials" | "environment">,
  { from, to, broker }: Route,
): Promise<void> {
  const heartbeat = {
    type: "heartbeat",
    from,
    to,
    term: beyondEveryLog,
    commitIndex: beyondEveryLog,
    round: 0,
  } as const;
  const payload = encodeMessage(heartbeat, "");

  const { fleet, ports } = board.identity;
  const { clock } = board.environment;
  const isUp = Promise.withResolvers<boolean>();
  const connection = new MqttConnection({
    target: { endpoint: { host: hostOf(broker), port: ports.mqtt }, accepts: ({ voterId }) => voterId === to },
    clientId: voterClientId(from),
    credentials: board.credentials.current,
    clock,
    onUp: () => isUp.resolve(true),
    onDown: () => isUp.resolve(false),
    onMessage: () => {},
  });
  if (!(await isUp.promise)) return;
  connection.publish(voterTopic(fleet, "raft", to, from), payload);
  await delay(clock, lingerMs);
  connection.close();
}
