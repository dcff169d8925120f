/** Boards as small tiles, in groups that each state their reason once. */
import { useSignal } from "@preact/signals";
import type { ComponentChild } from "preact";
import type { Tone } from "../state/tone.ts";
import { useIsNarrow } from "./window-rows.tsx";

export interface TileGroup<Tile> {
  readonly state: string;
  readonly why: string | undefined;
  /** Whether state and reason are one phrase, as in `pinned for 3 days`. */
  readonly isWhyJoined?: boolean;
  readonly tone: Tone;
  readonly tiles: readonly Tile[];
}

export interface TileSection<Tile> {
  /** The name of a stage. Empty for boards without stages. */
  readonly heading: string;
  readonly note?: string;
  readonly groups: readonly TileGroup<Tile>[];
}

/** These limits keep the stages of 300 boards on about one screen, until the user asks for all. */
const tilesMax = { narrow: 8, wide: 36 };
const groupsMax = 6;

interface TileSectionsProps<Tile> {
  readonly sections: readonly TileSection<Tile>[];
  /** Returns the link to the tile's board. */
  readonly link: (tile: Tile) => ComponentChild;
}

export function TileSections<Tile extends { readonly node: string }>({ sections, link }: TileSectionsProps<Tile>) {
  const showsAll = useSignal(false);
  const limit = useIsNarrow() ? tilesMax.narrow : tilesMax.wide;
  const isLong = sections.some(
    ({ groups }) => groups.length > groupsMax || groups.some(({ tiles }) => tiles.length > limit),
  );
  const showGroup = ({ state, why, isWhyJoined, tone, tiles }: TileGroup<Tile>) => {
    const shown = showsAll.value ? tiles : tiles.slice(0, limit);
    return (
      <div key={`${state} ${why}`} class={`tile-group tone-${tone}`}>
        <p>
          <b class="tile-state">
            {tiles.length} {state}
          </b>
          {why !== undefined && ` ${isWhyJoined ? "" : "– "}${why}`}
        </p>
        <ul class="board-tiles" aria-label={`Boards: ${state}`}>
          {shown.map((tile) => (
            <li key={tile.node}>{link(tile)}</li>
          ))}
          {shown.length < tiles.length && <li class="quiet">and {tiles.length - shown.length} more</li>}
        </ul>
      </div>
    );
  };
  return (
    <>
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
            {shown.map(showGroup)}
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
