/** Prometheus metrics of a board that is not a voter: its agent's process, and measurements made at each request. */
import type { BoardGauge } from "#agent/telemetry/ports.ts";
import { type MetricFamily, MetricRegistry } from "#lib/metrics.ts";
import type { HealthTable } from "#lib/parts/health-table.ts";
import { registerProcessMetrics } from "./process-metrics.ts";

export interface AgentFigures {
  readonly pods: () => number;
  readonly isConnected: () => boolean;
  readonly health: Pick<HealthTable, "rows" | "repairs">;
  /** The metrics that other parts of the board add. */
  readonly sources?: readonly (() => readonly MetricFamily[])[];
}

/** Measures the board, and returns its metrics as Prometheus' text. */
export async function renderBoardMetrics(gauge: BoardGauge, figures: AgentFigures): Promise<string> {
  const { pods, isConnected, health, sources = [] } = figures;
  const { cpu, load1, memory, disk, diskLifeUsedPercent, temperatureCelsius, underVoltage, link } = await gauge.read();
  const registry = new MetricRegistry();
  registerProcessMetrics(registry);
  const show = (name: string, help: string, value: number | boolean | undefined) =>
    registry.collect(name, help, () => Number(value));
  show("bramble_agent_pods", "Pods that the board is to run and that have not ended.", pods());
  show("bramble_agent_home_connected", "1 while the board is connected to a voter.", isConnected());
  show("bramble_board_faults", "Rows of the board's health table.", health.rows.length);
  show(
    "bramble_board_cpu_busy_seconds_total",
    "Time that the board's processors have worked, together.",
    cpu.busyMs / 1_000,
  );
  show("bramble_board_load1", "Load average over one minute.", load1);
  show("bramble_board_memory_used_bytes", "Memory in use that the kernel cannot reclaim at once.", memory.usedBytes);
  show("bramble_board_memory_bytes", "Memory of the board.", memory.totalBytes);
  show("bramble_board_disk_used_bytes", "Used space of the file system with Bramble's data.", disk.usedBytes);
  show("bramble_board_disk_bytes", "Size of the file system of Bramble's data.", disk.totalBytes);
  show(
    "bramble_board_disk_life_used_percent",
    "Used lifetime of the disk with Bramble's data; NaN if the disk does not report it.",
    diskLifeUsedPercent,
  );
  show(
    "bramble_board_temperature_celsius",
    "Temperature of the CPU; NaN if the board does not report it.",
    temperatureCelsius,
  );
  show(
    "bramble_board_under_voltage",
    "1 while the supply voltage is too low; NaN if the board does not report it.",
    underVoltage,
  );
  show("bramble_board_link_received_bytes_total", "Through the board's main interface.", link.receivedBytes);
  show("bramble_board_link_sent_bytes_total", "Through the board's main interface.", link.sentBytes);
  return registry.render([...healthFamilies(health), ...sources.flatMap((read) => read())]);
}

function healthFamilies({ rows, repairs }: AgentFigures["health"]): readonly MetricFamily[] {
  return [
    {
      name: "bramble_board_fault",
      help: "1 for each row of the board's health table.",
      samples: rows.map(({ part, reason, condition }) => ({ labels: { part, reason, condition }, value: 1 })),
    },
    {
      name: "bramble_board_repairs_total",
      help: "Repairs that a part of the board has made by itself.",
      samples: Array.from(repairs, ([part, value]) => ({ labels: { part }, value })),
    },
  ];
}
