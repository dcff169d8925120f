/** Serves the board's zones to its name server by zone transfer over loopback, and notifies it of changes. */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { createServer, type Server, type Socket as Stream } from "node:net";
import {
  AUTHORITATIVE_ANSWER,
  type DecodedPacket,
  decode,
  encode,
  type Packet,
  RECURSION_DESIRED,
  streamEncode,
} from "dns-packet";
import type { Clock } from "#lib/clock.ts";
import { answerQuery, type DnsAnswer } from "../board/answer-query.ts";
import type { ZoneRecord } from "../board/service-records.ts";
import type { Zone } from "../board/zone.ts";
import { toPacketRecord } from "./packet-record.ts";

export interface NameServerAddress {
  /** The name server's IPv4 address. */
  readonly address: string;
  readonly port: number;
}

export interface ZonePrimaryOptions {
  /** Returns the zones, or none until their content is known, so that a running name server keeps its old zones. */
  readonly zones: () => readonly Zone[];
  /** The cluster domain, such as `cluster.local`. */
  readonly domain: string;
  readonly clock: Clock;
}

const loopback = "127.0.0.1";
/** Records per DNS message. A message holds 64 KiB, and a record takes at most 550 bytes. */
const recordsPerMessage = 100;
const questionBytesMax = 2_048;
const streamIdleMs = 10_000;
const notifyFlags = (4 << 11) | AUTHORITATIVE_ANSWER;
const codes = { found: 0, noSuchName: 3, refused: 5 } as const;
const firstRetryMs = 200;
const longestRetryMs = 10_000;

export class ZonePrimary {
  readonly port: number;
  readonly #options: ZonePrimaryOptions;
  readonly #datagrams: Socket;
  readonly #streams: Server;
  readonly #open = new Set<Stream>();
  readonly #confirmed = new Map<Zone, number>();
  #server: NameServerAddress | undefined;
  #cancelRetry = () => {};

  /** Listens on a loopback port for UDP and TCP. Rejects if the port is taken. */
  static async open(port: number, options: ZonePrimaryOptions): Promise<ZonePrimary> {
    const datagrams = createSocket("udp4");
    const streams = createServer();
    try {
      datagrams.bind(port, loopback);
      await once(datagrams, "listening");
      streams.listen(port, loopback);
      await once(streams, "listening");
    } catch (error) {
      datagrams.close();
      throw error;
    }
    return new ZonePrimary(port, datagrams, streams, options);
  }

  private constructor(port: number, datagrams: Socket, streams: Server, options: ZonePrimaryOptions) {
    this.port = port;
    this.#options = options;
    this.#datagrams = datagrams;
    this.#streams = streams;
    datagrams.on("message", (bytes, { address, port }) => {
      const packet = readPacket(bytes);
      if (packet?.type === "query")
        datagrams.send(encode(buildReplyPacket(packet, this.#answerPacket(packet))), port, address);
      else if (packet !== undefined && port === this.#server?.port) this.#recordConfirmedSerial(packet);
    });
    // A lost datagram is harmless: queries and notifications are retried.
    datagrams.on("error", () => {});
    streams.on("connection", (stream) => this.#serveTcpConnection(stream));
  }

  /** Notifies `server` of each changed zone, until the server answers with its current serial number. */
  notify(server: NameServerAddress): void {
    if (server.port !== this.#server?.port || server.address !== this.#server.address) this.#confirmed.clear();
    this.#server = server;
    this.#notifyUntilCurrent(firstRetryMs);
  }

  async close(): Promise<void> {
    this.#cancelRetry();
    this.#server = undefined;
    this.#datagrams.close();
    this.#streams.close();
    for (const stream of this.#open) stream.destroy();
    await once(this.#streams, "close");
  }

  #notifyUntilCurrent(waitMs: number): void {
    this.#cancelRetry();
    const behind = this.#options.zones().filter((zone) => this.#confirmed.get(zone) !== zone.serial);
    if (this.#server === undefined || behind.length === 0) return;
    const { address, port } = this.#server;
    for (const zone of behind) {
      const questions: Packet["questions"] = [{ name: zone.name.slice(0, -1), type: "SOA" }];
      const send = (rest: Packet) =>
        this.#datagrams.send(encode({ type: "query", id: zone.serial % 65_536, questions, ...rest }), port, address);
      send({ flags: notifyFlags, answers: [toPacketRecord(zone.startOfAuthority(), 0)] });
      // Each retry also asks for the server's serial number, the only proof that a transfer has succeeded.
      if (waitMs > firstRetryMs) send({ flags: RECURSION_DESIRED });
    }
    const nextMs = Math.min(2 * waitMs, longestRetryMs);
    this.#cancelRetry = this.#options.clock.after(waitMs, () => this.#notifyUntilCurrent(nextMs));
  }

  #recordConfirmedSerial({ answers: [record] = [] }: DecodedPacket): void {
    if (record?.type !== "SOA") return;
    const zone = this.#options.zones().find(({ name }) => name === `${record.name}.`);
    if (zone !== undefined && zone.serial === record.data.serial) this.#confirmed.set(zone, zone.serial);
  }

  #answerPacket(packet: DecodedPacket): DnsAnswer {
    const zones = this.#options.zones();
    const [question] = packet.questions ?? [];
    const [known] = packet.authorities ?? [];
    const serial = known?.type === "SOA" ? known.data.serial : undefined;
    const name = question?.name ?? "";
    return answerQuery({ name, type: question?.type ?? "", serial }, zones, this.#options.domain);
  }

  #serveTcpConnection(stream: Stream): void {
    let received = Buffer.alloc(0);
    this.#open.add(stream);
    stream.setTimeout(streamIdleMs, () => stream.destroy());
    stream.on("close", () => this.#open.delete(stream));
    stream.on("error", () => {});
    stream.on("data", (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      const length = received.length < 2 ? questionBytesMax : received.readUInt16BE();
      if (length > questionBytesMax || received.length > 2 + questionBytesMax) stream.destroy();
      else if (received.length >= 2 + length) {
        const asked = readPacket(received.subarray(2, 2 + length));
        received = received.subarray(2 + length);
        if (asked === undefined) stream.destroy();
        else this.#sendAnswerOverTcp(asked, stream);
      }
    });
  }

  #sendAnswerOverTcp(asked: DecodedPacket, stream: Stream): void {
    const answer = this.#answerPacket(asked);
    for (let at = 0; at === 0 || at < answer.records.length; at += recordsPerMessage) {
      const records = answer.records.slice(at, at + recordsPerMessage);
      stream.write(streamEncode(buildReplyPacket(asked, { ...answer, records })));
    }
  }
}

function buildReplyPacket({ id, questions }: DecodedPacket, { status, records, ttlSeconds }: DnsAnswer): Packet {
  const answers = records.map((record: ZoneRecord) => toPacketRecord(record, ttlSeconds));
  const flags = AUTHORITATIVE_ANSWER | codes[status];
  return {
    type: "response",
    ...(id !== undefined && { id }),
    flags,
    ...(questions !== undefined && { questions }),
    answers,
  };
}

/** Decodes a DNS message; undefined if the bytes are not one. */
export function readPacket(bytes: Buffer): DecodedPacket | undefined {
  try {
    return decode(bytes);
  } catch {
    return undefined;
  }
}
