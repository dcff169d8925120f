/** The fleet's devices. `#/hardware/BOARD/PATH` is the form that names one. */
import { useSignal } from "@preact/signals";
import { listTemplates } from "#dashboard/link/list-templates.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { Filter, Page } from "#dashboard/parts/page.tsx";
import { type Answer, Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { boardsByName, isLoaded, seenNamespaces } from "#dashboard/store.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { NamedTable } from "./named-table.tsx";
import { listPluggedRows, PluggedTable } from "./plugged-table.tsx";
import { listDevices, mayScan, type Scan, type ShownDevice, scanBoards } from "./read-devices.ts";

const NamingForm = onDemand(() => import("./naming-form.tsx").then((code) => code.NamingForm));

const everyMs = 5_000;
const shownMax = 200;
const causesMax = 5;

export function DevicesView({ path: [board, path] }: { readonly path: readonly string[] }) {
  const changes = useSignal(0);
  const scans = useSignal(0);
  const named = useAnswer(listDevices, `${board} ${changes.value}`, everyMs);
  const isScanAllowed = useIsAllowed(mayScan);
  const online = boardsByName.value.flatMap(({ node, status }) => (status?.state === "online" ? node : []));
  const canScan = isScanAllowed === true && isLoaded.value;
  // Every board is asked, also on a metered link, so the scan is repeated only on request.
  const scan = useAnswer(async (api) => (canScan ? scanBoards(api, online) : undefined), `${canScan} ${scans.value}`);
  const refusal =
    isScanAllowed === false ? { trouble: "Your roles do not allow asking boards for their devices." } : {};
  const plugged: Answer<Scan> = scan.value === undefined ? refusal : { value: scan.value };

  if (board !== undefined && path !== undefined) {
    return (
      <Page title="Name a device" back={{ to: { view: "added", name: "hardware" }, label: "Devices" }}>
        <Answered answer={plugged}>
          {(found) => <NamingForm key={`${board} ${path}`} board={board} path={path} scan={found} />}
        </Answered>
      </Page>
    );
  }
  const rescan = canScan && (
    <button type="button" class="button" onClick={() => (scans.value += 1)}>
      Scan again
    </button>
  );
  return (
    <Page title="Devices" aside={rescan}>
      <section class="card" aria-labelledby="named-devices">
        <h2 id="named-devices">Named devices</h2>
        <Answered answer={named}>
          {(devices) => <NamedDevices devices={devices} onChanged={() => (changes.value += 1)} />}
        </Answered>
      </section>
      <section class="card" aria-labelledby="plugged-devices">
        <h2 id="plugged-devices">Plugged in</h2>
        <Answered answer={plugged}>{(found) => <PluggedDevices scan={found} named={named.value} />}</Answered>
      </section>
    </Page>
  );
}

function NamedDevices(props: { readonly devices: readonly ShownDevice[]; readonly onChanged: () => void }) {
  const namespaces = seenNamespaces.value;
  const { value } = useAnswer((api) => listTemplates(api, namespaces), `${namespaces}`);
  return <NamedTable {...props} templates={value} />;
}

function PluggedDevices({ scan, named }: { readonly scan: Scan; readonly named: readonly ShownDevice[] | undefined }) {
  const filter = useSignal("");
  const wanted = filter.value.trim().toLowerCase();
  const all = listPluggedRows(scan.sightings, named);
  const matching = all.filter(({ board, path, type, description, names = [] }) =>
    [board, path, type, description, ...names].some((text) => text.toLowerCase().includes(wanted)),
  );
  const offline = boardsByName.value.flatMap(({ node, status }) => (status?.state === "online" ? [] : node));
  const unknown = [
    ...(offline.length > 0 ? [{ boards: offline, why: "offline" }] : []),
    ...Array.from(
      Map.groupBy(scan.failures.keys(), (board) => scan.failures.get(board)),
      ([why, boards]) => ({ boards, why }),
    ),
  ];
  const others = unknown.slice(causesMax).flatMap(({ boards }) => boards);
  return (
    <div class="stack">
      {all.length > 0 && (
        <Filter label="Filter devices" value={filter.value} onChange={(text) => (filter.value = text)} />
      )}
      {matching.length > 0 ? (
        <PluggedTable label="Plugged devices" rows={matching.slice(0, shownMax)} showsBoards />
      ) : (
        <p class="quiet">{all.length > 0 ? "No devices match." : "No devices were found."}</p>
      )}
      {matching.length > shownMax && <p class="quiet">and {matching.length - shownMax} more: use the filter</p>}
      {unknown.slice(0, causesMax).map(({ boards, why }) => (
        <p key={why} class="notice tone-quiet">
          The devices of {formatBoardNames(boards)} are unknown: {why}
        </p>
      ))}
      {others.length > 0 && <p class="quiet">{formatBoardNames(others)} did not list their devices either.</p>}
    </div>
  );
}
