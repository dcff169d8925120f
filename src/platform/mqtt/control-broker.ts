/**
 * A voter's own MQTT broker, to which the other voters and this voter's boards connect.
 *
 * It routes nothing between connections. Messages that arrive are for this process, and each message that leaves goes to
 * one board. So a connection that stops reading delays no others.
 */
import "./packet-numbers.ts";
import type { TLSSocket } from "node:tls";
import { Aedes, type AedesOptions, type Client } from "aedes";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { VoterChannel, VoterId } from "#replication/ports.ts";
import { identityOf, type PeerIdentity } from "../pki/peer-identity.ts";
import { admitConnection, authorizePublish, type LastWill, maySubscribe, type Peer } from "./access.ts";
import { BrokerListener } from "./broker-listener.ts";
import { ConnectedBoards } from "./connected-boards.ts";
import {
  boardPacketBytesMax,
  connectBytesMax,
  connectionsMax,
  drainTimeoutMs,
  helloTimeoutMs,
  keepAliveSeconds,
  keepAliveSecondsMax,
  stallMsMax,
  voterPacketBytesMax,
} from "./link-limits.ts";
import { limitPacketSize, Refusal } from "./metered-reads.ts";
import { PacketMeter } from "./packet-meter.ts";
import { takeMessages } from "./publish-packet.ts";
import type { TlsCredentials } from "./tls-credentials.ts";
import { parseTopic, voterTopic } from "./topics.ts";

/** Packets are passed to the Aedes broker this often, as it disconnects silent clients (MQTT 3.1.1 §3.1.2.10). */
const readByAedesEveryMs = 1_000;

const minVersion = "TLSv1.3";

export interface ControlBrokerOptions {
  readonly fleet: string;
  /** The voter that runs this broker. */
  readonly voter: VoterId;
  /** The only address to listen on. */
  readonly address: string;
  /** 0 for any free port; `port` then returns the chosen one. */
  readonly port: number;
  readonly credentials: TlsCredentials;
  /** The fleet's time, which decides whether certificates have expired. */
  readonly clock: Pick<Clock, "now">;
  /** Whether the peer's certificate may be used; calls `onRemoved` if its board is removed from the fleet later. */
  readonly admits?: (socket: TLSSocket, onRemoved: () => void) => boolean;
  readonly logger: Logger;
}

export type VoterMessageHandler = (from: VoterId, channel: VoterChannel, payload: Uint8Array) => void;
export type BoardMessageHandler = (node: string, kind: string, payload: Uint8Array) => void;

/** The state of one connection, from its TLS handshake on. */
interface Session {
  readonly identity: PeerIdentity;
  readonly meter: PacketMeter;
  readonly socket: TLSSocket;
  peer?: Peer;
  /** The keep-alive interval in the connection's CONNECT packet. */
  keepAliveSeconds?: number;
  /** The last will in the CONNECT packet. */
  will?: unknown;
  /** Takes Raft's messages out of a chunk that begins with a packet, and returns the rest for Aedes. */
  takeMessages: (chunk: Buffer) => Buffer | undefined;
}

export class ControlBroker {
  readonly boards: ConnectedBoards;
  readonly #options: ControlBrokerOptions;
  readonly #logger: Logger;
  readonly #sessions = new WeakMap<Client, Session>();
  readonly #aedes: Aedes;
  readonly #listener: BrokerListener;
  readonly #voterMessageHandlers: VoterMessageHandler[] = [];
  readonly #boardMessageHandlers: BoardMessageHandler[] = [];
  readonly #willHandlers: ((node: string) => void)[] = [];
  readonly #pingHandlers: ((node: string, socket: TLSSocket) => void)[] = [];
  #servesBoards = false;
  readonly #voterConnectedHandlers: ((id: VoterId) => void)[] = [];

  /** Starts the broker. Throws `UsageError` if the port is in use, and `AbsentAddressError` if the address is missing. */
  static async start(options: ControlBrokerOptions): Promise<ControlBroker> {
    const broker = new ControlBroker(options);
    await broker.#aedes.listen();
    try {
      await broker.#listener.listen();
    } catch (error) {
      broker.#aedes.close();
      throw error;
    }
    return broker;
  }

