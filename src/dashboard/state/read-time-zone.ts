import { FieldError } from "#lib/errors.ts";

/** The browser's name of a time zone; undefined if it does not know the zone. */
export function findBrowserZone(timeZone: string): string | undefined {
  try {
    return new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
  } catch {
    return undefined;
  }
}

/**
 * Reads a form's field `timeZone`, and corrects its capitals; undefined if it is empty. The API also refuses the few
 * names that only browsers know.
 */
export function readTimeZone(text: string): string | undefined {
  const name = text.trim();
  if (name === "") return undefined;
  const known = /^[a-z]/i.test(name) ? findBrowserZone(name) : undefined;
  if (known === undefined)
    throw new FieldError("timeZone", "Enter a time zone such as Europe/Berlin, or leave the field empty.");
  if (known.toLowerCase() === name.toLowerCase()) return known;
  // Some browsers answer with an old name that boards lack, such as Europe/Kiev for Europe/Kyiv.
  return name.replace(/(^|[/_])[a-z]/g, (start) => start.toUpperCase());
}
