import { expect, it } from "vitest";
import { backupScheduleResource } from "./backup-schedule.ts";

function causesOf(spec: object) {
  const usual = { repository: "sftp:pi@nas:/backups", secretName: "backups" };
  const schedule = {
    apiVersion: "bramble.io/v1",
    kind: "BackupSchedule",
    metadata: { name: "a" },
    spec: { ...usual, ...spec },
  };
  return backupScheduleResource.validate(backupScheduleResource.schema.parse(schedule));
}

it.each<[object, string | undefined]>([
  [{ repository: "/mnt/usb/my backups", board: "shed" }, undefined],
  [{ repository: "sftp:pi@nas:backups@home" }, undefined],
  [{ repository: "sftp://pi@[fd00::1]:2222//srv/backups" }, undefined],
  [{ repository: "s3:http://192.168.1.5:9000/bucket/home" }, undefined],
  [{ repository: "s3:s3.example/bucket" }, undefined],
  [{ repository: "/mnt/usb/backups" }, "spec.board"],
  [{ repository: "/mnt/usb/../backups", board: "shed" }, "spec.repository"],
  [{ repository: "backups" }, "spec.repository"],
  [{ repository: "rclone:remote:backups" }, "spec.repository"],
  [{ repository: "sftp:nas:/backups" }, "spec.repository"],
  [{ repository: "sftp:-oProxyCommand=x@nas:/backups" }, "spec.repository"],
  [{ repository: "sftp://pi@nas:70000//backups" }, "spec.repository"],
  [{ repository: "s3:https://s3.example" }, "spec.repository"],
  [{ schedule: "daily" }, "spec.schedule"],
  [{ schedule: "0 3 30 2 *" }, "spec.schedule"],
  [{ timeZone: "Berlin" }, "spec.timeZone"],
  [{ keep: { last: 0 } }, "spec.keep.last"],
  [{ claims: { namespaces: ["Shop"] } }, "spec.claims.namespaces[0]"],
  [{ maxPauseSeconds: 61 }, "spec.maxPauseSeconds"],
])("a schedule with %j is refused at %s", (spec, field) => {
  expect(causesOf(spec).map((cause) => cause.field)).toEqual(field === undefined ? [] : [field]);
});

it.each(["sftp://pi:hunter2@nas//backups", "s3:https://key:hunter2@s3.example/bucket"])(
  "the refusal of %s does not repeat the password",
  (repository) => {
    expect(causesOf({ repository }).map(({ message }) => message)).toEqual([
      "Forbidden: must not contain a password: put it into the Secret",
    ]);
  },
);
