/** What a demo's board tells about its hardware: the figures of a quiet Raspberry Pi, and none of the visitor's machine. */

import type { BoardFacts } from "#agent/ports/machine.ts";
import type { BoardGauge } from "#agent/telemetry/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import type { BoardHardware } from "#protocol/board-hardware.ts";
import type { Peculiarity } from "../contract/plan-boards.ts";

const megabyte = 1024 ** 2;
export const cardBytes = 32_768 * megabyte;
export const systemBytes = 2_400 * megabyte;
const memoryBytes = 2_048 * megabyte;
const cpuCount = 4;

export const simulatedHardware: BoardHardware = {
  model: "Simulated Raspberry Pi",
  revision: "",
  processor: "Simulated",
  memoryBytes,
  system: "Simulated Linux",
  kernel: "6.12.0",
  disks: [{ name: "mmcblk0", model: "Simulated card", sizeBytes: cardBytes, mounts: ["/"] }],
  usb: [],
  wifi: [],
  notes: [],
};

export function simulateFacts(name: string, address: string, bootId: string): BoardFacts {
  return {
    hostname: name,
    arch: "arm64",
    model: simulatedHardware.model,
    cpuCount,
    memoryBytes,
    storageBytes: cardBytes,
    kernelVersion: simulatedHardware.kernel,
    osImage: simulatedHardware.system,
    machineId: name,
    systemUuid: name,
    bootId,
    hasAppArmor: false,
    addresses: [address],
  };
}

/** Measures a board that has just booted. Its load grows with its pods. */
export function simulateGauge(
  clock: Clock,
  random: Random,
  countPods: () => number,
  peculiarity: Peculiarity | undefined,
): BoardGauge {
  const bootMs = clock.monotonicMs();
  const idleCelsius = peculiarity === "hot" ? 81 : 40 + 12 * random.next();
  const usedBytes = peculiarity === "full" ? Math.round(0.93 * cardBytes) : systemBytes;
  let cpu = { busyMs: 0, totalMs: 0 };
  return {
    async read() {
      const uptimeMs = clock.monotonicMs() - bootMs;
      const busyShare = Math.min(1, 0.02 + 0.005 * countPods() + 0.02 * random.next());
      const totalMs = uptimeMs * cpuCount;
      cpu = { busyMs: cpu.busyMs + (totalMs - cpu.totalMs) * busyShare, totalMs };
      return {
        cpu,
        uptimeSeconds: Math.round(uptimeMs / 1_000),
        load1: busyShare * cpuCount,
        memory: { usedBytes: Math.min(memoryBytes, (310 + 24 * countPods()) * megabyte), totalBytes: memoryBytes },
        disk: { usedBytes, totalBytes: cardBytes },
        temperatureCelsius: idleCelsius + 25 * busyShare + random.next(),
        link: { receivedBytes: Math.round(uptimeMs), sentBytes: Math.round(uptimeMs / 2) },
      };
    },
  };
}
