/**
 * Releases up to 0.9.0 took every zone that `Intl` knows, such as `BST` for Bangladesh. Temporal knows only tzdata's names, so
 * these become the name of the zone by which they have run.
 */
import { z } from "zod";
import { findTimeZone } from "#api/rules/cron-job/time-zone.ts";
import type { ObjectStep } from "../step.ts";

const zoned = z.looseObject({ timeZone: z.string().refine((name) => findTimeZone(name) === undefined) });
const schedule = z.object({ spec: zoned });
const policy = z.object({ spec: z.looseObject({ hours: zoned }) });

export const timeZoneNames: ObjectStep = {
  format: 7,
  kinds: ["CronJob", "BackupSchedule", "BoardJob", "AlertReceiver", "RolloutPolicy"],
  migrateObject(object) {
    const scheduled = schedule.safeParse(object).data?.spec;
    if (scheduled !== undefined) return { ...object, spec: renameZone(scheduled) };
    const spec = policy.safeParse(object).data?.spec;
    return spec === undefined ? object : { ...object, spec: { ...spec, hours: renameZone(spec.hours) } };
  },
};

function renameZone(holder: z.infer<typeof zoned>) {
  try {
    const { timeZone } = new Intl.DateTimeFormat("en", { timeZone: holder.timeZone }).resolvedOptions();
    const bare = timeZone.replace("SystemV/", "");
    return { ...holder, timeZone: findTimeZone(bare) ?? bare.replace(/^\D+(\d+).*/, "Etc/GMT+$1") };
  } catch {
    return holder;
  }
}
