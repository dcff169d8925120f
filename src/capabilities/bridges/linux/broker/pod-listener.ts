/** Accepts the connections of the pods that may use a local broker, within the limits of each pod. */
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import type { Clock } from "#lib/clock.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { MqttServer } from "#platform/mqtt/server/mqtt-server.ts";
import type { LoopShare } from "../../board/loop-share.ts";
import {
  helloMs,
  offlineSessionsMax,
  podConnectionsMax,
  podFilterWeightMax,
  sessionSecondsMax,
} from "./broker-limits.ts";
import type { BrokerProblem, LocalBroker } from "./local-broker.ts";
import { PodConnection } from "./pod-connection.ts";
import { PodShares } from "./pod-shares.ts";
import type { Sessions } from "./sessions.ts";

export interface PodListenerOptions {
  readonly broker: LocalBroker;
  readonly clock: Clock;
  /** All bridges of a board have the same one. */
  readonly loopShare: Pick<LoopShare, "takeTurn">;
  /** Returns the name of the pod with this address; undefined if that is not a pod which may connect. */
  readonly findPod: (address: string) => string | undefined;
  readonly onProblem: (problem: BrokerProblem) => void;
}

export interface ListenAddress {
  readonly address: string;
  readonly port: number;
}

/** A client may turn MQTT keep-alive off. Then TCP keep-alive finds out whether its pod is still there. */
const tcpKeepAliveMs = 60_000;

export class PodListener {
  readonly #options: PodListenerOptions;
  readonly #server: Server;
  readonly #mqtt: MqttServer;
  readonly #sockets = new Set<Socket>();
  readonly #connections = new PodShares();
  readonly #incompleteBytes = new PodShares();

  constructor(options: PodListenerOptions) {
    this.#options = options;
    this.#mqtt = new MqttServer({
      connectTimeout: helloMs,
      // The first filter beyond the limit must reach the connection, which reports it.
      maxSubscriptions: podFilterWeightMax + 1,
      pendingSessionsLimit: offlineSessionsMax,
      sessionSecondsMax,
      readPacketBytesMax: () => options.broker.limits.packetBytesMax,
      store: makeStore(options.broker.sessions),
    });
    // Half-open connections let the broker read the last messages of a client that has closed its end.
    const settings = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: tcpKeepAliveMs };
    this.#server = createServer(settings, (socket) => this.#accept(socket));
    // `listen` reports its own errors. Later ones concern a single connection, whose client tries again.
    this.#server.on("error", () => {});
  }

  /** The address that is listened on; undefined before `listen`. */
  get address(): ListenAddress | undefined {
    const address = this.#server.address();
    return address === null || typeof address === "string"
      ? undefined
      : { address: address.address, port: address.port };
  }

  /** Listens at this address in place of an earlier one. Takes any free port if the given one is 0 or in use. */
  async listen({ address, port }: ListenAddress): Promise<void> {
    await this.#mqtt.start();
    if (this.#server.listening) this.#server.close();
    try {
      await once(this.#server.listen(port, address), "listening");
    } catch (error) {
      if (port === 0 || !hasErrorCode(error, "EADDRINUSE")) throw error;
      await this.listen({ address, port: 0 });
    }
  }

  /** Stops listening, and closes all connections once their last packets have left. */
  close(): void {
    this.#server.close();
    this.#mqtt.close();
    for (const socket of this.#sockets) socket.destroySoon();
  }

  #accept(socket: Socket): void {
    const { findPod } = this.#options;
    const { remoteAddress = "" } = socket;
    const pod = findPod(remoteAddress);
    if (pod === undefined)
      this.#turnAway(socket, remoteAddress, "only the pods of this namespace on this board may connect");
    else if (this.#connections.read(pod) >= podConnectionsMax)
      this.#turnAway(socket, pod, `it has ${podConnectionsMax} connections already`);
    else this.#serve(socket, pod);
  }

  #serve(socket: Socket, pod: string): void {
    const { broker, clock, loopShare } = this.#options;
    let incompleteBytes = 0;
    const mayBuffer = (bytes: number) => {
      const grownBytes = (socket.destroyed ? 0 : bytes) - incompleteBytes;
      incompleteBytes += grownBytes;
      return this.#incompleteBytes.add(pod, grownBytes) <= broker.limits.podIncompleteBytesMax || grownBytes <= 0;
    };
    this.#sockets.add(socket);
    this.#connections.add(pod, 1);
    socket.once("close", () => {
      this.#sockets.delete(socket);
      this.#connections.add(pod, -1);
      mayBuffer(0);
    });
    const onRefusal = (text: string) => this.#reportRefusal(pod, text);
    const takeTurn = () => loopShare.takeTurn();
    this.#mqtt.serve(new PodConnection({ socket, pod, broker, clock, mayBuffer, takeTurn, onRefusal }));
  }

  #turnAway(socket: Socket, client: string, cause: string): void {
    socket.destroy();
    // A client that has left already has no address.
    if (client !== "") this.#reportRefusal(client, cause);
  }

  #reportRefusal(client: string, cause: string): void {
    this.#options.onProblem({ reason: "ClientRefused", message: `a client of ${client} was refused: ${cause}` });
  }
}

/** The sessions behind Aedes' persistence interface. Aedes has only their subscriptions, and passes on the clients' answers. */
function makeStore(sessions: Sessions) {
  type Client = { readonly id: string; readonly connecting?: boolean };
  type Answer = { readonly messageId: number };
  return {
    async subscriptionsByClient({ id }: Client) {
      const session = sessions.find(id);
      if (!session?.isResumed) return [];
      // Aedes reports a session as present only if it has a subscription. It drops the first of these.
      return ["$share/none", ...Array.from(session.subscriptions.all, ({ filter }) => filter)].map((topic) => ({
        topic,
      }));
    },
    outgoingUpdate: async ({ id }: Client, { messageId }: Answer) => sessions.find(id)?.outbox.release(messageId),
    outgoingClearMessageId: async ({ id }: Client, { messageId }: Answer) =>
      sessions.find(id)?.outbox.acknowledge(messageId),
    incomingGetPacket: async () => true,
    incomingDelPacket: async ({ id }: Client, { messageId }: Answer) => sessions.find(id)?.received.release(messageId),
    // A client that connects has replaced the earlier will already.
    delWill: async ({ id, connecting }: Client) => connecting || sessions.setWill(id, undefined),
  };
}
