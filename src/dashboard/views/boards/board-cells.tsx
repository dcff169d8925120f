/** What both tables of boards have: the button for a new board, and the cells for a name and a temperature. */
import { isSignalWeak } from "#protocol/telemetry/board-connection.ts";
import { mayInvite } from "../../link/may-invite.ts";
import { useIsAllowed } from "../../parts/actions.tsx";
import { Badge } from "../../parts/figures.tsx";
import { hrefOf } from "../../routes.ts";
import type { BoardRow } from "../../state/board-rows.ts";

export function AddBoardButton() {
  if (useIsAllowed(mayInvite) !== true) return null;
  return (
    <a class="button" href={hrefOf({ view: "add-board" })}>
      Add a board
    </a>
  );
}

export function NameCell({ row: { node, status, metrics } }: { readonly row: BoardRow }) {
  const isWeak = isSignalWeak(metrics?.connection);
  return (
    <td class="cell-name">
      <a class="stretched" href={hrefOf({ view: "board", node })}>
        {node}
      </a>
      {status?.leader === true && <Badge tone="busy">leader</Badge>}
      {status?.voter === true && !status.leader && <Badge tone="quiet">voter</Badge>}
      {status?.cordoned === true && <Badge tone="warning">cordoned</Badge>}
      {metrics?.connection?.kind === "wifi" && (
        <Badge tone={isWeak ? "warning" : "quiet"}>{isWeak ? "weak Wi-Fi" : "Wi-Fi"}</Badge>
      )}
    </td>
  );
}

export function Temperature({ row: { metrics, marks } }: { readonly row: BoardRow }) {
  const celsius = metrics?.temperatureCelsius;
  if (celsius === undefined) return <span class="nothing">–</span>;
  return <span class={marks.includes("hot") ? "tone-warning is-toned" : ""}>{Math.round(celsius)} °C</span>;
}
