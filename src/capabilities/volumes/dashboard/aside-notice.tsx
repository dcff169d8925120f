/** Explains a claim with data that a restore or a failover has put aside. */
import { apiPath } from "#api/api-path.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { ClaimState } from "#dashboard/state/fleet-state.ts";
import { asideOfAnnotation } from "../contract/volume-names.ts";

/** Renders nothing for any other claim. */
export function AsideNotice({ claim: { namespace, name } }: { readonly claim: ClaimState }) {
  const path = apiPath({ namespace, resource: "persistentvolumeclaims", name });
  const original = useAnswer((api) => readObject(api.send, path), "").value?.metadata.annotations?.[asideOfAnnotation];
  if (original === undefined) return null;
  return (
    <p class="notice tone-quiet">
      This claim has earlier data of {original}, which may have changes that {original} lacks. Delete it once you no
      longer need them.
    </p>
  );
}
