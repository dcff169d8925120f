/** A moment, an application and a summary of problems, for the tests of `attention`. */

import type { RolloutTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import type { AttentionPlan } from "#telemetry/attention/plan.ts";
import type { Application } from "#telemetry/verdicts/application.ts";

export const nowMs = Date.UTC(2026, 10, 30, 8, 0, 0);
export const now = new Date(nowMs).toISOString();
export const ago = (minutes: number) => new Date(nowMs - minutes * 60_000).toISOString().replace(".000", "");

export const summary = (plan: AttentionPlan) =>
  Array.from(plan.attentions, ([id, { severity, since }]) => `${id} ${severity} ${since}`);

export const application = (rest: Partial<Application>, telemetry: Partial<RolloutTelemetry> = {}): Application => ({
  resource: "deployments",
  kind: "Deployment",
  namespace: "shop",
  name: "till",
  metadata: { name: "till", namespace: "shop" },
  canUndo: true,
  conditions: [],
  verdict: { state: "Updating" },
  running: 0,
  offline: [],
  untilMs: undefined,
  pods: [],
  podLabels: { app: "till" },
  rollout: {
    uid: "u",
    desired: 1,
    updated: 1,
    ready: 0,
    available: 0,
    complete: false,
    images: [],
    created: now,
    ...telemetry,
  },
  ...rest,
});
