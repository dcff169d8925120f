import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { z } from "zod";
import { RequestMeters } from "#apiserver/metrics/request-meters.ts";
import { Controller } from "#client/controller.ts";
import { registerTelemetryMetrics, registerVerdictMetrics } from "#daemon/voter/voter-telemetry.ts";
import { silentLogger } from "#lib/logger.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { HealthTable } from "#lib/parts/health-table.ts";
import { seededRandom } from "#lib/random.ts";
import { boardGauge } from "#platform/host/measurements/board-gauge.ts";
import { renderBoardMetrics } from "#platform/host/measurements/board-metrics.ts";
import { openMeteredVoter } from "#test/support/apiserver/metered-voter.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

const root = new URL("../../", import.meta.url);
const read = (path: string) => readFileSync(new URL(path, root), "utf8");
const dashboardSchema = z.object({
  panels: z.array(z.object({ title: z.string(), targets: z.array(z.object({ expr: z.string() })) })),
});

/** Every family that voters and boards show, by the code that shows it. */
async function shownNames(): Promise<ReadonlySet<string>> {
  const clock = new VirtualClock();
  const registry = new MetricRegistry();
  new RequestMeters(registry, clock, () => []).begin({ method: "GET", url: "/api" } as IncomingMessage)(200);
  registerTelemetryMetrics(registry, { readerCount: 0, messagesSent: 0 }, { connected: new Set() });
  registerVerdictMetrics(registry, { overview: () => ({ applications: [], attention: [], claims: [] }) });
  const environment = { clock, random: seededRandom(1), log: silentLogger, metrics: registry };
  new Controller({ ...environment, name: "test", reconcile: async () => ({ kind: "done" }) });
  const board = await renderBoardMetrics(boardGauge("/tmp"), {
    pods: () => 0,
    isConnected: () => true,
    health: new HealthTable(clock),
  });
  const voter = await openMeteredVoter(registry);
  const text = `${await registry.render()}${board}`;
  await voter.close();
  return new Set(Array.from(text.matchAll(/^# TYPE (\S+) /gm), ([, name]) => name ?? ""));
}

it("every metric that the Grafana dashboard names is one that voters or boards show", async () => {
  const names = await shownNames();
  const { panels } = dashboardSchema.parse(JSON.parse(read("config/grafana/bramble-fleet.json")));
  expect(panels.length).toBeGreaterThan(10);
  for (const { title, targets } of panels) {
    for (const { expr } of targets) {
      const named = Array.from(expr.matchAll(/\b(?:bramble|process)_[a-z0-9_]+/g), ([name]) => name);
      expect(named, title).not.toEqual([]);
      for (const name of named) expect(names, `${title}: ${name}`).toContain(name.replace(/_bucket$/, ""));
    }
  }
});

it("the scrape configuration leads to what voters answer", () => {
  const { scrape_configs: jobs } = parse(read("config/prometheus/bramble.yml"));
  expect(jobs.map(({ job_name: name }: { job_name: string }) => name)).toEqual([
    "bramble-voters",
    "bramble-boards",
    "kubelet",
  ]);
});

it("the Telegraf sample stores a measurement with its own time, because a retained one may be old", () => {
  const [, sample = ""] = /\*\*Telegraf\*\*.*?```toml(.*?)```/s.exec(read("docs/mqtt.md")) ?? [];
  const [, key = ""] = /timestamp_key = "(\w+)"/.exec(sample) ?? [];
  expect(JSON.parse(read("config/telemetry-schemas/node-metrics.schema.json")).properties[key]).toMatchObject({
    format: "date-time",
  });
  expect(sample, "RFC 3339, as Go writes a layout").toContain('timestamp_format = "2006-01-02T15:04:05Z07:00"');
  expect(sample, "Telegraf takes no time from an excluded key").not.toContain("excluded_keys");
});
