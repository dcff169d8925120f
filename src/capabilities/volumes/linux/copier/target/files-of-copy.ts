import { FileCalls } from "../file-calls.ts";
import { Place } from "./place.ts";

/** For a copy that gets no more passes: finishes its journal, and returns its files' directory if it is complete. */
export async function filesOfCopy(directory: string): Promise<string | undefined> {
  using calls = new FileCalls();
  const place = new Place(directory);
  await place.settle(calls);
  return (await place.read()) === undefined ? undefined : place.files;
}
