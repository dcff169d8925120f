/** Implements `ContainerGauge` with the kernel's files, which are the same for Docker and Podman. */
import { engineIdOf } from "#agent/ports/runtime.ts";
import type { ContainerGauge, UsageGauge } from "#agent/telemetry/ports.ts";
import { groupUsage } from "./process-group-usage.ts";
import { readOpenPorts } from "./read-open-ports.ts";

export const usageGauge: UsageGauge = ({ id, pid }) => groupUsage(pid, undefined, engineIdOf(id));

export const containerGauge: ContainerGauge = {
  readOpenPorts: ({ pid }) => readOpenPorts(pid),
  async readCpuMs(container) {
    const usage = await usageGauge(container);
    return usage && usage.cpuNs / 1e6;
  },
};