  private constructor(options: ControlBrokerOptions) {
    this.#options = options;
    this.#logger = options.logger;
    this.boards = new ConnectedBoards(options.fleet, options.logger);
    this.#aedes = new Aedes(this.#brokerOptions());
    // Uses "client", because "clientReady" comes only after the close event of a replaced connection.
    this.#aedes.on("client", (client) => this.#onRegistered(client));
    this.#aedes.on("ping", (_, client) => this.#onPing(client));
    this.#aedes.on("clientError", (client, error) => this.#onRefused(client, error));
    this.#aedes.on("connectionError", (client, error) => this.#onRefused(client, error));
    this.#listener = new BrokerListener({
      ...options,
      setting: "ports.mqtt",
      minVersion,
      requiresCertificate: true,
      handshakeMsMax: helloTimeoutMs,
      connectionsMax,
      onConnection: (socket) => this.#onConnection(socket),
    });
  }

  /** The port that is listened on. */
  get port(): number {
    return this.#listener.port;
  }

  /** Registers a handler for messages of voters. `from` is taken from the sender's certificate. */
  onVoterMessage(handler: VoterMessageHandler): void {
    this.#voterMessageHandlers.push(handler);
  }

  /** `handler` is called when another voter connects, which shows that it can be reached again. */
  onVoterConnected(handler: (id: VoterId) => void): void {
    this.#voterConnectedHandlers.push(handler);
  }

  /** Registers a handler for messages of boards; `node` is from the certificate. Replaced connections are ignored. */
  onBoardMessage(handler: BoardMessageHandler): void {
    this.#boardMessageHandlers.push(handler);
  }

  /** `handler` is called when a board's connection breaks. `node` is the board in its certificate. */
  onBoardWill(handler: (node: string) => void): void {
    this.#willHandlers.push(handler);
  }

  /**
   * `handler` is called when a board connects, and for the pings that it then sends every `keepAliveSeconds`; but not
   * for boards with another interval.
   */
  onBoardPing(handler: (node: string, socket: TLSSocket) => void): void {
    this.#pingHandlers.push(handler);
  }

  /** Takes a connection whose handshake the API port has made. That port requires less, so the rest is checked here. */
  adopt(socket: TLSSocket): void {
    if (!socket.authorized || socket.getProtocol() !== minVersion || this.#listener.connectionCount >= connectionsMax) {
      socket.destroy();
      return;
    }
    this.#listener.track(socket);
    this.#onConnection(socket);
  }

  /** Starts accepting boards. Call it once the voter has started, or their first messages would be lost. */
  serveBoards(): void {
    this.#servesBoards = true;
  }

  /** Uses renewed credentials for new connections. */
  reload(credentials: TlsCredentials): void {
    this.#listener.reload(credentials);
  }

  /** Closes every connection. The boards connect to another voter. */
  close(): Promise<void> {
    return this.#listener.close(() => new Promise<void>((resolve) => this.#aedes.close(() => resolve())));
  }

  #brokerOptions(): AedesOptions {
    const scope = { fleet: this.#options.fleet, voter: this.#options.voter };
    return {
      id: this.#options.voter,
      connectTimeout: helloTimeoutMs,
      drainTimeout: drainTimeoutMs,
      keepaliveLimit: keepAliveSecondsMax,
      // Aedes' heartbeat is only for clusters of brokers with a shared store, so make it rare.
      heartbeatInterval: 24 * 60 * 60 * 1_000,
      preConnect: (client, packet, done) => {
        // MQTT 5 would let a client delay its will, and pass the limit of the keep-alive interval.
        if (packet.protocolVersion === 5) {
          done(new Refusal("boards and voters speak MQTT 3.1.1"), false);
          return;
        }
        const session = this.#sessions.get(client);
        const { clientId, will } = packet;
        const attempt = { clientId, clean: packet.clean === true, ...(will !== undefined && { will: readWill(will) }) };
        const peer =
          session === undefined
            ? { refusal: "unknown connection" }
            : admitConnection(scope.fleet, session.identity, attempt);
        if (session === undefined || "refusal" in peer) {
          done(toRefusalError(peer), false);
          return;
        }
        if (peer.role === "board" && !this.#servesBoards) {
          done(new Error("this voter is still starting"), false);
          return;
        }
        session.peer = peer;
        session.will = will;
        if (packet.keepalive !== undefined) session.keepAliveSeconds = packet.keepalive;
        // Aedes waits for one and a half intervals. Lost machines are found earlier, by `watchSilentBoards`.
        if (packet.keepalive === keepAliveSeconds) packet.keepalive += stallMsMax / 1_500;
        done(null, true);
      },
      authorizePublish: (client, packet, done) => {
        const session = client === null ? undefined : this.#sessions.get(client);
        const peer = session?.peer;
        if (peer?.role === "board" && session?.will !== undefined && packet === session.will) {
          for (const handler of this.#willHandlers) handler(peer.node);
          // The telemetry code publishes the board's state; the will itself is neither kept nor forwarded.
          done(new Error("a last will was handled"));
          return;
        }
        const outcome = peer === undefined ? { refusal: "unknown connection" } : authorizePublish(scope, peer, packet);
        // A refusal ends the connection, because a client that publishes without permission is broken or hostile.
        done("refusal" in outcome ? toRefusalError(outcome) : null);
      },
      authorizeSubscribe: (client, subscription, done) => {
        const peer = this.#sessions.get(client)?.peer;
        const granted = peer !== undefined && maySubscribe(scope, peer, subscription.topic);
        if (!granted)
          this.#logger.warn("refused an MQTT subscription", { client: client.id, filter: subscription.topic });
        done(null, granted ? subscription : null);
      },
      published: (packet, client: Client | null, done) => {
        if (client !== null) this.#dispatchMessage(client, packet.topic, packet.payload);
        done(null);
      },
    };
  }

  #onConnection(socket: TLSSocket): void {
    const certificate = socket.getPeerCertificate();
    const identity = identityOf(certificate);
    const hasEnded = fleetDate(Date.parse(certificate.valid_to)) < this.#options.clock.now();
    if (identity === undefined || hasEnded) {
      const reason = hasEnded ? "the certificate has expired" : "the certificate does not belong to a board";
      this.#logger.debug("connection refused", { reason, node: identity?.node });
      socket.destroy();
      return;
    }
    if (this.#options.admits?.(socket, () => socket.destroy()) === false) {
      this.#logger.debug("connection refused", { reason: "the board was removed", node: identity.node });
      socket.destroy();
      return;
    }
    socket.setNoDelay(true);
    const meter = new PacketMeter(connectBytesMax);
    const session: Session = { identity, meter, socket, takeMessages: (chunk) => chunk };
    limitPacketSize(socket, meter, (chunk) => session.takeMessages(chunk));
    this.#sessions.set(this.#aedes.handle(socket), session);
  }

  #onRegistered(client: Client): void {
    const session = this.#sessions.get(client);
    if (session?.peer === undefined) return;
    if (session.peer.role === "board") {
      session.meter.bodyBytesMax = boardPacketBytesMax;
      this.boards.add(session.peer.node, client);
      this.#onPing(client);
    } else {
      session.meter.bodyBytesMax = voterPacketBytesMax;
      session.takeMessages = this.#createRaftFilter(session.peer.id);
      for (const handler of this.#voterConnectedHandlers) handler(session.peer.id);
    }
  }

  /**
   * Returns a filter that extracts Raft messages before Aedes, because each commit waits for two of them. They may
   * overtake other messages, or be lost. Their topic names both voters, so it needs no further check.
   */
  #createRaftFilter(from: VoterId): (chunk: Buffer) => Buffer | undefined {
    const { fleet, voter } = this.#options;
    const topic = Buffer.from(voterTopic(fleet, "raft", voter, from));
    const take = (payload: Buffer) => {
      for (const handler of this.#voterMessageHandlers) handler(from, "raft", payload);
    };
    let readByAedesAtMs = performance.now();
    return (chunk) => {
      const nowMs = performance.now();
      if (nowMs - readByAedesAtMs < readByAedesEveryMs) return takeMessages(chunk, topic, take);
      readByAedesAtMs = nowMs;
      return chunk;
    };
  }

  #onPing(client: Client): void {
    const session = this.#sessions.get(client);
    if (session?.peer?.role !== "board" || session.keepAliveSeconds !== keepAliveSeconds) return;
    const { node } = session.peer;
    if (this.boards.isCurrent(node, client)) for (const handler of this.#pingHandlers) handler(node, session.socket);
  }

  #onRefused(client: Client, error: Error): void {
    const identity = this.#sessions.get(client)?.identity;
    const fields = { node: identity?.node, reason: messageOf(error) };
    if (error instanceof Refusal) this.#logger.warn("refused an MQTT client", fields);
    else this.#logger.debug("client lost", fields);
  }

  /** Passes a message on to this process. The sender is the one in the certificate, not the one in the topic. */
  #dispatchMessage(client: Client, topicName: string, payload: string | Buffer): void {
    const peer = this.#sessions.get(client)?.peer;
    const topic = parseTopic(this.#options.fleet, topicName);
    if (peer === undefined || topic === undefined) return;
    const bytes = typeof payload === "string" ? Buffer.from(payload) : payload;
    if (peer.role === "voter" && topic.plane === "voter") {
      for (const handler of this.#voterMessageHandlers) handler(peer.id, topic.channel, bytes);
    }
    if (peer.role === "board" && topic.plane === "node" && this.boards.isCurrent(peer.node, client)) {
      for (const handler of this.#boardMessageHandlers) handler(peer.node, topic.kind, bytes);
    }
  }
}

function toRefusalError(outcome: Peer | { readonly refusal: string }): Refusal {
  return new Refusal("refusal" in outcome ? outcome.refusal : "unknown connection");
}

interface WillPacket {
  readonly topic: string;
  readonly payload: string | Buffer;
  readonly retain?: boolean | undefined;
}

function readWill({ topic, payload, retain }: WillPacket): LastWill {
  return { topic, payload: String(payload), retain: retain === true };
}
