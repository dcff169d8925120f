/** The form of an action on several boards. Afterwards it says on which of them the action has failed. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { formatBoardNames } from "#lib/board-names.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { KubeApi } from "../../link/kube-api.ts";
import { formatCount } from "../../state/format-values.ts";
import { session } from "../../store.ts";
import { errorMessage, showNotice } from "../actions.tsx";
import type { GroupFormProps } from "../group-action.tsx";

/** The reason by the board's name. */
type Failures = ReadonlyMap<string, string>;

interface Props extends GroupFormProps {
  /** The text of the button. */
  readonly verb: string;
  readonly isReady: boolean;
  readonly isDestructive?: boolean;
  /** What it throws counts as a failure on every board. */
  readonly run: (api: KubeApi) => Promise<Failures | undefined>;
  readonly done: string;
  readonly children: ComponentChildren;
}

export function GroupForm({ boards, onClose, verb, isReady, isDestructive, run, done, children }: Props) {
  const form = useRef<HTMLFormElement>(null);
  const isSending = useSignal(false);
  const failures = useSignal<Failures>(new Map());
  const send = async () => {
    const api = session.value?.api;
    if (api === undefined || !isReady || isSending.value) return;
    isSending.value = true;
    const failAll = (error: unknown) => new Map(boards.map((board) => [board, errorMessage(error)]));
    failures.value = (await run(api).catch(failAll)) ?? new Map();
    isSending.value = false;
    if (failures.value.size === 0) {
      showNotice("good", done);
      onClose();
    } else if (form.current === null) {
      // The user has closed the dialog meanwhile.
      showNotice("bad", `It has failed on ${formatBoardNames([...failures.value.keys()])}.`);
    }
  };
  return (
    <form
      ref={form}
      class="form"
      aria-label={verb}
      noValidate
      onSubmit={(event) => {
        event.preventDefault();
        void send();
      }}
    >
      {children}
      {failures.value.size > 0 && <FailureList failures={failures.value} total={boards.length} />}
      <div class="actions">
        <button
          type="submit"
          class={isDestructive ? "button danger" : "button primary"}
          aria-disabled={!isReady || isSending.value}
          aria-busy={isSending.value}
        >
          {verb}
        </button>
        <button type="button" class="button" onClick={onClose}>
          {failures.value.size > 0 ? "Close" : "Cancel"}
        </button>
      </div>
    </form>
  );
}

function FailureList({ failures, total }: { readonly failures: Failures; readonly total: number }) {
  // Without its own name, a board shares its reason with others.
  const byReason = Map.groupBy(failures.keys(), (board) => failures.get(board)?.replace(`nodes "${board}"`, "board"));
  return (
    <div class="notice tone-bad" role="alert">
      {failures.size < total && `It is done on ${formatCount(total - failures.size, "board")}. `}
      It has failed on {formatCount(failures.size, "board")}:
      <ul class="effects">
        {Array.from(byReason, ([reason, boards]) => (
          <li key={reason}>
            {boards.join(", ")}: {reason}
          </li>
        ))}
      </ul>
    </div>
  );
}

/** A browser opens six connections to a voter, and the page needs some for itself. */
const requestsMax = 4;

/** Acts on every board, a few at a time. A failure stops no other board. */
export async function runOnEach(boards: readonly string[], act: (board: string) => Promise<void>): Promise<Failures> {
  const failures = new Map<string, string>();
  await inParallel(boards, requestsMax, async (board) => {
    await act(board).catch((error: unknown) => failures.set(board, errorMessage(error)));
  });
  return failures;
}
