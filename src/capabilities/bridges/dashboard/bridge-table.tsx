/** The backlog, drops and last error of each bridge on each board. */

import { useState } from "preact/hooks";
import { z } from "zod";
import { listAll } from "#dashboard/link/list-objects.ts";
import { notAllowed, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { BoardLink } from "#dashboard/parts/board-link.tsx";
import { Ago, Badge } from "#dashboard/parts/figures.tsx";
import { ObjectActions } from "#dashboard/parts/object-actions.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { formatAge, formatBytes, formatCount } from "#dashboard/state/format-values.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { boards, now, seenNamespaces } from "#dashboard/store.ts";
import { type BridgeOverview, bridgeOverviewSchema, nodeBridgesSchema } from "#protocol/telemetry/bridge-telemetry.ts";
import {
  describeDrops,
  describeProgress,
  describeState,
  measureAgeMs,
  withLiveFigures,
} from "../contract/bridge-summary.ts";
import { messagesSubresource } from "../contract/watched-message.ts";
import { describeNoBridges, describeOtherError, describeSessionAt } from "./bridge-texts.ts";
import { LiveMessages } from "./live-messages.tsx";

export interface BridgesProps {
  /** Shows only this board. */
  readonly node?: string;
  /** Set if the page has no other content. Otherwise the section is hidden while there is no bridge. */
  readonly isAlone?: boolean;
}

const askEveryMs = 5_000;
const heads = ["Bridge", "Board", "Status", "Backlog", "Oldest", "Dropped", "Last error", "Actions"];

const consequence = "The bridge ends on all boards. Messages that it has not sent go to the boards' trash.";

const tones: ReadonlyMap<string, Tone> = new Map([
  ["Flowing", "good"],
  ["Waiting", "busy"],
  ["Offline", "quiet"],
  ["NearLimit", "bad"],
  ["Dropping", "bad"],
]);

const bridgeSchema = z.object({
  metadata: z.object({ namespace: z.string(), name: z.string() }),
  status: z.object({ boards: z.array(bridgeOverviewSchema.omit({ namespace: true, name: true })).default([]) }),
});

const formatKey = ({ namespace, name, node }: BridgeOverview) => `${namespace}/${name}/${node}`;

export function BridgeSection({ node, isAlone = false }: BridgesProps) {
  const [watchedKey, setWatchedKey] = useState<string>();
  const namespaces = seenNamespaces.value;
  const answer = useAnswer((api) => listAll(api, "mqttbridges", namespaces, bridgeSchema), `${namespaces}`, askEveryMs);
  const entries = (answer.value ?? [])
    .flatMap(({ metadata, status }) => status.boards.map((board) => ({ ...board, ...metadata })))
    .filter((entry) => node === undefined || entry.node === node)
    .map((entry) => withLiveFigures(entry, nodeBridgesSchema.safeParse(boards.value.get(entry.node)?.bridges).data));
  if (entries.length === 0 && !isAlone) return null;
  const watched = entries.find((entry) => formatKey(entry) === watchedKey);
  const table = (
    <table class="rows listed bridges" aria-labelledby="bridges">
      <thead>
        <tr>
          {heads.map((words) => (
            <th key={words} scope="col">
              {words}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {entries.map((entry) => (
          <Row
            key={formatKey(entry)}
            entry={entry}
            isWatched={entry === watched}
            onToggle={() => setWatchedKey(entry === watched ? undefined : formatKey(entry))}
          />
        ))}
      </tbody>
    </table>
  );
  return (
    <section class="card" aria-labelledby="bridges">
      <h2 id="bridges">Backlogs of MQTT bridges</h2>
      <Answered answer={answer}>
        {() => (entries.length === 0 ? <Nothing>{describeNoBridges(namespaces)}</Nothing> : table)}
      </Answered>
      {watched !== undefined && <LiveMessages key={watchedKey} target={watched} />}
    </section>
  );
}

interface RowProps {
  readonly entry: BridgeOverview;
  readonly isWatched: boolean;
  readonly onToggle: () => void;
}

function Row({ entry, isWatched, onToggle }: RowProps) {
  const { namespace, name, node, backlogMessages, backlogBytes, oldestAgeSeconds, isOffline } = entry;
  const right = { verb: "get", group: "bramble.io", resource: "mqttbridges", subresource: messagesSubresource };
  const isAllowed = useIsAllowed({ ...right, namespace, name });
  const state = describeState(entry);
  const ageSeconds = Math.floor(measureAgeMs(entry, now.value) / 1_000);
  const dash = <span class="nothing">–</span>;
  return (
    <tr>
      <td class="cell-name">
        <strong>{name}</strong> <span class="reason">{namespace}</span>
      </td>
      <td data-label="Board">
        <BoardLink node={node} />
      </td>
      <td class="cell-state">
        <Badge tone={tones.get(state) ?? "warning"}>{state}</Badge>
        {entry.session !== undefined && (
          <span class="reason backlog-note">Session {describeSessionAt(entry.session, now.value)}</span>
        )}
      </td>
      <td class="cell-backlog" data-label="Backlog">
        {backlogMessages === 0 ? "none" : `${formatCount(backlogMessages, "message")}, ${formatBytes(backlogBytes)}`}
        {(isOffline || backlogMessages > 0) && (
          <span class="reason">
            counted <Ago atMs={Date.parse(entry.time)} />
          </span>
        )}
        {describeProgress(entry, ageSeconds).map((note) => (
          <span key={note} class="reason backlog-note">
            {note}
          </span>
        ))}
      </td>
      <td data-label="Oldest">{oldestAgeSeconds === undefined ? dash : formatAge(oldestAgeSeconds * 1_000)}</td>
      <td data-label="Dropped">{describeDrops(entry)}</td>
      <td class="cell-error" data-label="Last error">
        {describeOtherError(entry) ?? dash}
      </td>
      <td class="cell-actions">
        <button
          type="button"
          class="button small"
          disabled={isAllowed !== true}
          title={isAllowed === false ? notAllowed : undefined}
          onClick={onToggle}
        >
          {isWatched ? "Stop" : "Watch"}
        </button>
        <ObjectActions place={{ namespace, resource: "mqttbridges", name }} consequence={consequence} isFinal isInRow />
      </td>
    </tr>
  );
}
