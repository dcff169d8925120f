/** Time zones by their names, such as `Europe/Berlin`, with the rules that Node carries. Not for pages: browsers may lack Temporal. */

/** The local date and time of a moment. Throws `RangeError` if the zone is unknown. */
export function zonedTime(atMs: number, timeZone: string): Temporal.ZonedDateTime {
  return Temporal.Instant.fromEpochMilliseconds(Math.floor(atMs)).toZonedDateTimeISO(timeZone);
}

/** The usual spelling of a zone's name or offset; undefined if the zone is unknown. */
export function findTimeZone(name: string): string | undefined {
  try {
    return zonedTime(0, name).timeZoneId;
  } catch {
    return undefined;
  }
}

/** Whether tzdata has the name, in this spelling. An offset such as `+01:00` is no name. */
export function isTimeZone(name: string): boolean {
  return /^[A-Z]/.test(name) && findTimeZone(name) === name;
}
