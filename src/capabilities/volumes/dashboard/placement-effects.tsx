/** Explains what a change of an application's boards means for its claims, each of which is on one board. */
import type { PlacementChange } from "#dashboard/extension.tsx";
import { useApplicationClaims } from "#dashboard/parts/use-application-claims.ts";
import { isLost } from "./claim-safety.tsx";

export function PlacementEffects({ workload, isExcluded }: PlacementChange) {
  const { used, trouble } = useApplicationClaims([workload]);
  if (trouble !== undefined) return <p class="notice tone-warning">The effects on claims are unknown. {trouble}</p>;
  return (
    <>
      {used.map(({ namespace, name, node }) => {
        if (node === undefined) return null;
        const remedy = findRemedy(`${name} -n ${namespace}`, node, isExcluded(node));
        return (
          <p key={name} class={remedy === undefined ? "notice tone-quiet" : "notice tone-warning"}>
            The claim {name} is on {node}, and this form does not move it. Its pods can run only there. {remedy}
          </p>
        );
      })}
    </>
  );
}

/** Returns undefined if the pods can run on the claim's board. */
function findRemedy(claimArguments: string, board: string, isExcluded: boolean): string | undefined {
  if (isLost(board))
    return `The fleet has no contact with ${board}. After saving, promote a copy or restore a backup under Data safety.`;
  if (!isExcluded) return undefined;
  return `Your choice leaves ${board} out, so they wait until you move the data: bramble volume move ${claimArguments} --to BOARD`;
}
