/** Persistent volume claims with their boards, the trash, and the disk usage of all boards. */

import { Sections } from "#dashboard/extension.tsx";
import { BoardLink } from "#dashboard/parts/board-link.tsx";
import { Age, Ago, Badge, Meter } from "#dashboard/parts/figures.tsx";
import { LongName } from "#dashboard/parts/long-name.tsx";
import { MissingObject } from "#dashboard/parts/missing-object.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { applySortOrder, type Column, OrderedHeads } from "#dashboard/parts/ordered-table.tsx";
import { Nothing, Page, Tabs, type TabsProps } from "#dashboard/parts/page.tsx";
import { ShortList } from "#dashboard/parts/short-list.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { hasCurrentData } from "#dashboard/state/board-status.ts";
import type { BoardState, ClaimState } from "#dashboard/state/fleet-state.ts";
import { formatBytes, formatCount } from "#dashboard/state/format-values.ts";
import { usedFraction } from "#dashboard/state/metric-history.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { attention, boards, claims, currentMoment, hidden } from "#dashboard/store.ts";
import { sortByName } from "#lib/by-name.ts";
import { AsideNotice } from "./aside-notice.tsx";
import { ClaimActions } from "./claim-actions.tsx";
import { ClaimSafety, Copies } from "./claim-safety.tsx";
import { RetainedVolumes } from "./retained-volumes.tsx";
import { StorageTrash } from "./storage-trash.tsx";

const phaseTones: Readonly<Record<ClaimState["phase"], Tone>> = { Bound: "good", Pending: "busy", Lost: "bad" };

const FilesView = onDemand(() => import("./files/files-view.tsx").then((code) => code.FilesView));

export function StorageView({ path: [namespace = "", name, tab, ...names] }: { readonly path: readonly string[] }) {
  if (name === undefined) return <StorageOverview />;
  return (
    <ClaimPage namespace={namespace} name={name} fileNames={tab === "files" ? names.filter(Boolean) : undefined} />
  );
}

interface ClaimPageProps {
  readonly namespace: string;
  readonly name: string;
  /** The path that the tab with the files shows; undefined on the other tab. */
  readonly fileNames: readonly string[] | undefined;
}

function ClaimPage({ namespace, name, fileNames }: ClaimPageProps) {
  const claim = claims.value.get(`${namespace}/${name}`);
  const tabs: TabsProps["tabs"] = [
    { words: "Data safety", to: { view: "added", name: "storage", path: [namespace, name] } },
    { words: "Files", to: { view: "added", name: "storage", path: [namespace, name, "files"] } },
  ];
  return (
    <Page
      title={name}
      back={{ to: { view: "added", name: "storage" }, label: "Storage" }}
      // Above a file, Edit and Delete would seem to be about that file.
      aside={claim && fileNames === undefined && <ClaimActions claim={claim} />}
    >
      {claim !== undefined && <Tabs label="Claim" tabs={tabs} current={fileNames ? "Files" : "Data safety"} />}
      {claim === undefined ? (
        <MissingObject noun="claim" namespace={namespace} />
      ) : fileNames !== undefined ? (
        <FilesView claim={claim} names={fileNames} />
      ) : (
        <section class="card stack" aria-labelledby="data-safety">
          <h2 id="data-safety">Data safety</h2>
          <AsideNotice claim={claim} />
          <ClaimSafety claim={claim} />
        </section>
      )}
    </Page>
  );
}

function StorageOverview() {
  const all = sortByName(claims.value.values(), ({ key }) => key);
  const measured = Array.from(boards.value.values())
    .filter(({ metrics }) => metrics !== undefined)
    .sort((one, other) => diskUsageShare(other) - diskUsageShare(one));
  return (
    <Page title="Storage">
      <section class="card" aria-labelledby="claims">
        <h2 id="claims">{formatCount(all.length, "claim")}</h2>
        {all.length === 0 ? (
          <Nothing>A claim keeps an application's data. To get one, add a folder when you deploy.</Nothing>
        ) : (
          <Claims claims={all} />
        )}
      </section>
      {!hidden.value.has("nodes") && <RetainedVolumes />}
      {!hidden.value.has("nodes") && <StorageTrash />}
      <Sections at="storage" props={{}} />
      {!hidden.value.has("nodes") && (
        <section class="card" aria-labelledby="disks">
          <h2 id="disks">Disk usage</h2>
          {measured.length === 0 ? <Nothing>No measurements yet.</Nothing> : <Disks boards={measured} />}
        </section>
      )}
    </Page>
  );
}

