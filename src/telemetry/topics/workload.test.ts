import { expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { autoscalerResource } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { hashLabel, templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { makeDaemonSet, makePod, readyConditions } from "#test/support/client/objects.ts";
import { autoscalerTelemetry } from "./autoscaler.ts";
import { daemonSetTelemetry } from "./daemon-set.ts";
import { cronJobTelemetry, deploymentTelemetry, jobTelemetry, statefulSetTelemetry } from "./workload.ts";

const reasonWith = (...conditions: object[]) =>
  deploymentTelemetry(
    parseOrRefuse(deploymentResource, {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "till", namespace: "shop" },
      spec: {
        selector: { matchLabels: { app: "till" } },
        template: { metadata: { labels: { app: "till" } }, spec: { containers: [{ name: "till", image: "till" }] } },
      },
      status: { conditions },
    }),
  ).reason;

it("says why a Deployment does not get on, and nothing while it does", () => {
  const progressing = { type: "Progressing", status: "True", reason: "ReplicaSetUpdated", message: "" };
  const overdue = { ...progressing, status: "False", reason: "ProgressDeadlineExceeded" };
  const failure = { type: "ReplicaFailure", status: "True", reason: "FailedCreate", message: "exceeded quota: small" };
  expect(reasonWith(progressing)).toBeUndefined();
  expect(reasonWith(overdue)).toContain("within the progress deadline");
  expect(reasonWith(overdue, failure)).toBe("exceeded quota: small");
});

const podSpec = { containers: [{ name: "main", image: "main:1" }], restartPolicy: "Never" };

it("takes a StatefulSet as rolled out when the pods above its partition are updated", () => {
  const withUpdated = (updatedReplicas: number) =>
    statefulSetTelemetry(
      parseOrRefuse(statefulSetResource, {
        apiVersion: "apps/v1",
        kind: "StatefulSet",
        metadata: { name: "db", namespace: "shop" },
        spec: {
          replicas: 3,
          serviceName: "db",
          selector: { matchLabels: { app: "db" } },
          template: { metadata: { labels: { app: "db" } }, spec: { containers: podSpec.containers } },
          updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition: 2 } },
        },
        status: {
          replicas: 3,
          readyReplicas: 3,
          availableReplicas: 3,
          updatedReplicas,
          currentRevision: "db-1",
          updateRevision: "db-2",
        },
      }),
    ).complete;
  expect([withUpdated(0), withUpdated(1)]).toEqual([false, true]);
});

it("says why a Job failed, and which CronJob started it", () => {
  const conditions = [{ type: "Failed", status: "True", reason: "BackoffLimitExceeded", message: "too many" }];
  const owner = { apiVersion: "batch/v1", kind: "CronJob", name: "backup", uid: "1", controller: true };
  const job = parseOrRefuse(jobResource, {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "backup-1", namespace: "shop", ownerReferences: [owner] },
    spec: { template: { spec: podSpec } },
    status: { conditions },
  });
  const expected = { complete: false, reason: "too many", owner: { resource: "cronjobs", name: "backup" } };
  expect(jobTelemetry(job)).toMatchObject(expected);
});

it.each([
  [false, "2026-01-02T02:00:00Z"],
  [true, undefined],
])("tells the next run of a CronJob unless it is suspended (%s)", (suspend, nextRun) => {
  const cronJob = parseOrRefuse(cronJobResource, {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: { name: "backup", namespace: "shop" },
    spec: {
      schedule: "0 3 * * *",
      timeZone: "Europe/Berlin",
      suspend,
      jobTemplate: { spec: { template: { spec: podSpec } } },
    },
    status: { lastScheduleTime: "2026-01-01T02:00:00Z" },
  });
  const { schedule, suspended } = cronJobTelemetry(cronJob, Date.parse("2026-01-01T12:00:00Z"));
  expect(suspended).toBe(suspend);
  expect(schedule).toEqual({
    cron: "0 3 * * *",
    timeZone: "Europe/Berlin",
    lastRun: "2026-01-01T02:00:00Z",
    ...(nextRun !== undefined && { nextRun }),
  });
});

it("shows an autoscaler with its bounds, its metrics and what hinders it", () => {
  const autoscaler = parseOrRefuse(autoscalerResource, {
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { name: "till", namespace: "shop" },
    spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "till" }, maxReplicas: 4 },
    status: { desiredReplicas: 1, conditions: [{ type: "ScalingActive", status: "False", message: "no metrics" }] },
  });
  const expected = { name: "till", min: 1, max: 4, metrics: "cpu: <unknown>/80%", reason: "no metrics" };
  expect(autoscalerTelemetry(autoscaler)).toEqual(expected);
});

it("begins a DaemonSet's rollout with no board updated, although its status still counts the last one", () => {
  const plain = makeDaemonSet("kiosk");
  const counts = { desiredNumberScheduled: 27, updatedNumberScheduled: 27, numberAvailable: 27 };
  const set = { ...plain, status: { ...plain.status, ...counts } };
  const boards = Array.from({ length: 27 }, (_, index) => `b${index}`);
  const withPodsOf = (version: string) => {
    const pods = boards.map((nodeName) => {
      const pod = makePod(nodeName, { spec: { nodeName }, status: { phase: "Running", conditions: readyConditions } });
      return { ...pod, metadata: { ...pod.metadata, labels: { [hashLabel]: version } } };
    });
    const targets = boards.map((node) => ({ node }));
    return daemonSetTelemetry({ set, pods, nodes: [], nowMs: 0, isAway: () => false }, targets);
  };
  expect(withPodsOf("earlier")).toMatchObject({ desired: 27, updated: 0, complete: false });
  expect(withPodsOf(templateHash(set))).toMatchObject({ desired: 27, updated: 27 });
});
