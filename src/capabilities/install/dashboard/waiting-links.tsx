/** The ways from the pages of boards to the waiting list. */
import { administerFleet } from "#dashboard/link/administer-fleet.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { attention } from "#dashboard/store.ts";

export function ReplaceLink({ node }: { readonly node: string }) {
  if (useIsAllowed(administerFleet) !== true) return null;
  return (
    <a class="button" href={hrefOf({ view: "added", name: "waiting", path: [node] })}>
      Replace
    </a>
  );
}

export function WaitingNotice() {
  const problem = attention.value.get("waiting-boards");
  if (problem === undefined) return null;
  return (
    <p class="notice tone-warning">
      {problem.title}. <a href={hrefOf({ view: "added", name: "waiting" })}>Show the waiting list</a>
    </p>
  );
}
