/**
 * The board's WireGuard interface: the kernel's if available, otherwise that of `wireguard-go`, which outlives this
 * process.
 */

import type { Clock } from "#lib/clock.ts";
import { delay } from "#lib/clock.ts";
import { UsageError } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { mtuBytes, type Tunnel, tunnelName } from "#network/ports.ts";
import { hasLink } from "../host/network/link-commands.ts";
import { CommandError, type RunCommand } from "../host/run-command.ts";
import { parseDump, parseTraffic } from "./parse-dump.ts";
import { ensurePrivateKey, readPrivateKey, replacePrivateKey } from "./private-key.ts";
import { answerSeconds, inputPath, runWg, timeoutStatus } from "./run-wg.ts";
import { endFrozenTunnel } from "./userspace-tunnel.ts";

export interface WireguardTunnelOptions {
  readonly run: RunCommand;
  readonly keyPath: string;
  /** WireGuard's UDP port. */
  readonly listenPort: number;
  readonly clock: Clock;
  readonly log: Logger;
}

const appearsWithinMs = 5_000;
const pollMs = 20;
/** The exit status of `setsid` if the program does not exist. */
const notFoundStatus = 127;

export function createWireguardTunnel({ run, keyPath, listenPort, clock, log }: WireguardTunnelOptions): Tunnel {
  const readDump = async (): Promise<string | undefined> => {
    try {
      return await runWg(run, ["show", tunnelName, "dump"]);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      if (error.status !== timeoutStatus) return undefined;
      if (!endFrozenTunnel(answerSeconds * 1_000)) throw new Error("wg does not answer", { cause: error });
      log.warn("wireguard-go stopped responding, restarting it");
      return undefined;
    }
  };

  const waitUntil = async (holds: () => Promise<boolean>, failure: string): Promise<void> => {
    const deadline = clock.monotonicMs() + appearsWithinMs;
    while (!(await holds())) {
      if (clock.monotonicMs() > deadline) throw new Error(failure);
      await delay(clock, pollMs);
    }
  };

  const createInterface = async (): Promise<void> => {
    try {
      await run(["ip", "link", "add", tunnelName, "type", "wireguard"]);
      return;
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      if (await hasLink(run, tunnelName)) {
        // The interface exists but is not WireGuard's: a dead wireguard-go has left it behind.
        await run(["ip", "link", "del", tunnelName]);
        return createInterface();
      }
      if (error.stderr.includes("not permitted")) throw new UsageError("WireGuard needs root: run bramble as root");
      log.info("the kernel has no WireGuard, using wireguard-go", { cause: error.stderr.trim() });
    }
    // wireguard-go daemonizes itself. `setsid` shields it from signals to our terminal and our service.
    await run(["setsid", "wireguard-go", tunnelName]).catch((error: unknown) => {
      const unknown = error instanceof CommandError && error.status === notFoundStatus;
      throw unknown
        ? new UsageError("This kernel has no WireGuard; install the userspace one with: apt-get install wireguard-go")
        : error;
    });
    await waitUntil(async () => (await readDump()) !== undefined, "wireguard-go did not come up");
  };

  const nextKeyPath = `${keyPath}.next`;

  return {
    async nextKey({ isWanted }) {
      const pair = isWanted ? await ensurePrivateKey(nextKeyPath, run) : await readPrivateKey(nextKeyPath, run);
      return pair?.publicKey;
    },

    async adoptNextKey() {
      await replacePrivateKey(keyPath, nextKeyPath);
      const { privateKey, publicKey } = await ensurePrivateKey(keyPath, run);
      await runWg(run, ["set", tunnelName, "private-key", inputPath], privateKey);
      return publicKey;
    },

    publicKey: async () => (await ensurePrivateKey(keyPath, run)).publicKey,

    async open() {
      const { privateKey } = await ensurePrivateKey(keyPath, run);
      if ((await readDump()) === undefined) await createInterface();
      try {
        const settings = ["private-key", inputPath, "listen-port", String(listenPort)];
        await runWg(run, ["set", tunnelName, ...settings], privateKey);
        await run(["ip", "link", "set", tunnelName, "mtu", String(mtuBytes), "up"]);
      } catch (error) {
        const inUse = error instanceof CommandError && error.stderr.includes("Address already in use");
        if (!inUse) throw error;
        throw new UsageError(`UDP port ${listenPort} is in use by another program; free it for WireGuard`);
      }
    },

    async peers() {
      const text = await readDump();
      // The first line has the interface's private key, public key and port.
      const [privateKey, , port] = text?.split("\t", 3) ?? [];
      return text === undefined || privateKey === "(none)" || Number(port) !== listenPort ? undefined : parseDump(text);
    },

    async traffic() {
      return parseTraffic((await readDump()) ?? "");
    },

    async set(args) {
      await runWg(run, ["set", tunnelName, ...args]);
    },

    async setFromNewAddress(args) {
      // Sets the port again, because wireguard-go uses the old address until it reopens its socket.
      await runWg(run, ["set", tunnelName, "listen-port", String(listenPort), ...args]);
    },

    async close() {
      try {
        await run(["ip", "link", "del", tunnelName]);
      } catch (error) {
        if (!(error instanceof CommandError) || (await hasLink(run, tunnelName))) throw error;
      }
      // wireguard-go exits when its interface is deleted, and removes its control socket.
      await waitUntil(async () => (await readDump()) === undefined, `${tunnelName} did not go away`);
    },
  };
}
