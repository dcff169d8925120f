import { FieldError } from "#lib/errors.ts";

export function isZoneOfBrowser(timeZone: string): boolean {
  try {
    new Intl.DateTimeFormat("en", { timeZone });
    return true;
  } catch {
    return false;
  }
}

/** Reads a form's field `timeZone`; undefined if it is empty. The API also refuses the few names that only browsers know. */
export function readTimeZone(text: string): string | undefined {
  const name = text.trim();
  if (name === "" || isZoneOfBrowser(name)) return name || undefined;
  throw new FieldError("timeZone", "Enter a time zone such as Europe/Berlin, or leave the field empty.");
}
