/** A client that sends and reads single MQTT packets, so that a test controls every acknowledgement. */
import { connect, type Socket } from "node:net";
import { generate, type IConnectPacket, type IPublishPacket, type Packet, parser, type QoS } from "mqtt-packet";
import { onTestFinished } from "vitest";
import { eventually } from "#test/support/lib/eventually.ts";

export interface PacketClientOptions extends Partial<IConnectPacket> {
  /** A loopback address, which stands for the client's pod. */
  readonly from?: string;
}

export class PacketClient {
  readonly socket: Socket;
  /** The packets that have arrived and were not taken yet. */
  readonly packets: Packet[] = [];
  readonly #protocolVersion: number;
  #lastPacketId = 0;

  /** Connects, and waits for CONNACK. */
  static async connect(port: number, options: PacketClientOptions = {}) {
    const client = new PacketClient(port, options);
    return Object.assign(client, { connack: await client.take("connack") });
  }

  constructor(port: number, { from = "127.0.0.1", ...hello }: PacketClientOptions = {}) {
    const { protocolVersion = 5 } = hello;
    this.#protocolVersion = protocolVersion;
    this.socket = connect({ host: "127.0.0.1", port, localAddress: from, noDelay: true }).on("error", () => {});
    const parsing = parser({ protocolVersion }).on("packet", (packet) => this.packets.push(packet));
    this.socket.on("data", (chunk: Buffer) => parsing.parse(chunk));
    onTestFinished(() => void this.socket.destroy());
    this.send({ cmd: "connect", clientId: "", clean: true, protocolVersion, ...hello });
  }

  send(packet: Packet): void {
    this.socket.write(generate(packet, { protocolVersion: this.#protocolVersion }));
  }

  publish(topic: string, payload: string | Buffer, fields: Partial<IPublishPacket> = {}): void {
    this.#lastPacketId = (this.#lastPacketId % 65_535) + 1;
    const messageId = this.#lastPacketId;
    this.send({ cmd: "publish", topic, payload, qos: 0, retain: false, dup: false, messageId, ...fields });
  }

  async subscribe(topic: string, qos: QoS = 0, options: object = {}): Promise<unknown> {
    this.send({ cmd: "subscribe", messageId: 1, subscriptions: [{ topic, qos, ...options }] });
    return (await this.take("suback")).granted[0];
  }

  /** Waits for the next packet of a type, and removes it from `packets`. */
  async take<Type extends Packet["cmd"]>(type: Type): Promise<Extract<Packet, { cmd: Type }>> {
    const findIndex = () => this.packets.findIndex(({ cmd }) => cmd === type);
    await eventually(`${type} arrives`, () => findIndex() >= 0);
    return this.packets.splice(findIndex(), 1)[0] as Extract<Packet, { cmd: Type }>;
  }

  /** Waits until the broker has handled the client's earlier packets. */
  async ping(): Promise<void> {
    this.send({ cmd: "pingreq" });
    await this.take("pingresp");
  }

  /** Takes the messages that have arrived so far, each as `<topic> <payload>`. */
  async takeMessages(): Promise<string[]> {
    await this.ping();
    return this.packets.splice(0).flatMap((each) => (each.cmd === "publish" ? `${each.topic} ${each.payload}` : []));
  }

  async waitUntilClosed(): Promise<void> {
    await eventually("the connection is closed", () => this.socket.destroyed);
  }
}
