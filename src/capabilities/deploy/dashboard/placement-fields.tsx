/** The fields that choose the boards on which an application runs. */

import { hostnameLabel } from "#capabilities/rollouts/contract/values/variant.ts";
import { BoardPicker, TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import { Choices } from "#dashboard/parts/page.tsx";
import { boardsByName, hidden } from "#dashboard/store.ts";
import type { BoardChoice } from "../contract/image-form.ts";
import type { Placement } from "../contract/placement.ts";

const placements = [
  { value: "anywhere", words: "Anywhere", hint: "It runs once, on a board that the fleet chooses." },
  { value: "all", words: "All", hint: "It runs on every board, also on those that join later." },
  { value: "chosen", words: "Chosen", hint: "It runs on each board that you choose." },
  { value: "label", words: "By label", hint: "It runs on every board that has the label, now or later." },
] as const;

/** An existing application keeps its kind: it runs either on each of its boards, or on some of them. */
const placementsByKind = {
  DaemonSet: placements.filter(({ value }) => value !== "anywhere"),
  Deployment: [
    { value: "anywhere", words: "Anywhere", hint: "The fleet chooses among all boards." },
    { value: "chosen", words: "Chosen", hint: "The fleet chooses among these boards." },
    { value: "label", words: "By label", hint: "The fleet chooses among the boards that have the label." },
  ],
} as const;

interface PlacementFieldsProps {
  readonly draft: Pick<Draft<BoardChoice>, "value" | "set">;
  /** Absent for a new application, whose kind follows from the choice. */
  readonly kind?: Placement["kind"] | undefined;
}

export function PlacementFields({ draft: { value, set }, kind }: PlacementFieldsProps) {
  const options = kind === undefined ? placements : placementsByKind[kind];
  const seesBoards = !hidden.value.has("nodes");
  return (
    <fieldset class="form-group">
      <legend>Boards</legend>
      <div>
        <Choices<BoardChoice["placement"]>
          label="Where it runs"
          options={options}
          value={value.placement}
          onChange={(placement) => set({ placement })}
        />
      </div>
      <p class="hint">{options.find((each) => each.value === value.placement)?.hint}</p>
      {value.placement === "chosen" && seesBoards && (
        <BoardPicker name="boards" label="Chosen boards" value={value.boards} onChange={(boards) => set({ boards })} />
      )}
      {value.placement === "chosen" && !seesBoards && (
        <TextField
          name="boards"
          label="Chosen boards"
          hint="Your roles do not let you list the boards. Enter their names, separated by commas."
          value={value.boards.join(",")}
          onChange={(text) => set({ boards: text.split(",") })}
        />
      )}
      {value.placement === "label" && (
        <TextField
          name="selector"
          label="Label"
          placeholder="room=kitchen"
          suggestions={listBoardLabels()}
          value={value.selector}
          onChange={(selector) => set({ selector })}
        />
      )}
    </fieldset>
  );
}

function listBoardLabels(): string[] {
  const labels = boardsByName.value.flatMap(({ status }) => Object.entries(status?.labels ?? {}));
  return [...new Set(labels.filter(([key]) => key !== hostnameLabel).map((pair) => pair.join("=")))].sort();
}
