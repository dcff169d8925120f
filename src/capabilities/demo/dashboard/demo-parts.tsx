/** What only the demo's dashboard shows. */
import { administerFleet } from "#dashboard/link/administer-fleet.ts";
import { ActionButton } from "#dashboard/parts/actions.tsx";
import type { BoardState } from "#dashboard/state/fleet-state.ts";
import { session } from "#dashboard/store.ts";
import { type PlugRequest, plugPath } from "../contract/plug.ts";

export function DemoBanner() {
  return (
    <aside class="banner tone-busy" aria-label="Demo">
      <p>
        <strong>This is a demo.</strong> Its containers are simulated, so their addresses lead nowhere. Try pulling a
        board's plug.
      </p>
    </aside>
  );
}

export function PlugButton({ board: { node, status } }: { readonly board: BoardState }) {
  const body: PlugRequest = { board: node, isPluggedIn: status?.state !== "online" };
  return (
    <ActionButton
      label={body.isPluggedIn ? "Plug in" : "Pull the plug"}
      action={administerFleet}
      run={async () => session.value?.api.send({ method: "POST", path: plugPath, body })}
      done={body.isPluggedIn ? `${node} starts.` : `${node} has no power. The fleet will notice in a moment.`}
    />
  );
}
