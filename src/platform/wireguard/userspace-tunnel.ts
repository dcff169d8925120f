/** `wireguard-go`, which carries the packets where the kernel has no WireGuard, and can freeze as any program. */
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { tunnelName } from "../../network/ports.ts";
import { findOwnProcesses, isFrozen, Silence, signalProcess } from "../host/frozen-process.ts";
import { kernelText } from "../host/measurements/kernel-text.ts";

const socketPath = `/run/wireguard/${tunnelName}.sock`;
const answerMsMax = 2_000;
const silence = new Silence();

/** False at once where the kernel has WireGuard. */
export async function isUserspaceTunnelFrozen(): Promise<boolean> {
  const askedMs = performance.now();
  if (existsSync(socketPath) && !(await closesConnection()))
    return silence.miss(tunnelProcesses(), askedMs, performance.now());
  silence.end();
  return false;
}

/** Its interface goes with it. Returns whether there was one that is frozen, after `silentMs` without an answer. */
export function endFrozenTunnel(silentMs: number): boolean {
  const frozen = tunnelProcesses().filter((pid) => isFrozen([pid], silentMs));
  for (const pid of frozen) signalProcess(pid, "SIGKILL");
  return frozen.length > 0;
}

function tunnelProcesses(): readonly number[] {
  return findOwnProcesses((directory) => kernelText(`${directory}/cmdline`).endsWith(`wireguard-go\0${tunnelName}\0`));
}

/** It does so when a client ends without a request. An error counts too: then it has ended, and its routes with it. */
function closesConnection(): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(socketPath).setTimeout(answerMsMax, () => {
      resolve(false);
      socket.destroy();
    });
    socket.on("error", () => {}).once("close", () => resolve(true));
    socket.resume().end();
  });
}
