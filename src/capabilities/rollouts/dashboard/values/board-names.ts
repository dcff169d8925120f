import { boardsByName, hidden, podsByName } from "#dashboard/store.ts";

/** The boards that can be chosen for a value. A user who may not see boards gets those that run the user's pods. */
export function listBoardNames(): readonly string[] {
  if (!hidden.value.has("nodes")) return boardsByName.value.map(({ node }) => node);
  return [...new Set(podsByName.value.flatMap(({ node }) => node ?? []))].sort();
}
