import { expect, it } from "vitest";
import { isOfWorkload, unknownOwner } from "./log-runs.ts";

it.each([
  ["deployments/web", "deployments/web", true],
  ["deployments/web", "deployments/web-admin", false],
  ["deployments/web", "pods/web-fkjhllgfkc-pgz9g", false],
  ["cronjobs/backup", "jobs/backup-29971234", true],
  ["cronjobs/backup", "jobs/backup-photos-29971234", false],
  ["deployments/web", `${unknownOwner}/web-fkjhllgfkc-pgz9g`, true],
  ["deployments/web", `${unknownOwner}/web-admin-fkjhllgfkc-pgz9g`, false],
  ["statefulsets/db", `${unknownOwner}/db-0`, true],
  ["daemonsets/tick", `${unknownOwner}/tick-9vqf9`, true],
  ["cronjobs/backup", `${unknownOwner}/backup-29971234-9vqf9`, true],
])("%s has the logs of %s: %s", (workload, owner, expected) => {
  const parts = (text: string) => ({ resource: text.split("/")[0] ?? "", name: text.split("/")[1] ?? "" });
  expect(isOfWorkload(parts(workload), parts(owner))).toBe(expected);
});
