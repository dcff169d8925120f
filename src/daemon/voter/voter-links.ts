/** Connects a voter with the other voters and with its boards, through its own broker or through a shared one. */

import type { HttpListener } from "#apiserver/http/http-listener.ts";
import type { RemovedBoards } from "#apiserver/joining/removed-boards.ts";
import type { Board } from "#platform/board/board.ts";
import { countRetransmissions } from "#platform/host/network/resent-packets.ts";
import { randomHex } from "#platform/host/secure-random.ts";
import { ControlBroker } from "#platform/mqtt/control-broker.ts";
import { MqttBoardLinks } from "#platform/mqtt/mqtt-board-links.ts";
import { MqttVoterTransport } from "#platform/mqtt/mqtt-voter-transport.ts";
import { SharedVoterLink } from "#platform/mqtt/shared/shared-voter-link.ts";
import { watchSilentBoards } from "#platform/mqtt/watch-silent-boards.ts";
import type { BoardLinks } from "#protocol/board-link.ts";
import type { BoardStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { BoardTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import type { VoterId, VoterTransport } from "#replication/ports.ts";
import { answerOnLan } from "../board/lan-discovery.ts";
import { sharedBrokerOf } from "../board/shared-broker.ts";
import { createRekeyDetector } from "../rekey/rekey-detector.ts";

export interface VoterLinks {
  readonly transport: VoterTransport;
  readonly boards: BoardLinks & BoardStreamCarrier & BoardTelemetryCarrier;
  /** The connection to the fleet's shared broker, if it uses one. */
  readonly shared?: SharedVoterLink;
  /** How many times in a row the kernel has resent a packet to each voter without an answer; undefined if unknown. */
  readonly repeatsTo?: (voters: readonly string[]) => Promise<ReadonlyMap<string, number>>;
  /** The broker's address, such as `10.99.0.1:8883`. */
  readonly broker: string;
  /** Starts accepting boards; until this call they are refused. */
  serveBoards(): void;
  /** Sets further broker addresses to try. Absent if the fleet uses a shared broker. */
  readonly setFound?: (brokers: readonly string[]) => void;
  close(): Promise<void>;
}

/** Connects the voter to other voters and to boards. Throws `UsageError` if its broker's port is in use. */
export async function openVoterLinks(
  board: Board,
  id: VoterId,
  removed: RemovedBoards,
  api: Pick<HttpListener, "serveLinks">,
): Promise<VoterLinks> {
  const { identity, credentials, confinement, environment } = board;
  const { fleet, address, ports } = identity;
  const { clock, random, log } = environment;
  const logger = log.with({ room: "transport" });
  const shared = sharedBrokerOf(board);
  if (shared !== undefined) {
    const own = { self: id, address: `${address}:${ports.mqtt}`, start: randomHex(16) };
    const link = new SharedVoterLink({
      fleet,
      ...own,
      clock,
      random,
      logger,
      ...shared,
      removedKeys: () => removed.list(),
    });
    removed.listeners.add(() => link.reannounce());
    const forget = credentials.onChange(() => link.reannounce());
    return {
      transport: link,
      shared: link,
      boards: link.boards,
      broker: `${shared.broker.host}:${shared.broker.port}`,
      serveBoards: () => link.serveBoards(),
      async close() {
        forget();
        link.close();
      },
    };
  }
  const broker = await ControlBroker.start({
    fleet,
    voter: id,
    // A voter-only machine may run in a container, which cannot bind the machine's address. A further name may lead
    // to another interface, such as that of a VPN.
    address: identity.voterOnly || board.telemetry.serverNames.length > 0 ? "0.0.0.0" : address,
    port: ports.mqtt,
    ...confinement?.listensAt,
    credentials: credentials.current,
    clock,
    admits: (socket, onRemoved) => removed.admitConnection(socket, onRemoved),
    logger: log.with({ room: "broker" }),
  });
  api.serveLinks((socket) => broker.adopt(socket));
  const transport = new MqttVoterTransport({
    fleet,
    self: id,
    broker,
    clock,
    random,
    logger,
    credentials: () => credentials.current,
    onUnknownCa: createRekeyDetector(board),
  });
  const forget = credentials.onChange((renewed) => broker.reload(renewed));
  const endWatch = watchSilentBoards(broker, clock);
  const stopping = new AbortController();
  let answering: Promise<void> | undefined;
  return {
    transport,
    boards: new MqttBoardLinks(broker),
    repeatsTo: (voters) => countRetransmissions(voters, (voter) => transport.socketTo(voter)),
    broker: `${address}:${broker.port}`,
    serveBoards() {
      broker.serveBoards();
      // A voter-only machine keeps its address, so boards need not search for it.
      if (!identity.voterOnly && !confinement) answering = answerOnLan(board, stopping.signal);
    },
    setFound: (brokers) => transport.setDiscoveredAddresses(brokers),
    async close() {
      stopping.abort(new Error("the voter is stopping"));
      await answering;
      forget();
      endWatch();
      transport.close();
      await broker.close();
    },
  };
}
