import { expect, it } from "vitest";
import { MetricRegistry } from "#lib/metrics.ts";
import { registerProcessMetrics } from "#platform/host/measurements/process-metrics.ts";
import { openMeteredVoter } from "#test/support/apiserver/metered-voter.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";

const sample = /^([a-z_]+)(?:\{((?:[a-z_]+="(?:[^"\\\n]|\\["\\n])*",?)+)\})? (-?[0-9.e+-]+|[+-]Inf|NaN)$/;

it("is shown to the administrator alone, and every line parses", async () => {
  const registry = new MetricRegistry();
  registerProcessMetrics(registry);
  const voter = await openMeteredVoter(registry);
  const https = await TestHttps.open(0, registry);
  try {
    await voter.transact({ compares: [], mutations: [{ type: "put", key: "/registry/a", value: "1" }] });
    const { status, headers, bytes } = await https.ask("/metrics");
    expect([status, headers["content-type"]]).toEqual([200, "text/plain; version=0.0.4; charset=utf-8"]);
    const lines = bytes.toString().split("\n").filter(Boolean);
    for (const line of lines) expect(line.startsWith("# ") || sample.test(line), line).toBe(true);
    const value = (name: string) => Number(lines.find((line) => line.startsWith(`${name} `))?.split(" ")[1]);
    expect(value("bramble_raft_is_leader")).toBe(1);
    expect(value("bramble_raft_term")).toBeGreaterThan(0);
    expect(value("bramble_raft_leader_changes_total")).toBe(1);
    expect(value("bramble_raft_applied_lag_entries")).toBe(0);
    expect(value("bramble_commit_duration_seconds_count")).toBe(1);
    expect(value("bramble_proposals_failed_total")).toBe(0);
    expect(value("bramble_log_write_duration_seconds_count")).toBeGreaterThan(0);
    expect(value("bramble_log_segments")).toBe(1);
    expect(value("bramble_log_bytes")).toBe(64 * 1024);
    expect(value('bramble_snapshot_bytes{direction="sent"}')).toBe(0);
    expect(value("process_resident_memory_bytes")).toBeGreaterThan(10_000_000);
    expect(value("process_cpu_seconds_total")).toBeGreaterThan(0);
    expect((await https.ask("/metrics", { as: https.board })).status).toBe(403);
    expect((await https.ask("/metrics", { as: undefined })).status).toBe(403);
  } finally {
    await https.server.close();
    await voter.close();
  }
});
