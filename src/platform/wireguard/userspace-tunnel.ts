/** Detects and ends a frozen `wireguard-go`, which carries the packets if the kernel has no WireGuard. */
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { tunnelName } from "#network/ports.ts";
import { FreezeDetector, findOwnProcesses, isFrozen, signalProcess } from "../host/frozen-process.ts";
import { readKernelFile } from "../host/measurements/kernel-text.ts";

const socketPath = `/run/wireguard/${tunnelName}.sock`;
const answerMsMax = 2_000;
const silence = new FreezeDetector();

/** Whether wireguard-go is frozen. Returns false at once if the kernel has WireGuard. */
export async function isUserspaceTunnelFrozen(): Promise<boolean> {
  const askedMs = performance.now();
  if (existsSync(socketPath) && !(await isTunnelResponsive()))
    return silence.recordTimeout(tunnelProcesses(), askedMs, performance.now());
  silence.end();
  return false;
}

/** Kills wireguard-go, and so its interface, if it is frozen after `silentMs`. Returns whether it was frozen. */
export function endFrozenTunnel(silentMs: number): boolean {
  const frozen = tunnelProcesses().filter((pid) => isFrozen([pid], silentMs));
  for (const pid of frozen) signalProcess(pid, "SIGKILL");
  return frozen.length > 0;
}

function tunnelProcesses(): readonly number[] {
  return findOwnProcesses((directory) =>
    readKernelFile(`${directory}/cmdline`).endsWith(`wireguard-go\0${tunnelName}\0`),
  );
}

/** Whether wireguard-go still closes an empty connection. An error means that it exited, which is not a freeze. */
function isTunnelResponsive(): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(socketPath).setTimeout(answerMsMax, () => {
      resolve(false);
      socket.destroy();
    });
    socket.on("error", () => {}).once("close", () => resolve(true));
    socket.resume().end();
  });
}
