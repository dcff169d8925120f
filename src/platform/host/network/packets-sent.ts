import { readKernelFile } from "../measurements/kernel-text.ts";

/** Returns the number of packets sent on an interface, or 0 if it does not exist. */
export function packetsSent(link: string): number {
  return parseSentPackets(link, readKernelFile("/proc/self/net/dev"));
}

/** Parses `/proc/net/dev`, whose lines are `eth0: <8 receive counters> <bytes> <packets> …`. */
export function parseSentPackets(link: string, devText: string): number {
  const line = devText.split("\n").find((each) => each.trim().startsWith(`${link}:`));
  const counters =
    line
      ?.slice(line.indexOf(":") + 1)
      .trim()
      .split(/\s+/) ?? [];
  return Number(counters[9] ?? 0);
}
