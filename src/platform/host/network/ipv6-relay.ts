/**
 * Answers at the board's IPv6 addresses, and relays to the same port of its IPv4 address, as Docker's proxy does. It
 * listens on each address separately, so that an answer over UDP comes from the address that the client has asked.
 * No router's NAT hides these addresses, so a port takes only clients of the LAN, unless it is public.
 */

import { createSocket, type Socket as DatagramSocket, type RemoteInfo } from "node:dgram";
import { once } from "node:events";
import { BlockList, connect, createServer, type Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { localNetworks } from "#lib/private-networks.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardPort } from "#network/services/port-claims.ts";

export interface Ipv6RelayOptions extends PartContext {
  /** The board's IPv4 address. */
  readonly address: string;
  readonly listAddresses?: () => readonly string[];
}

/** A client's exchange over UDP. */
interface Flow {
  readonly socket: DatagramSocket;
  usedMs: number;
}

const checkMs = 6 * pulseMs;
const connectionsMax = 1_024;
const flowsMax = 1_024;
const flowIdleMs = 90_000;
const keepAliveMs = 60_000;
/** The address is still being tested for duplicates, or another program has the port, which `PortArbiter` reports. */
const passingErrors: readonly unknown[] = ["EADDRNOTAVAIL", "EADDRINUSE"];

const notServed: Fault = {
  reason: "Ipv6NotServed",
  message: "published ports do not answer at the board's IPv6 addresses",
  remedy: "use its IPv4 address, and see bramble doctor on the board",
  condition: "Degraded",
};

export class Ipv6Relay {
  readonly #options: Ipv6RelayOptions;
  readonly #loop: PartLoop;
  readonly #listeners = new Map<string, { close(): void }>();
  readonly #clients = new Set<Socket>();
  /** By listener and client, the least recently used first. */
  readonly #flows = new Map<string, Flow>();
  #ports: readonly BoardPort[] = [];

  constructor(options: Ipv6RelayOptions) {
    this.#options = options;
    this.#loop = new PartLoop({ name: "ipv6", failure: notServed, reconcile: () => this.#reconcile() }, options);
  }

  /** Established connections to other ports go on. */
  setPorts(ports: readonly BoardPort[]): void {
    if (sameJson(ports, this.#ports)) return;
    this.#ports = ports;
    this.#loop.wake();
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    for (const listener of this.#listeners.values()) listener.close();
    this.#listeners.clear();
    for (const client of this.#clients) client.destroy();
    for (const key of this.#flows.keys()) this.#endFlow(key);
  }

  async #reconcile(): Promise<Outcome> {
    const { clock, address, listAddresses = () => listIpv6Addresses(address) } = this.#options;
    const hosts = listAddresses();
    const wanted = new Map<string, BoardPort & { readonly host: string }>(
      this.#ports.flatMap((port) =>
        hosts.map((host) => [`${host} ${port.port}/${port.protocol} ${port.isPublic}`, { ...port, host }] as const),
      ),
    );
    for (const [key, listener] of this.#listeners) {
      if (wanted.has(key)) continue;
      listener.close();
      this.#listeners.delete(key);
    }
    for (const [key, { usedMs }] of this.#flows) if (clock.monotonicMs() - usedMs > flowIdleMs) this.#endFlow(key);
    for (const [key, { protocol, host, port, isPublic }] of wanted) {
      if (this.#listeners.has(key)) continue;
      const admits = isPublic ? () => true : admitLanOf(host);
      try {
        this.#listeners.set(
          key,
          await (protocol === "TCP" ? this.#listenTcp(host, port, admits) : this.#listenUdp(host, port, admits)),
        );
      } catch (error) {
        if (!(error instanceof Error && "code" in error && passingErrors.includes(error.code))) throw error;
      }
    }
    return this.#ports.length + this.#flows.size === 0 ? {} : { againMs: msUntilNextInterval(clock, checkMs) };
  }

  async #listenTcp(host: string, port: number, admits: Admits): Promise<{ close(): void }> {
    const settings = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs };
    const server = createServer(settings, (client) => {
      if (!admits(client.remoteAddress ?? "")) return void client.resetAndDestroy();
      if (this.#clients.size >= connectionsMax) return void client.destroy();
      this.#clients.add(client);
      const pod = connect({ ...settings, host: this.#options.address, port });
      pod.on("error", () => (client.writableEnded ? client.destroy() : client.resetAndDestroy()));
      client.on("error", () => {});
      client.on("close", () => {
        this.#clients.delete(client);
        // After an orderly end, the pod must still get the client's last bytes.
        if (client.readableEnded && client.writableFinished) pod.end();
        else pod.destroy();
      });
      client.pipe(pod).pipe(client);
    });
    await once(server.listen({ host, port, exclusive: true }), "listening");
    // A failed `accept` costs only that client.
    return server.on("error", () => {});
  }

  async #listenUdp(host: string, port: number, admits: Admits): Promise<{ close(): void }> {
    const listener = createSocket("udp6");
    try {
      await once(listener.bind({ address: host, port, exclusive: true }), "listening");
    } catch (error) {
      listener.close();
      throw error;
    }
    const prefix = `${host} ${port} `;
    listener.on("error", () => {});
    listener.on("message", (message, client) => {
      if (!admits(client.address)) return;
      const key = `${prefix}${client.address} ${client.port}`;
      const flow = this.#flows.get(key) ?? this.#openFlow(key, listener, client, port);
      this.#markUsed(key, flow);
      flow.socket.send(message, port, this.#options.address, () => {});
    });
    return {
      close: () => {
        for (const key of this.#flows.keys()) if (key.startsWith(prefix)) this.#endFlow(key);
        listener.close();
      },
    };
  }

  #openFlow(key: string, listener: DatagramSocket, client: RemoteInfo, port: number): Flow {
    const [oldest] = this.#flows.keys();
    if (oldest !== undefined && this.#flows.size >= flowsMax) this.#endFlow(oldest);
    const flow: Flow = { socket: createSocket("udp4"), usedMs: 0 };
    flow.socket.on("error", () => this.#endFlow(key));
    flow.socket.on("message", (answer, sender) => {
      if (sender.address !== this.#options.address || sender.port !== port) return;
      this.#markUsed(key, flow);
      listener.send(answer, client.port, client.address, () => {});
    });
    return flow;
  }

  #markUsed(key: string, flow: Flow): void {
    flow.usedMs = this.#options.clock.monotonicMs();
    this.#flows.delete(key);
    this.#flows.set(key, flow);
  }

  #endFlow(key: string): void {
    this.#flows.get(key)?.socket.close();
    this.#flows.delete(key);
  }
}

type Admits = (client: string) => boolean;

/** Admits private addresses, and those in the same /64 as the board's address `host`. */
export function admitLanOf(host: string): Admits {
  const withoutZone = (address: string) => address.replace(/%.*/, "");
  const lan = new BlockList();
  lan.addSubnet(withoutZone(host), 64, "ipv6");
  for (const [base = "", bits] of localNetworks.map((network) => network.split("/")))
    lan.addSubnet(base, Number(bits), base.includes(":") ? "ipv6" : "ipv4");
  return (client) => lan.check(withoutZone(client), "ipv6");
}

/** The board's IPv6 addresses without loopback. Link-local ones count only on the interface with `ipv4Address`. */
function listIpv6Addresses(ipv4Address: string): readonly string[] {
  return Object.entries(networkInterfaces()).flatMap(([link, addresses = []]) => {
    const isLan = addresses.some(({ address }) => address === ipv4Address);
    return addresses.flatMap(({ family, internal, address }) => {
      if (family !== "IPv6" || internal) return [];
      if (!address.startsWith("fe80:")) return [address];
      return isLan ? [`${address}%${link}`] : [];
    });
  });
}
