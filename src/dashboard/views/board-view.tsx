/** One board: its state, labels, hardware, pods and network links. */

import { useSignal } from "@preact/signals";
import { describeWay } from "#api/link-way.ts";
import { versionOfKubelet } from "#api/release-version.ts";
import { describeConnection, isSignalWeak } from "#protocol/telemetry/board-connection.ts";
import { Sections } from "../extension.tsx";
import { administerFleet } from "../link/administer-fleet.ts";
import { ActionButton, notAllowed, useIsAllowed } from "../parts/actions.tsx";
import { Ago, Badge, BoardBadge } from "../parts/figures.tsx";
import { HealthNotice } from "../parts/health-notice.tsx";
import { onDemand } from "../parts/on-demand.tsx";
import { Facts, Nothing, Page } from "../parts/page.tsx";
import { boardStatusOf, hasCurrentData, lastMessageAtMs } from "../state/board-status.ts";
import type { BoardState } from "../state/fleet-state.ts";
import { formatAge, formatBytes, formatCount, startSentence } from "../state/format-values.ts";
import { boards, currentMoment, hidden, podsByName, session } from "../store.ts";
import { BoardDrain } from "./board-drain.tsx";
import { Hardware } from "./board-hardware.tsx";
import { BoardLabels } from "./board-labels.tsx";
import { BoardVersions } from "./boards/board-versions.tsx";
import { lastQuery } from "./boards/listed-boards.ts";
import { Peers } from "./mesh-view.tsx";
import { PodTable } from "./pods-view.tsx";

const BoardRemoval = onDemand(() => import("./board-removal.tsx").then((code) => code.BoardRemoval));

export function BoardView({ node }: { readonly node: string }) {
  const board = boards.value.get(node);
  const opened = useSignal<"drain" | "removal" | undefined>(undefined);
  const close = () => (opened.value = undefined);
  /** Each click on Drain asks anew, also while the card shows the result of an earlier drain. */
  const drainClicks = useSignal(0);
  const openDrain = () => {
    opened.value = "drain";
    drainClicks.value += 1;
  };
  const mayRemove = useIsAllowed(administerFleet) === true;
  const actions = board && (
    <div class="actions">
      <Cordon node={node} isCordoned={board.status?.cordoned === true} />
      <DrainButton onOpen={openDrain} />
      <Sections at="boardActions" props={{ board }} />
      {mayRemove && (
        <button type="button" class="button danger" onClick={() => (opened.value = "removal")}>
          Remove
        </button>
      )}
    </div>
  );
  return (
    <Page title={node} back={{ to: { view: "boards", ...lastQuery.value }, label: "Boards" }} aside={actions}>
      {board && <BoardCondition board={board} />}
      {board && (opened.value === "drain" || board.status?.cordoned === true) && (
        <BoardDrain
          key={`${node} ${drainClicks.value}`}
          node={node}
          isAsked={opened.value === "drain"}
          onClose={close}
        />
      )}
      {/* This part stays when the board is gone, because it names the next step. */}
      {opened.value === "removal" && <BoardRemoval node={node} onClose={close} />}
      {board && <BoardDetails board={board} />}
      {!board && opened.value !== "removal" && (
        <Nothing>
          {hidden.value.has("nodes") ? "Your roles do not show boards." : "There is no board with this name."}
        </Nothing>
      )}
    </Page>
  );
}

function BoardCondition({ board }: { readonly board: BoardState }) {
  const { status, metrics } = board;
  return (
    <>
      <p class="badges">
        <BoardBadge boardStatus={boardStatusOf(board, currentMoment())} />
        {status?.leader === true && <Badge tone="busy">leader</Badge>}
        {status?.voter === true && <Badge tone="quiet">voter</Badge>}
        {status?.cordoned === true && <Badge tone="warning">cordoned</Badge>}
        {metrics?.underVoltage === true && <Badge tone="bad">low voltage</Badge>}
        {metrics?.throttled === true && <Badge tone="warning">throttled</Badge>}
        {isSignalWeak(metrics?.connection) && <Badge tone="warning">weak Wi-Fi</Badge>}
        <span class="quiet">
          Last seen: <Ago atMs={lastMessageAtMs(board)} />
        </span>
      </p>
      {status?.reason !== undefined && <p class="notice tone-warning">{startSentence(status.reason)}</p>}
      {status?.health?.map(
        (row) =>
          row.condition !== "Ready" && <HealthNotice key={`${row.part} ${row.reason} ${row.condition}`} row={row} />,
      )}
      <Sections at="boardNotices" props={{ board }} />
    </>
  );
}

