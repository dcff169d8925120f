import type { MetricFamily, Sample } from "./metrics.ts";

export const metricsContentType = "text/plain; version=0.0.4; charset=utf-8";

/**
 * Prometheus' text format, version 0.0.4 (prometheus.io/docs/instrumenting/exposition_formats). Without `measuredMs`, in
 * milliseconds since 1970, samples count as of the scrape.
 */
export function renderMetrics(families: readonly MetricFamily[], measuredMs?: number): string {
  const time = measuredMs === undefined ? "" : ` ${Math.round(measuredMs)}`;
  const lines = families.flatMap(({ name, help, type, samples }) => [
    `# HELP ${name} ${help.replaceAll("\\", "\\\\").replaceAll("\n", "\\n")}`,
    `# TYPE ${name} ${type}`,
    ...samples.map((sample) => `${name}${sample.suffix}${renderLabels(sample)} ${renderValue(sample.value)}${time}`),
  ]);
  return `${lines.join("\n")}\n`;
}

function renderLabels({ labels }: Sample): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escapeLabel(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}

function renderValue(value: number): string {
  if (Number.isNaN(value)) return "NaN";
  if (Number.isFinite(value)) return String(value);
  return value > 0 ? "+Inf" : "-Inf";
}
