/**
 * The WireGuard links between boards: as a matrix in small fleets, as figures for each board, and in detail for one board.
 */
import { ColumnHeads } from "../parts/column-heads.tsx";
import { Age, Ago, Badge } from "../parts/figures.tsx";
import { memo } from "../parts/memo.tsx";
import { applySortOrder, type Column, OrderedHeads } from "../parts/ordered-table.tsx";
import { Nothing, Page } from "../parts/page.tsx";
import { hrefOf } from "../routes.ts";
import type { BoardState } from "../state/fleet-state.ts";
import { formatBytes } from "../state/format-values.ts";
import { describeLink, type Link, type Peer } from "../state/mesh-link.ts";
import { awayBoards, boardsByName, now } from "../store.ts";

const matrixMax = 24;

export function MeshView() {
  const boards = boardsByName.value.filter(({ mesh }) => mesh !== undefined);
  return (
    <Page title="Mesh">
      {boards.length === 0 && <Nothing>No measurements yet. Boards measure their links every two minutes.</Nothing>}
      {boards.length > 1 && boards.length <= matrixMax && <Matrix boards={boards} />}
      {boards.length > 0 && <Boards boards={boards} />}
    </Page>
  );
}

/** All peers with the state of their links. */
function peerLinks({ node, mesh }: BoardState, away: ReadonlySet<string>): readonly (readonly [Peer, Link])[] {
  const isCurrent = !away.has(node);
  return (mesh?.content.peers ?? []).map((peer) => [
    peer,
    describeLink(peer, { isCurrent, isPeerAway: away.has(peer.node) }),
  ]);
}

const totalBytes = ({ mesh }: BoardState, field: "receivedBytes" | "sentBytes") =>
  (mesh?.content.peers ?? []).reduce((sum, peer) => sum + peer[field], 0);

const columns: readonly Column<BoardState>[] = [
  { key: "name", words: "Board", sortBy: ({ node }) => node },
  { key: "up", words: "Connected" },
  { key: "idle", words: "Idle or offline" },
  { key: "in", words: "Received", sortBy: (board) => totalBytes(board, "receivedBytes"), isLargestFirst: true },
  { key: "out", words: "Sent", sortBy: (board) => totalBytes(board, "sentBytes"), isLargestFirst: true },
  { key: "age", words: "Measured", sortBy: ({ mesh }) => -(mesh?.atMs ?? 0) },
];

function Boards({ boards }: { readonly boards: readonly BoardState[] }) {
  const away = awayBoards.value;
  return (
    <table class="rows mesh" aria-label="Links of each board">
      <OrderedHeads table="mesh" columns={columns} />
      <tbody>
        {applySortOrder("mesh", columns, boards).map((board) => (
          <BoardLinks key={board.node} board={board} away={away} />
        ))}
      </tbody>
    </table>
  );
}

interface BoardLinksProps {
  readonly board: BoardState;
  readonly away: ReadonlySet<string>;
}

const BoardLinks = memo(({ board, away }: BoardLinksProps) => {
  const { node, mesh } = board;
  const links = peerLinks(board, away);
  const count = (words: Link["words"]) => links.filter(([, link]) => link.words === words).length;
  const isAway = away.has(node);
  return (
    <tr class={isAway ? "is-stale" : ""}>
      <td class="cell-name">
        <a class="stretched" href={hrefOf({ view: "board", node })}>
          {node}
        </a>
      </td>
      <td class="cell-number" data-label="Connected">
        {isAway ? <span class="nothing">–</span> : `${count("connected")} / ${links.length}`}
      </td>
      <td class="cell-number" data-label="Idle or offline">
        {isAway ? <span class="nothing">–</span> : count("idle") + count("board offline")}
      </td>
      <td class="cell-number" data-label="Received">
        {formatBytes(totalBytes(board, "receivedBytes"))}
      </td>
      <td class="cell-number" data-label="Sent">
        {formatBytes(totalBytes(board, "sentBytes"))}
      </td>
      <td class="cell-number cell-age" data-label="Measured">
        <Ago atMs={mesh?.atMs} />
        {isAway && <span class="reason">last known</span>}
      </td>
    </tr>
  );
});

export function Peers({ board }: { readonly board: BoardState }) {
  const links = peerLinks(board, awayBoards.value);
  if (board.mesh === undefined || links.length === 0)
    return <Nothing>This board has no links to other boards.</Nothing>;
  const { atMs } = board.mesh;
  return (
    <table class="rows peers">
      <ColumnHeads columns={["Board", "Status", "Endpoint", "Last handshake", "Received", "Sent"]} />
      <tbody>
        {links.map(([peer, { tone, words }]) => (
          <tr key={peer.node}>
            <td class="cell-name">{peer.node}</td>
            <td class="cell-state">
              <Badge tone={tone}>{words}</Badge>
            </td>
            <td class="cell-address">{peer.endpoint ?? <span class="nothing">–</span>}</td>
            <td class="cell-number cell-age" data-label="Last handshake">
              {peer.handshakeAgeSeconds === undefined ? (
                <span class="nothing">–</span>
              ) : (
                <Age atMs={Math.min(atMs, now.value) - peer.handshakeAgeSeconds * 1000} />
              )}
            </td>
            <td class="cell-number cell-in" data-label="Received">
              {formatBytes(peer.receivedBytes)}
            </td>
            <td class="cell-number cell-out" data-label="Sent">
              {formatBytes(peer.sentBytes)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Matrix({ boards }: { readonly boards: readonly BoardState[] }) {
  const away = awayBoards.value;
  const names = boards.map(({ node }) => node);
  return (
    <section class="card" aria-label="Links between boards">
      <p class="hint">Each row shows the links of one board. Green is connected, and grey is idle or offline.</p>
      <div class="scrolled">
        <table class="matrix">
          <thead>
            <tr>
              <td />
              {names.map((name) => (
                <th key={name} scope="col">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {boards.map((board) => {
              const links = new Map(peerLinks(board, away).map(([peer, link]) => [peer.node, link]));
              return (
                <tr key={board.node}>
                  <th scope="row">{board.node}</th>
                  {names.map((name) => {
                    const { tone, words } = links.get(name) ?? missingLinkCell(board.node === name);
                    return (
                      <td key={name} title={`${board.node} to ${name}: ${words}`}>
                        <span class={`link-mark tone-${tone}`} aria-hidden="true" />
                        <span class="unseen">{words}</span>
                      </td>
                    );
                  })}
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function missingLinkCell(isItself: boolean) {
  return isItself ? { tone: "none", words: "same board" } : { tone: "quiet", words: "no link" };
}
