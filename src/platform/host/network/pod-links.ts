/** Implements `PodLinks` with iproute2 and nsenter. Reads the current state from /proc. */
import { readFile } from "node:fs/promises";
import { bridgeName, type Netns, type PodLinks } from "#network/ports.ts";
import { readKernelFile } from "../measurements/kernel-text.ts";
import type { RunCommand } from "../run-command.ts";

export interface PodLinksOptions {
  readonly run: RunCommand;
  /** The board's own `/proc/<pid>/net`. */
  readonly ownNet?: string;
}

export function createPodLinks({ run, ownNet = "/proc/self/net" }: PodLinksOptions): PodLinks {
  const boardLinks = async () => parseInterfaceNames(await readFile(`${ownNet}/dev`, "utf8"));
  const readRoutingTables = async (netns: Netns) => {
    const files = (process: number | "self") => ["fib_trie", "route"].map((file) => `/proc/${process}/net/${file}`);
    if (typeof netns === "string") return run([...enterNetwork(netns), "cat", ...files("self")]);
    return (await Promise.all(files(netns).map((path) => readFile(path, "utf8")))).join("");
  };
  return {
    async state(hostLink, netns) {
      const hostLinkExists = (await boardLinks()).includes(hostLink);
      // The pod's end of a link goes with the board's end.
      const tables = hostLinkExists ? await readRoutingTables(netns) : "";
      return {
        hostLinkExists,
        sandboxAddresses: localAddresses(tables),
        sandboxHasDefaultRoute: /^eth0\t00000000\t/m.test(tables),
      };
    },

    // Bridge port state 3 means "forwarding".
    isOnBridge: (hostLink) => readKernelFile(`/sys/class/net/${bridgeName}/brif/${hostLink}/state`).trim() === "3",

    async batch(lines) {
      await run(["ip", "-batch", "-"], `${lines.join("\n")}\n`);
    },

    async batchInside(netns, lines) {
      await run([...enterNetwork(netns), "ip", "-batch", "-"], `${lines.join("\n")}\n`);
    },

    async linksNamed(prefix) {
      return (await boardLinks()).filter((name) => name.startsWith(prefix));
    },
  };
}

/** The beginning of a command that runs in a network namespace. */
export function enterNetwork(netns: Netns): readonly [string, string] {
  return ["nsenter", `--net=${typeof netns === "string" ? netns : `/proc/${netns}/ns/net`}`];
}

/** Interface names of `/proc/net/dev`: two lines of heading, then `  name: counters`. */
export function parseInterfaceNames(devText: string): string[] {
  return devText
    .split("\n")
    .slice(2)
    .map((line) => line.split(":")[0]?.trim() ?? "")
    .filter((name) => name !== "");
}

/** Parses the local addresses in `/proc/net/fib_trie`: lines like `|-- 10.42.1.7` above `/32 host LOCAL`. */
export function localAddresses(fibTrieText: string): string[] {
  const found = fibTrieText.matchAll(/\|-- ([\d.]+)\n\s+\/32 host LOCAL/g);
  return [...new Set(Array.from(found, (match) => match[1] ?? ""))];
}
