/**
 * Checks that a schedule is in Kubernetes' dialect of cron, with its messages. The five fields (minute, hour, day of the month,
 * month, weekday) are each `*`, a number, a range, a list or a step. One word such as `@daily` may replace them.
 */

interface CronFields {
  /** The five fields as plain lists, which all dialects read alike. If neither day nor weekday is `*`, either may match. */
  readonly pattern: string;
  /** Whether it leaves out hours of the day, so that its times depend on the zone's hour. */
  readonly namesHours: boolean;
  /** Whether no year has its days, as with 30 February. */
  readonly isNever: boolean;
}

export type CronSchedule = CronFields | { readonly everySeconds: number };

interface Bounds {
  readonly first: number;
  readonly last: number;
  readonly names?: readonly string[];
}

const lengthMax = 256;
const monthNames = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const shortMonthDays: Readonly<Record<number, number>> = { 2: 29, 4: 30, 6: 30, 9: 30, 11: 30 };
const weekdayNames = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
const bounds = {
  minute: { first: 0, last: 59 },
  hour: { first: 0, last: 23 },
  day: { first: 1, last: 31 },
  month: { first: 1, last: 12, names: monthNames },
  weekday: { first: 0, last: 6, names: weekdayNames },
} as const satisfies Record<string, Bounds>;

const words: ReadonlyMap<string, string> = new Map([
  ["@yearly", "0 0 1 1 *"],
  ["@annually", "0 0 1 1 *"],
  ["@monthly", "0 0 1 * *"],
  ["@weekly", "0 0 * * 0"],
  ["@daily", "0 0 * * *"],
  ["@midnight", "0 0 * * *"],
  ["@hourly", "0 * * * *"],
]);

/** Parses a cron schedule. Returns an error message if the text is invalid. */
export function parseCronSchedule(text: string): CronSchedule | string {
  if (text.length > lengthMax) return `must be no more than ${lengthMax} characters`;
  if (text.startsWith("TZ=") || text.startsWith("CRON_TZ="))
    return "cannot use TZ or CRON_TZ in schedule, use timeZone field instead";
  if (text.startsWith("@every ")) return parseInterval(text.slice("@every ".length));
  if (text.startsWith("@") && !words.has(text)) return `unrecognized descriptor: ${text}`;
  const fields = (words.get(text) ?? text).split(/\s+/).filter((field) => field !== "");
  if (fields.length !== 5) return `expected exactly 5 fields, found ${fields.length}: [${fields.join(" ")}]`;
  const [minute = "", hour = "", day = "", month = "", weekday = ""] = fields;
  try {
    const minutes = parseField(minute, bounds.minute);
    const hours = parseField(hour, bounds.hour);
    const days = parseField(day, bounds.day);
    const months = parseField(month, bounds.month);
    const weekdays = parseField(weekday, bounds.weekday);
    return {
      pattern: [minutes, hours, isWildcard(day) ? "*" : days, months, isWildcard(weekday) ? "*" : weekdays].join(" "),
      namesHours: hours.length < 24,
      isNever: isWildcard(weekday) && months.every((each) => Math.min(...days) > (shortMonthDays[each] ?? 31)),
    };
  } catch (error) {
    if (error instanceof ScheduleError) return error.message;
    throw error;
  }
}

class ScheduleError extends Error {}

function isWildcard(field: string): boolean {
  return field.split(",").some((part) => /^[*?](\/1)?$/.test(part));
}

function parseField(field: string, within: Bounds): number[] {
  return [...new Set(field.split(",").flatMap((part) => expandRange(part, within)))];
}

function expandRange(part: string, within: Bounds): number[] {
  const [range = "", stepText, ...rest] = part.split("/");
  if (rest.length > 0) throw new ScheduleError(`too many slashes: ${part}`);
  const step = stepText === undefined ? 1 : parseNumber(stepText, part);
  if (step === 0) throw new ScheduleError(`step of range should be a positive number: ${part}`);
  const [first, last] = parseRangeBounds(range, stepText !== undefined, within, part);
  if (first < within.first)
    throw new ScheduleError(`beginning of range (${first}) below minimum (${within.first}): ${part}`);
  if (last > within.last) throw new ScheduleError(`end of range (${last}) above maximum (${within.last}): ${part}`);
  if (first > last) throw new ScheduleError(`beginning of range (${first}) beyond end of range (${last}): ${part}`);
  return Array.from({ length: Math.floor((last - first) / step) + 1 }, (_, index) => first + index * step);
}

function parseRangeBounds(range: string, hasStep: boolean, within: Bounds, part: string): [number, number] {
  if (range === "*" || range === "?") return [within.first, within.last];
  const [firstText = "", lastText, ...rest] = range.split("-");
  if (rest.length > 0) throw new ScheduleError(`too many hyphens: ${part}`);
  const first = parseNumberOrName(firstText, within, part);
  if (lastText !== undefined) return [first, parseNumberOrName(lastText, within, part)];
  // A start with a step, such as `5/15`, runs to the field's maximum.
  return [first, hasStep ? within.last : first];
}

function parseNumberOrName(text: string, within: Bounds, part: string): number {
  const index = within.names?.indexOf(text.toLowerCase()) ?? -1;
  return index < 0 ? parseNumber(text, part) : index + within.first;
}

function parseNumber(text: string, part: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new ScheduleError(`failed to parse int from ${text}: ${part}`);
}

const secondsOfUnits: Readonly<Record<string, number>> = { h: 3600, m: 60, s: 1 };

/** Parses the duration after `@every`, such as `1h30m`. */
function parseInterval(duration: string): CronSchedule | string {
  const parts = [...duration.matchAll(/(\d{1,6})([hms])/g)];
  const seconds = parts.reduce((sum, [, amount, unit = ""]) => sum + Number(amount) * (secondsOfUnits[unit] ?? 0), 0);
  const isWhole = parts.map(([text]) => text).join("") === duration;
  return isWhole && seconds > 0 ? { everySeconds: seconds } : `failed to parse duration @every ${duration}`;
}
