/** The form that approves a waiting board: as a new one, or in the place of one that is offline. */

import { useSignal } from "@preact/signals";
import { siteLabel } from "#api/board-labels.ts";
import { errorMessage } from "#dashboard/parts/actions.tsx";
import { ListField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import { boardsByName, session } from "#dashboard/store.ts";
import { UsageError } from "#lib/errors.ts";
import { nodeNamePattern } from "#protocol/join-exchange.ts";
import {
  type ApproveAnswer,
  type ApproveRequest,
  approveAnswerSchema,
  approvePath,
  type WaitingBoard,
} from "#protocol/waiting-boards.ts";

interface Choice {
  readonly name: string;
  readonly site: string;
  readonly labels: readonly { readonly key: string; readonly value: string }[];
  /** Empty for a new board. */
  readonly replaces: string;
}

interface ApprovalFormProps {
  readonly board: WaitingBoard;
  /** The board that the user has come to replace. */
  readonly old: string | undefined;
  /** Without an answer, the user has cancelled. */
  readonly onDone: (answer?: ApproveAnswer) => void;
}

export function ApprovalForm({ board, old, onDone }: ApprovalFormProps) {
  const choice = useSignal<Choice>({ name: board.name, site: "", labels: [], replaces: old ?? "" });
  const isBusy = useSignal(false);
  const failure = useSignal<string | undefined>(undefined);
  const set = (changed: Partial<Choice>) => {
    choice.value = { ...choice.value, ...changed };
    failure.value = undefined;
  };
  const { name, site, labels, replaces } = choice.value;
  const fleet = boardsByName.value;
  const replaceable = fleet.filter(({ node, availability }) => availability === "offline" || node === replaces);
  const sites = new Set(fleet.flatMap(({ status }) => status?.labels?.[siteLabel] ?? []));
  const submit = async (event: Event) => {
    event.preventDefault();
    if (session.value === undefined || isBusy.value) return;
    isBusy.value = true;
    try {
      const body = toRequest(board.id, choice.value);
      onDone(
        approveAnswerSchema.parse((await session.value.api.request({ method: "POST", path: approvePath, body })).body),
      );
    } catch (error) {
      failure.value = errorMessage(error);
    }
    isBusy.value = false;
  };
  return (
    <form class="stack" onSubmit={(event) => void submit(event)}>
      <p class="quiet">
        The board itself gives its serial number, model and name. Only the ID is proof: it shows on the board's console.
      </p>
      <SelectField
        label="Replaces"
        hint={
          replaces === ""
            ? "Only a board that is offline can be replaced."
            : `It gets the name, labels, values and pins of ${replaces}. Once it has joined, the old card is refused for good.`
        }
        options={[{ value: "", words: "No board" }, ...replaceable.map(({ node }) => ({ value: node, words: node }))]}
        value={replaces}
        onChange={(value) => set({ replaces: value })}
      />
      <div class="form-row">
        {replaces === "" && <TextField label="Name" value={name} onChange={(text) => set({ name: text })} />}
        <TextField
          label="Site"
          placeholder={replaces === "" ? "none" : `that of ${replaces}`}
          suggestions={[...sites]}
          value={site}
          onChange={(text) => set({ site: text })}
        />
      </div>
      <ListField
        label={replaces === "" ? "Labels" : "Further labels"}
        noun="label"
        emptyRow={{ key: "", value: "" }}
        value={labels}
        onChange={(rows) => set({ labels: rows })}
      >
        {(row, setRow) => (
          <>
            <TextField label="Key" value={row.key} onChange={(key) => setRow({ key })} />
            <TextField label="Value" value={row.value} onChange={(value) => setRow({ value })} />
          </>
        )}
      </ListField>
      {failure.value !== undefined && (
        <p class="notice tone-bad" role="alert">
          {failure.value}
        </p>
      )}
      <p class="actions">
        <button type="submit" class="button primary" disabled={isBusy.value}>
          {replaces === "" ? "Approve" : `Replace ${replaces}`}
        </button>
        <button type="button" class="button" disabled={isBusy.value} onClick={() => onDone()}>
          Cancel
        </button>
      </p>
    </form>
  );
}

function toRequest(board: string, { name, site, labels, replaces }: Choice): ApproveRequest {
  if (replaces === "" && !nodeNamePattern.test(name.trim()))
    throw new UsageError("Enter a name of up to 63 lower-case letters, digits and hyphens, such as shop-pi.");
  const pairs = labels.map(({ key, value }) => [key.trim(), value.trim()]).filter((pair) => pair.join("") !== "");
  if (site.trim() !== "") pairs.push([siteLabel, site.trim()]);
  return { board, labels: Object.fromEntries(pairs), ...(replaces === "" ? { name: name.trim() } : { replaces }) };
}
