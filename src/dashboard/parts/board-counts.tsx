import type { Tone } from "../state/tone.ts";
import { Badge } from "./figures.tsx";

interface BoardCountsProps<State extends string> {
  /** Several groups may have the same state. */
  readonly groups: readonly { readonly state: State; readonly names: readonly string[] }[];
  readonly look: (state: State) => { readonly words: string; readonly tone: Tone };
}

/** The number of boards in each state. */
export function BoardCounts<State extends string>({ groups, look }: BoardCountsProps<State>) {
  if (groups.length === 0) return <span class="quiet">none selected</span>;
  return (
    <span class="badges">
      {Array.from(
        Map.groupBy(groups, ({ state }) => state),
        ([state, alike]) => (
          <Badge key={state} tone={look(state).tone}>
            {`${alike.flatMap(({ names }) => names).length} ${look(state).words}`}
          </Badge>
        ),
      )}
    </span>
  );
}
