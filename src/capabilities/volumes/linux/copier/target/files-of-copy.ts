import { FileCalls } from "../file-calls.ts";
import { Place } from "./place.ts";

/** Finishes the journal of a copy that is no longer updated. Returns its files' directory if it is complete. */
export async function filesOfCopy(directory: string): Promise<string | undefined> {
  using calls = new FileCalls();
  const place = new Place(directory);
  await place.recoverJournal(calls);
  return (await place.read()) === undefined ? undefined : place.files;
}
