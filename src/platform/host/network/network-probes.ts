/** Implements `NetworkProbes` in this process's network namespace, without starting a program. */
import { createSocket, type Socket } from "node:dgram";
import type { NetworkProbes } from "#network/ports.ts";
import { canaries } from "#network/render/canary.ts";
import { isUserspaceTunnelFrozen } from "../../wireguard/userspace-tunnel.ts";
import { readKernelFile } from "../measurements/kernel-text.ts";

/** The discard port (RFC 863), on which nothing listens. */
const discardPort = 9;
const answerMsMax = 1_000;
const headerBytes = 28;

let sender: Socket | undefined;

export const networkProbes: NetworkProbes = {
  hasRules: (canary) =>
    new Promise((resolve) => {
      sender ??= createSocket("udp4")
        .on("error", () => {})
        .unref();
      // The rules must drop this test packet. Any error counts as a drop; only a successful send shows missing rules.
      sender.send("", discardPort, canaries[canary], (error) => resolve(error !== null));
    }),

  routeCounts: () => routeCounts("/proc/self/net"),

  isTunnelFrozen: isUserspaceTunnelFrozen,

  forwardsPackets: () => !readKernelFile("/proc/sys/net/ipv4/ip_forward").startsWith("0"),
};

/** Counts the routes by link. `ownNet` is the `/proc/<pid>/net` of the network namespace. */
export function routeCounts(ownNet: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const line of readKernelFile(`${ownNet}/route`).split("\n")) {
    const link = line.slice(0, line.indexOf("\t"));
    counts.set(link, (counts.get(link) ?? 0) + 1);
  }
  return counts;
}

/** Whether the kernel at `address` answers a packet of `bytes`, with ICMP's "port unreachable". Never rejects. */
export function canCarryPacket(address: string, bytes: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket("udp4");
    const end = (answers: boolean) => {
      clearTimeout(timer);
      socket.removeAllListeners("error").on("error", () => {});
      socket.close();
      resolve(answers);
    };
    const timer = setTimeout(() => end(false), answerMsMax);
    socket.on("error", (error) => end("code" in error && error.code === "ECONNREFUSED"));
    socket.connect(discardPort, address, (error?: Error) => {
      if (error === undefined) socket.send(Buffer.alloc(bytes - headerBytes), () => {});
    });
  });
}
