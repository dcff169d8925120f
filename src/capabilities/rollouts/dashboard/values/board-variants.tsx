/** The ConfigMaps and Secrets that have other values on one board. Shows nothing if there are none. */

import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { BoardState } from "#dashboard/state/fleet-state.ts";
import { seenNamespaces } from "#dashboard/store.ts";
import { selectsBoard, variantBaseName } from "../../contract/values/variant.ts";
import { listVariants } from "./read-family.ts";

export function BoardVariants({ board: { node, status } }: { readonly board: BoardState }) {
  const board = { name: node, labels: status?.labels };
  const namespaces = seenNamespaces.value;
  const { value = [] } = useAnswer((api) => listVariants(api, namespaces), `${namespaces}`);
  const own = value
    .filter((variant) => selectsBoard(variant, board))
    .map(({ resource, metadata }) => ({
      resource,
      namespace: metadata.namespace,
      name: variantBaseName({ metadata }) ?? "",
      variant: metadata.name,
    }));
  const byBase = Map.groupBy(own, ({ variant: _, ...base }) => hrefOf({ view: "config", ...base, board: board.name }));
  if (byBase.size === 0) return null;
  return (
    <section class="card" aria-labelledby="board-values">
      <h2 id="board-values">Values for this board</h2>
      <ul class="variants">
        {Array.from(byBase, ([href, variants]) => (
          <li key={href}>
            {variants[0]?.resource === "secrets" ? "Secret" : "ConfigMap"}{" "}
            <a href={href}>
              {variants[0]?.namespace}/{variants[0]?.name}
            </a>
            , with {variants.map(({ variant }) => variant).join(", ")}
          </li>
        ))}
      </ul>
    </section>
  );
}
