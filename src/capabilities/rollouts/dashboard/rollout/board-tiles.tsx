/** The boards of a rollout as small tiles in their version's colour. Each group of tiles states its reason. */
import { useSignal } from "@preact/signals";
import { useIsNarrow } from "../../../../dashboard/parts/window-rows.tsx";
import { hrefOf } from "../../../../dashboard/routes.ts";
import type { WorkloadState } from "../../../../dashboard/state/fleet-state.ts";
import { isRollingOut, ownedPods } from "../../../../dashboard/state/workload-progress.ts";
import { now, podsByName } from "../../../../dashboard/store.ts";
import { describeCount } from "../../../../protocol/telemetry/describe-versions.ts";
import { arrangeBoards, markVersions, type TileGroup } from "./arrange-boards.ts";

/** These limits keep the stages of 300 boards on about one screen, until the user asks for all. */
const tilesMax = { narrow: 8, wide: 36 };
const groupsMax = 6;

interface BoardTilesProps {
  readonly workload: WorkloadState;
  readonly stageNames: readonly string[];
}

export function BoardTiles({ workload, stageNames }: BoardTilesProps) {
  const showsAll = useSignal(false);
  const limit = useIsNarrow() ? tilesMax.narrow : tilesMax.wide;
  if (workload.boards === undefined && !isRollingOut(workload)) return null;
  const sections = arrangeBoards(workload, ownedPods(podsByName.value, workload), stageNames, now.value);
  const isLong = sections.some(
    ({ groups }) => groups.length > groupsMax || groups.some(({ tiles }) => tiles.length > limit),
  );
  const versions = markVersions(workload.versions ?? []);
  return (
    <>
      {versions.length > 0 && (
        <ul class="board-tiles version-key" aria-label="Versions">
          {versions.map((version) => (
            <li key={version.name} class={`version-${version.colour}`}>
              <b aria-hidden="true">{version.mark}</b> {describeCount(version, now.value)}
            </li>
          ))}
        </ul>
      )}
      {sections.map(({ heading, note, groups }) => {
        const shown = showsAll.value ? groups : groups.slice(0, groupsMax);
        const left = groups.slice(shown.length).reduce((sum, { tiles }) => sum + tiles.length, 0);
        return (
          <div key={heading} class="stage">
            {heading !== "" && (
              <h3>
                {heading} <span class="quiet">{note}</span>
              </h3>
            )}
            {shown.map((group) => (
              <Group key={`${group.state} ${group.why}`} group={group} limit={showsAll.value ? undefined : limit} />
            ))}
            {left > 0 && <p class="quiet">and {left} more, with other reasons</p>}
          </div>
        );
      })}
      {isLong && (
        <div class="actions">
          <button type="button" class="button small" onClick={() => (showsAll.value = !showsAll.value)}>
            {showsAll.value ? "Show fewer boards" : "Show all boards"}
          </button>
        </div>
      )}
    </>
  );
}

function Group({ group, limit }: { readonly group: TileGroup; readonly limit: number | undefined }) {
  const { state, why, tone, tiles } = group;
  const shown = tiles.slice(0, limit);
  return (
    <div class={`tile-group tone-${tone}`}>
      <p>
        <b class="tile-state">
          {tiles.length} {state}
        </b>
        {why !== undefined && ` ${state === "pinned" ? "" : "– "}${why}`}
      </p>
      <ul class="board-tiles" aria-label={`Boards: ${state}`}>
        {shown.map(({ node, version }) => (
          <li key={node}>
            <a
              class={`version-${version?.colour ?? "none"}`}
              href={hrefOf({ view: "board", node })}
              title={`${node} runs ${version?.name ?? "no version"}`}
            >
              {node} <b>{version?.mark ?? "–"}</b>
            </a>
          </li>
        ))}
        {shown.length < tiles.length && <li class="quiet">and {tiles.length - shown.length} more</li>}
      </ul>
    </div>
  );
}
