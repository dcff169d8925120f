/** Adds each BoardJob's topic, and its problems. */
import { objectKey } from "#client/object-cache.ts";
import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { namespacedName } from "#telemetry/topics/topic-of.ts";
import { type BoardJob, boardJobResource } from "../../contract/board-job.ts";
import { buildRunTable, type HeldReports } from "../../contract/run-table.ts";
import { findJobTroubles } from "./job-troubles.ts";
import { buildTopicPayload } from "./topic-payload.ts";

export function boardJobsTelemetry(reports: HeldReports): TelemetryExtension {
  return ({ follow, republish, boards }) => {
    const jobs = follow(boardJobResource, (job) => [topicOf(job)]);
    reports.onChange((uid) => republish(jobs.list().flatMap((job) => (job.metadata.uid === uid ? topicOf(job) : []))));
    const listRows = (job: BoardJob) =>
      buildRunTable(job, {
        reportOf: (board, uid) => reports.reportOf(board, uid),
        isOnline: (board) => boards.presenceOf(board).state === "online",
        withLogs: false,
      }).boards;
    return {
      findInFleet(found) {
        for (const job of jobs.values()) findJobTroubles(job, found);
      },
      listOwnTopics: () => jobs.list().map(topicOf),
      ownPayload(topic) {
        const job = topic.about === "boardJob" ? jobs.get(objectKey({ metadata: topic })) : undefined;
        return job && buildTopicPayload(job, listRows(job));
      },
    };
  };
}

function topicOf({ metadata }: BoardJob): TelemetryTopic {
  return { about: "boardJob", ...namespacedName(metadata) };
}
