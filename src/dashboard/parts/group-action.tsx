/** A button for an action on several boards. Its dialog lists them before anything is done. */
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef } from "preact/hooks";
import type { Action } from "../link/kube-api.ts";
import { formatCount } from "../state/format-values.ts";
import { notAllowed, useIsAllowed } from "./actions.tsx";

export interface GroupFormProps {
  readonly boards: readonly string[];
  readonly onClose: () => void;
}

interface GroupActionProps {
  readonly label: string;
  /** The button's name for screen readers, if the label alone is ambiguous. */
  readonly spokenLabel?: string;
  /** The dialog's heading, to which the number of boards is added: "Reboot" becomes "Reboot 3 boards". */
  readonly verb: string;
  readonly needs: readonly Action[];
  readonly boards: readonly string[];
  readonly children: (props: GroupFormProps) => ComponentChildren;
}

export function GroupAction({ label, spokenLabel, verb, needs, boards, children }: GroupActionProps) {
  const isAllowed = useIsAllowed(...needs);
  // The dialog keeps the boards that it has listed, whatever happens to the fleet meanwhile.
  const listed = useSignal<readonly string[] | undefined>(undefined);
  return (
    <>
      <button
        type="button"
        class="button small"
        aria-label={spokenLabel}
        disabled={isAllowed !== true || boards.length === 0}
        title={isAllowed === false ? notAllowed : undefined}
        onClick={() => (listed.value = boards)}
      >
        {label}
      </button>
      {listed.value !== undefined && (
        <GroupDialog verb={verb} boards={listed.value} onClose={() => (listed.value = undefined)}>
          {children}
        </GroupDialog>
      )}
    </>
  );
}

function GroupDialog({
  verb,
  boards,
  onClose,
  children,
}: GroupFormProps & Pick<GroupActionProps, "verb" | "children">) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} class="dialog group-dialog" aria-labelledby={id} onClose={onClose}>
      <div class="stack">
        <h2 id={id}>
          {verb} {boards.length === 1 ? boards[0] : formatCount(boards.length, "board")}
        </h2>
        {boards.length > 1 && <BoardNames boards={boards} />}
        {children({ boards, onClose: () => dialog.current?.close() })}
      </div>
    </dialog>
  );
}

const namesShown = 20;

function BoardNames({ boards }: Pick<GroupFormProps, "boards">) {
  const rest = boards.slice(namesShown);
  return (
    <div class="group-boards">
      <p>{boards.slice(0, namesShown).join(", ")}</p>
      {rest.length > 0 && (
        <details>
          <summary>and {rest.length} more</summary>
          {rest.join(", ")}
        </details>
      )}
    </div>
  );
}
