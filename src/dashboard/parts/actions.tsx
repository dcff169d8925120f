/** Buttons for actions: they check the user's rights, ask for confirmation, and show the result. */
import { signal, useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { ApiError } from "#api/api-error.ts";
import { UsageError } from "#lib/errors.ts";
import type { Action, KubeApi } from "../link/kube-api.ts";
import { startSentence } from "../state/format-values.ts";
import { session } from "../store.ts";

interface Confirm {
  readonly title: string;
  readonly text?: string;
  /** Lists or choices, below the text. */
  readonly details?: ComponentChildren;
  readonly warnings?: readonly string[];
}

interface Question extends Confirm {
  readonly verb: string;
  readonly isDestructive: boolean;
  readonly go: () => void;
}

interface Notice {
  readonly number: number;
  readonly tone: "good" | "busy" | "warning" | "bad";
  readonly text: string;
  readonly undo?: Undo | undefined;
  readonly subject?: string | undefined;
}

type Undo = () => Promise<void>;

const question = signal<Question | undefined>(undefined);
const notices = signal<readonly Notice[]>([]);
const noticeMs = 8_000;
const undoMs = 60_000;
let noticeNumber = 0;

// A question belongs to the page that has asked it.
window.addEventListener("hashchange", () => (question.value = undefined));

/** A notice replaces an earlier one with the same `subject`, whose Undo would no longer work. */
export function showNotice(tone: Notice["tone"], text: string, undo?: Undo, subject?: string): void {
  const notice = addNotice({ tone, text, undo, subject });
  window.setTimeout(() => dismissNotice(notice), undo === undefined ? noticeMs : undoMs);
}

function addNotice(given: Omit<Notice, "number">): Notice {
  noticeNumber += 1;
  const notice = { ...given, number: noticeNumber };
  const others = notices.value.filter(({ subject }) => subject === undefined || subject !== given.subject);
  notices.value = [...others.slice(-2), notice];
  return notice;
}

function dismissNotice(notice: Notice): void {
  notices.value = notices.value.filter((each) => each !== notice);
}

/** Undoes an action. If that fails, the Undo button stays. */
async function undoAction(notice: Notice): Promise<void> {
  try {
    await notice.undo?.();
    dismissNotice(notice);
    showNotice("good", "Undone.");
  } catch (error) {
    showNotice("bad", errorMessage(error));
  }
}

export interface Task {
  /** Runs the action, or throws the server's error. If it returns an undo function, Undo is offered for a minute. */
  readonly run: () => Promise<unknown>;
  /** Shown while an action runs that takes a while. */
  readonly begun?: string;
  /** Shown when the action has succeeded. */
  readonly done: string;
  /** Names what the action changes. Its success withdraws the Undo of an earlier action with the same subject. */
  readonly subject?: string;
  /** A question to confirm first, for actions that affect running pods. */
  readonly confirm?: Confirm;
}

interface ButtonProps {
  readonly label: string;
  /** The right that the user needs. */
  readonly action: Action;
  /** The field that the action sets, such as `spec.replicas`. The button asks first if git would take that back. */
  readonly changedField?: string | undefined;
  /** Whether the action deletes something. */
  readonly isDestructive?: boolean;
  /** Whether the page waits for this action. */
  readonly isPrimary?: boolean;
  /** Set in a table, where the button is small and names its object. */
  readonly isInRow?: boolean;
  /** The button's name for screen readers, if the label alone is ambiguous. */
  readonly spokenLabel?: string;
}

/** `plan` makes the task after the click, for a question that depends on the API. What it throws is shown instead. */
type PlannedProps = ButtonProps & { readonly plan: (api: KubeApi) => Promise<Task> };
export type ActionButtonProps = ButtonProps & Task;

/** A button for an action. It is disabled, with an explanation, if the user lacks the permission. */
export function ActionButton(props: ActionButtonProps | PlannedProps) {
  const { label, spokenLabel, action, changedField, isDestructive = false, isInRow = false } = props;
  const isPlanning = useSignal(false);
  const isAllowed = useIsAllowed(action);
  const [isBusy, setBusy] = useState(false);
  const go = async ({ run, begun, done, subject }: Task) => {
    setBusy(true);
    const progress = begun === undefined ? undefined : addNotice({ tone: "busy", text: begun });
    try {
      const outcome = await run();
      showNotice("good", done, typeof outcome === "function" ? async () => outcome() : undefined, subject);
    } catch (error) {
      showNotice("bad", errorMessage(error));
    } finally {
      if (progress !== undefined) dismissNotice(progress);
      setBusy(false);
    }
  };
  const ask = async (api: KubeApi) => {
    const task = "plan" in props ? await props.plan(api) : props;
    const originWarning = await findOriginWarning(action, changedField);
    if (task.confirm === undefined && originWarning === undefined) return go(task);
    const warnings = [...(task.confirm?.warnings ?? []), ...(originWarning === undefined ? [] : [originWarning])].map(
      startSentence,
    );
    const title = `${label} ${action.name}?`;
    question.value = { title, ...task.confirm, warnings, isDestructive, verb: label, go: () => void go(task) };
  };
  const click = () => {
    const api = session.value?.api;
    if (api === undefined || isPlanning.value) return;
    isPlanning.value = true;
    void ask(api)
      .catch((error: unknown) => showNotice("bad", errorMessage(error)))
      .finally(() => (isPlanning.value = false));
  };
  return (
    <button
      type="button"
      class={`button${isDestructive ? " danger" : ""}${props.isPrimary ? " primary" : ""}${isInRow ? " small" : ""}`}
      disabled={isAllowed !== true || isBusy}
      aria-busy={isPlanning.value || isBusy}
      title={isAllowed === false ? notAllowed : undefined}
      aria-label={isInRow ? `${label} ${action.name}` : spokenLabel}
      onClick={click}
    >
      {label}
    </button>
  );
}

async function findOriginWarning(action: Action, changedField: string | undefined): Promise<string | undefined> {
  const api = session.value?.api;
  if (api === undefined || action.name === undefined || (action.verb !== "delete" && changedField === undefined))
    return undefined;
  const { findActionWarning } = await import("../link/object-origin.ts");
  // The action itself reports a voter that is away, or an object that is gone.
  return findActionWarning(api, action, changedField).catch(() => undefined);
}

export const notAllowed = "Your roles do not allow this.";

/** Whether the user may perform all these actions; undefined until the server has answered. */
export function useIsAllowed(...actions: readonly Action[]): boolean | undefined {
  const [answer, setAnswer] = useState<boolean | undefined>(undefined);
  const key = JSON.stringify(actions);
  useEffect(() => {
    let isCurrent = true;
    void Promise.all(actions.map((action) => askRight(action))).then(
      (answers) => isCurrent && setAnswer(answers.every(Boolean)),
      // If the check fails, allow the click: the server still authorizes the action itself.
      () => isCurrent && setAnswer(true),
    );
    return () => {
      isCurrent = false;
    };
  }, [key]);
  return answer;
}

const pendingRights = new Map<string, Promise<boolean>>();

/** The rows of a table share one question, for objects of any name. Only after a refusal does each ask for its own. */
async function askRight(action: Action): Promise<boolean> {
  const api = session.value?.api;
  if (api === undefined) return false;
  const { name, ...forAnyName } = action;
  const key = JSON.stringify(forAnyName);
  const answer = pendingRights.get(key) ?? api.isAllowed(forAnyName).finally(() => pendingRights.delete(key));
  pendingRights.set(key, answer);
  return (await answer) || (name !== undefined && api.isAllowed(action));
}

export function errorMessage(error: unknown): string {
  if (error instanceof ApiError || error instanceof UsageError) return startSentence(error.message);
  if (error instanceof DOMException && error.name === "TimeoutError")
    return "The voter did not answer in time. Try again.";
  if (error instanceof TypeError) return "The voter is unreachable. Check your connection and try again.";
  return String(error);
}

export function Dialogs() {
  const asked = question.value;
  return (
    <>
      {asked !== undefined && <Confirmation asked={asked} />}
      <div class="notices" role="status" aria-live="polite">
        {notices.value.map((notice) => (
          <p key={notice.number} class={`notice tone-${notice.tone}`}>
            {notice.text}
            {notice.undo !== undefined && (
              <button type="button" class="button small" onClick={() => void undoAction(notice)}>
                Undo
              </button>
            )}
          </p>
        ))}
      </div>
    </>
  );
}

function Confirmation({ asked }: { readonly asked: Question }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  const close = () => {
    question.value = undefined;
  };
  return (
    <dialog ref={dialog} class="dialog" aria-labelledby="dialog-title" onClose={close}>
      <h2 id="dialog-title">{asked.title}</h2>
      {asked.text !== undefined && <p>{asked.text}</p>}
      {asked.details}
      {asked.warnings?.map((warning) => (
        <p key={warning} class="notice tone-warning">
          {warning}
        </p>
      ))}
      <div class="dialog-buttons">
        <button type="button" class="button" onClick={() => dialog.current?.close()}>
          Cancel
        </button>
        <button
          type="button"
          class={asked.isDestructive ? "button danger" : "button primary"}
          onClick={() => {
            dialog.current?.close();
            asked.go();
          }}
        >
          {asked.verb}
        </button>
      </div>
    </dialog>
  );
}
