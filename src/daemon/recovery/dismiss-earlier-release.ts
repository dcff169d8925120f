/**
 * Ends a former voter of a release before 0.8.0, which knows nothing of recoveries. Every release checks each heartbeat
 * for committed entries that its log lacks (`hasLostAcknowledged`). The voter then moves its log and state to
 * `quarantine/`, restarts, and asks for a new id. The recovered fleet refuses that, and so it goes on as a board.
 */
import { delay } from "#lib/clock.ts";
import { hostOf } from "#lib/endpoint.ts";
import type { Board } from "#platform/board/board.ts";
import { voterClientId } from "#platform/mqtt/access.ts";
import { MqttConnection } from "#platform/mqtt/mqtt-connection.ts";
import { voterTopic } from "#platform/mqtt/topics.ts";
import { encodeMessage } from "#replication/encoding/message-codec.ts";
import type { VoterId, VoterTransport } from "#replication/ports.ts";

/** A term and an index that no fleet reaches. */
const beyondEveryLog = 2 ** 48;
/** The connection stays open this long, so that the broker reads the message before its end. */
const lingerMs = 500;

export interface Dismissal {
  readonly from: VoterId;
  readonly to: VoterId;
  /** The address of the former voter's control broker. */
  readonly broker: string;
}

/** Sends the heartbeat once, without a confirmation. `shared` is the fleet's shared broker, if it has one. */
export async function dismissEarlierRelease(
  board: Pick<Board, "identity" | "credentials" | "environment">,
  { from, to, broker }: Dismissal,
  shared?: Pick<VoterTransport, "send">,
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
  if (shared !== undefined) return shared.send(to, "raft", payload);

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
