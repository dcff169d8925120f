import type { MetricRegistry } from "#lib/metrics.ts";

/** Metrics of this process, under the usual Prometheus names. */
export function registerProcessMetrics(registry: MetricRegistry): void {
  registry.collect("process_resident_memory_bytes", "Memory that the process holds.", () => process.memoryUsage.rss());
  registry.collect(
    "nodejs_heap_size_used_bytes",
    "Memory of the process's objects, including garbage that is not collected yet.",
    () => process.memoryUsage().heapUsed,
  );
  registry.collect(
    "nodejs_external_memory_bytes",
    "Memory of the process's buffers.",
    () => process.memoryUsage().external,
  );
  registry.collect("process_cpu_seconds_total", "Processor time that the process has used.", () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000_000;
  });
  const startSeconds = performance.timeOrigin / 1_000;
  registry.collect("process_start_time_seconds", "When the process started, since 1970.", () => startSeconds);
}
