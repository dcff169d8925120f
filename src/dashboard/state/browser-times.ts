/** Shows times in the browser's time zone and language. */

export function formatLocalTime(timeMs: number): string {
  return new Date(timeMs).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });
}

/** Rewrites the RFC 3339 times in a message from the fleet. A time in a path or in a command's `key=value` stays. */
export function localizeTimes(message: string): string {
  return message.replace(/(?<= )\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g, (time) => formatLocalTime(Date.parse(time)));
}