function BoardDetails({ board }: { readonly board: BoardState }) {
  const { node, status } = board;
  const own = podsByName.value.filter((pod) => pod.node === node);
  return (
    <>
      <BoardVersions node={node} />
      <Sections at="boardCharts" props={{ node }} />
      <Sections at="boardPast" props={{ node }} />
      <div class={hasCurrentData(board, currentMoment()) ? "stack" : "stack is-stale"}>
        <section class="card" aria-labelledby="board-facts">
          <h2 id="board-facts">Details</h2>
          <BoardFacts board={board} />
        </section>
      </div>
      {status && <BoardLabels node={node} labels={status.labels} />}
      {status?.state === "online" && <Sections at="boardHardware" props={{ node }} />}
      {status?.state === "online" && <Hardware node={node} />}
      <section class="card" aria-labelledby="board-pods">
        <h2 id="board-pods">{formatCount(own.length, "pod")}</h2>
        <PodTable pods={own} label={`Pods on ${node}`} />
      </section>
      <Sections at="boardSettings" props={{ board }} />
      {board.mesh !== undefined && (
        <section class="card" aria-labelledby="board-mesh">
          <h2 id="board-mesh">Network links</h2>
          <Peers board={board} />
        </section>
      )}
    </>
  );
}

function BoardFacts({ board: { status, metrics } }: { readonly board: BoardState }) {
  const writes = metrics?.diskWrites;
  return (
    <Facts
      facts={[
        ["Model", status?.model],
        ["Internal IP", status?.address],
        ["Link", metrics?.connection && describeConnection(metrics.connection)],
        ["Reaches the fleet at", status?.way && describeWay(status.way)],
        ["Uptime", metrics && formatAge(metrics.uptimeSeconds * 1000)],
        ["Load (1 min)", metrics?.load1.toFixed(2)],
        ["CPUs", status?.cpus],
        ["Memory", metrics && `${formatBytes(metrics.memory.usedBytes)} of ${formatBytes(metrics.memory.totalBytes)}`],
        ["Disk", metrics && `${formatBytes(metrics.disk.usedBytes)} of ${formatBytes(metrics.disk.totalBytes)}`],
        [
          "Disk writes",
          writes &&
            `${formatBytes(writes.bytesPerDay)} a day, measured over ${formatAge(writes.measuredSeconds * 1000)}`,
        ],
        [
          "Network traffic",
          metrics && `${formatBytes(metrics.link.receivedBytes)} in, ${formatBytes(metrics.link.sentBytes)} out`,
        ],
        ["Operating system", status && `${status.os}, ${status.kernel}, ${status.arch}`],
        ["Container runtime", status?.engine],
        ["Bramble version", status && (versionOfKubelet(status.version) ?? status.version)],
      ]}
    />
  );
}

function DrainButton({ onOpen }: { readonly onOpen: () => void }) {
  const isAllowed = useIsAllowed({ verb: "create", group: "", resource: "pods", subresource: "eviction" });
  return (
    <button
      type="button"
      class="button"
      disabled={isAllowed !== true}
      title={isAllowed === false ? notAllowed : undefined}
      onClick={onOpen}
    >
      Drain
    </button>
  );
}

function Cordon({ node, isCordoned }: { readonly node: string; readonly isCordoned: boolean }) {
  return (
    <ActionButton
      key={String(isCordoned)}
      label={isCordoned ? "Uncordon" : "Cordon"}
      action={{ verb: "patch", group: "", resource: "nodes", name: node }}
      run={async () => session.value?.api.setCordoned(node, !isCordoned)}
      done={isCordoned ? `${node} accepts new pods again.` : `${node} accepts no new pods.`}
      {...(!isCordoned && {
        confirm: {
          title: `Cordon ${node}?`,
          text: "Its pods keep running. It accepts no new pods until you uncordon it.",
        },
      })}
    />
  );
}