const columns: readonly Column<ClaimState>[] = [
  { key: "name", words: "Claim", sortBy: ({ name }) => name },
  { key: "namespace", words: "Namespace", sortBy: ({ namespace }) => namespace },
  { key: "state", words: "Status", sortBy: ({ phase }) => phase },
  { key: "used", words: "Used", sortBy: ({ usedBytes }) => usedBytes, isLargestFirst: true },
  { key: "size", words: "Capacity", sortBy: claimSizeBytes, isLargestFirst: true },
  { key: "board", words: "Board", sortBy: ({ node }) => node },
  { key: "copies", words: "Copies", sortBy: ({ copies = [] }) => copies.length },
  { key: "backup", words: "Backup", sortBy: ({ backupTime }) => backupTime },
  { key: "class", words: "Class", sortBy: ({ storageClass }) => storageClass },
  { key: "age", words: "Age", sortBy: ({ created }) => -Date.parse(created) },
];

/** The volume's capacity, or the requested one while there is no volume. */
function claimSizeBytes({ capacityBytes, requestedBytes }: ClaimState): number | undefined {
  return capacityBytes ?? requestedBytes;
}

function Claims({ claims }: { readonly claims: readonly ClaimState[] }) {
  return (
    <table class="rows claims" aria-labelledby="claims">
      <OrderedHeads table="claims" columns={columns} />
      <tbody>
        {applySortOrder("claims", columns, claims).map((claim) => (
          <tr key={claim.key}>
            <td class="cell-name">
              <a
                href={hrefOf({ view: "added", name: "storage", path: [claim.namespace, claim.name] })}
                aria-label={claim.name}
              >
                <LongName name={claim.name} />
              </a>
              {claim.reason !== undefined && <span class="reason">{claim.reason}</span>}
            </td>
            <td class="cell-namespace" data-label="Namespace">
              {claim.namespace}
            </td>
            <td class="cell-state">
              <Badge tone={phaseTones[claim.phase]}>{claim.phase}</Badge>
            </td>
            <td class="cell-number cell-used" data-label="Used">
              <Used claim={claim} />
            </td>
            <td class="cell-number cell-size" data-label="Capacity">
              {sizeOrDash(claimSizeBytes(claim))}
            </td>
            <td class="cell-board" data-label="Board">
              {claim.node === undefined ? <span class="nothing">–</span> : <BoardLink node={claim.node} />}
            </td>
            <td class="cell-copies" data-label="Copies">
              <Copies claim={claim} />
            </td>
            <td class="cell-backup" data-label="Backup">
              {claim.backupTime === undefined ? (
                <span class="nothing">none</span>
              ) : (
                <Ago atMs={Date.parse(claim.backupTime)} />
              )}
            </td>
            <td class="cell-class" data-label="Storage class">
              {claim.storageClass ?? <span class="nothing">–</span>}
            </td>
            <td class="cell-number cell-age" data-label="Age">
              <Age atMs={Date.parse(claim.created)} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Used({ claim: { namespace, name, usedBytes } }: { readonly claim: ClaimState }) {
  const isFull = attention.value.has(`claim.${namespace}.${name}`);
  return isFull && usedBytes !== undefined ? (
    <Badge tone="warning">{`${formatBytes(usedBytes)}, full`}</Badge>
  ) : (
    sizeOrDash(usedBytes)
  );
}

function sizeOrDash(bytes: number | undefined) {
  return bytes === undefined ? <span class="nothing">–</span> : formatBytes(bytes);
}

function Disks({ boards }: { readonly boards: readonly BoardState[] }) {
  const at = currentMoment();
  const showDisk = (board: BoardState) => (
    <li key={board.node} class={hasCurrentData(board, at) ? "disk" : "disk is-stale"}>
      <BoardLink node={board.node} />
      <Meter what={`Disk of ${board.node}`} share={board.metrics && usedFraction(board.metrics.disk)} />
      <span class="quiet">
        {board.metrics && `${formatBytes(board.metrics.disk.totalBytes - board.metrics.disk.usedBytes)} free`}
      </span>
    </li>
  );
  return <ShortList name="disks" label="Disks, the fullest first" items={boards} item={showDisk} />;
}

function diskUsageShare({ metrics }: BoardState): number {
  return metrics === undefined ? 0 : usedFraction(metrics.disk);
}
