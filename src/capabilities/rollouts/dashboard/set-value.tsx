/** The form that sets one value for one board or group. */
import { useSignal } from "@preact/signals";
import { errorMessage, notAllowed, showNotice, useIsAllowed } from "../../../dashboard/parts/actions.tsx";
import type { ConfigPlace } from "../../../dashboard/routes.ts";
import { boardsByName, session } from "../../../dashboard/store.ts";
import { boardSelector } from "../contract/values/value-change.ts";
import { changeValue } from "./board-values.ts";

export interface SetValueProps {
  readonly place: ConfigPlace;
  /** The board that is preselected in the form. */
  readonly board: string | undefined;
  /** The keys that the form suggests while the user types. */
  readonly keys: readonly string[];
  readonly onChanged: () => void;
}

export function SetValue({ place, board, keys, onChanged }: SetValueProps) {
  const isAllowed = useIsAllowed({ verb: "patch", group: "", ...place });
  const chosen = useSignal(board ?? "");
  const isBusy = useSignal(false);
  const submit = async (form: HTMLFormElement) => {
    const api = session.value?.api;
    if (api === undefined) return;
    const fields = new FormData(form);
    const field = (name: string) => String(fields.get(name) ?? "");
    const key = field("key").trim();
    const selector = chosen.value === "" ? field("group") : boardSelector(chosen.value);
    isBusy.value = true;
    try {
      const warnings = await changeValue(api, place, selector, key, field("value"));
      showNotice(
        warnings.length === 0 ? "good" : "bad",
        [`${key} is set for ${chosen.value || selector}.`, ...warnings].join(" "),
      );
      for (const area of form.querySelectorAll("textarea")) area.value = "";
      onChanged();
    } catch (error) {
      showNotice("bad", errorMessage(error));
    } finally {
      isBusy.value = false;
    }
  };
  return (
    <form
      class="card"
      aria-labelledby="set-value"
      onSubmit={(event) => {
        event.preventDefault();
        void submit(event.currentTarget);
      }}
    >
      <h2 id="set-value">Set a value for a board or group</h2>
      <div class="set-value">
        <label class="labelled">
          <span>For</span>
          <select
            class="field"
            value={chosen.value}
            onChange={({ currentTarget }) => (chosen.value = currentTarget.value)}
          >
            <option value="">a group</option>
            {boardsByName.value.map(({ node }) => (
              <option key={node}>{node}</option>
            ))}
          </select>
        </label>
        {chosen.value === "" && (
          <label class="labelled">
            <span>Labels of the group</span>
            <input
              class="field"
              name="group"
              required
              placeholder="room=kitchen"
              autocapitalize="off"
              spellcheck={false}
            />
          </label>
        )}
        <label class="labelled">
          <span>Key</span>
          <input
            class="field"
            name="key"
            required
            list="value-keys"
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
          />
          <datalist id="value-keys">
            {keys.map((key) => (
              <option key={key} value={key} />
            ))}
          </datalist>
        </label>
        <label class="labelled">
          <span>Value</span>
          <textarea class="field" name="value" rows={1} autocomplete="off" autocapitalize="off" spellcheck={false} />
        </label>
        <button
          type="submit"
          class="button primary"
          disabled={isAllowed !== true || isBusy.value}
          title={isAllowed === false ? notAllowed : undefined}
        >
          Set
        </button>
      </div>
    </form>
  );
}
