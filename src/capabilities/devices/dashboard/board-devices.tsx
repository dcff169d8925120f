/** Lists the devices that are plugged into a board. The board scans them when this view asks. */
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { listPluggedRows, PluggedTable } from "./plugged-table.tsx";
import { listDevices, mayScan, scanBoard } from "./read-devices.ts";

const everyMs = 10_000;

/** Renders nothing for users who may not query boards. */
export function BoardDevices({ node }: { readonly node: string }) {
  if (useIsAllowed({ ...mayScan, name: node }) !== true) return null;
  return (
    <section class="card" aria-labelledby="plugged">
      <h2 id="plugged">Devices</h2>
      <PolledTable node={node} />
    </section>
  );
}

async function readRows(api: KubeApi, node: string) {
  const [sightings, named] = await Promise.all([scanBoard(api, node), listDevices(api).catch(() => undefined)]);
  return listPluggedRows(sightings, named);
}

function PolledTable({ node }: { readonly node: string }) {
  const answer = useAnswer((api) => readRows(api, node), node, everyMs);
  return (
    <Answered answer={answer}>
      {(rows) =>
        rows.length === 0 ? (
          <Nothing>This board has no USB, serial, GPIO, video, sound or graphics devices.</Nothing>
        ) : (
          <PluggedTable label={`Devices of ${node}`} rows={rows} />
        )
      }
    </Answered>
  );
}
