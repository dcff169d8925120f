import { expect, it } from "vitest";
import { timeZoneNames } from "./05-time-zone-names.ts";

const { migrateObject } = timeZoneNames;
const objectOf = (kind: string, spec: object) => ({ apiVersion: "v1", kind, metadata: { name: "a" }, spec });

it.each([
  ["BST", "Asia/Dhaka"],
  ["SystemV/EST5EDT", "EST5EDT"],
  ["SystemV/EST5", "Etc/GMT+5"],
])("%s becomes %s", (stored, timeZone) => {
  const job = (timeZone: string) => objectOf("CronJob", { schedule: "@daily", timeZone });
  const policy = (timeZone: string) => objectOf("RolloutPolicy", { stages: [], hours: { switch: ["Sat"], timeZone } });
  expect(migrateObject(job(stored))).toEqual(job(timeZone));
  expect(migrateObject(policy(stored))).toEqual(policy(timeZone));
});

it.each(["Asia/Dhaka", "europe/berlin", "+01:00", undefined])("%s stays", (timeZone) => {
  const object = objectOf("BackupSchedule", { timeZone });
  expect(migrateObject(object)).toBe(object);
});
