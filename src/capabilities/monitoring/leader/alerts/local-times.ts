/** Writes the times of alerts for a reader in the receiver's time zone. Pure. */

import { timeZoneAnnotation } from "#api/board-labels.ts";
import type { Node } from "#api/kinds/node.ts";
import { isTimeZone, zonedTime } from "#api/rules/cron-job/time-zone.ts";

export interface LocalClock {
  /** A name such as `Europe/Berlin`. */
  readonly zoneName: string;
  readonly nowMs: number;
}

const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/** Returns the receiver's zone, or else that of most boards. Boards in UTC do not count: their zone was rarely chosen. */
export function chooseTimeZone(wanted: string | undefined, nodes: readonly Node[]): string {
  const names = nodes.flatMap(({ metadata }) => metadata.annotations?.[timeZoneAnnotation] ?? []).sort();
  const byFrequency = Array.from(Map.groupBy(names, (name) => name))
    .sort(([, one], [, other]) => other.length - one.length)
    .map(([name]) => name)
    .filter((name) => !/^(Etc\/)?(UTC|GMT)$/.test(name));
  return [wanted ?? "", ...byFrequency].find(isTimeZone) ?? "UTC";
}

/** Formats a time as `14:02`, or as `30 Dec 14:02` if it is not today. */
export function formatClockTime(time: string, { zoneName, nowMs }: LocalClock): string {
  const local = zonedTime(Date.parse(time), zoneName);
  const clock = local.toPlainTime().toString({ smallestUnit: "minute" });
  const isToday = local.toPlainDate().equals(zonedTime(nowMs, zoneName).toPlainDate());
  return isToday ? clock : `${local.day} ${months[local.month - 1]} ${clock}`;
}

/** Formats `America/New_York` as `New York time`. A zone without a city, such as `UTC`, keeps its name. */
export function formatZoneName({ zoneName }: LocalClock): string {
  const city = /^(?!Etc\/).+\/([^/]+)$/i.exec(zoneName)?.[1];
  return city === undefined ? zoneName : `${city.replaceAll("_", " ")} time`;
}
