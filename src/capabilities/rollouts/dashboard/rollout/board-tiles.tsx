/** The boards of a rollout as small tiles in their version's colour. Each group of tiles states its reason. */
import { TileSections } from "#dashboard/parts/tile-groups.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { isRollingOut, ownedPods } from "#dashboard/state/workload-progress.ts";
import { awayBoards, now, podsByName } from "#dashboard/store.ts";
import { describeCount } from "#protocol/telemetry/describe-versions.ts";
import { arrangeBoards, markVersions, type Tile } from "./arrange-boards.ts";

interface BoardTilesProps {
  readonly workload: WorkloadState;
  readonly stageNames: readonly string[];
}

export function BoardTiles({ workload, stageNames }: BoardTilesProps) {
  if (workload.boards === undefined && !isRollingOut(workload)) return null;
  const sections = arrangeBoards(workload, ownedPods(podsByName.value, workload), stageNames, now.value);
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
      <TileSections sections={sections} link={linkToBoard} />
    </>
  );
}

function linkToBoard({ node, version }: Tile) {
  return (
    <a
      class={`version-${version?.colour ?? "none"}${awayBoards.value.has(node) ? " is-away" : ""}`}
      href={hrefOf({ view: "board", node })}
      title={`${node} runs ${version?.name ?? "no version"}`}
    >
      {node} <b>{version?.mark ?? "–"}</b>
    </a>
  );
}
