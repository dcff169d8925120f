/** A form that previews its changes while the user types, and then makes exactly those changes, once. */
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useContext, useEffect, useMemo } from "preact/hooks";
import { Extensions } from "../../extension.tsx";
import type { Action, KubeApi } from "../../link/kube-api.ts";
import { ChangeSender, type PlannedChange, type PreviewedChange } from "../../link/planned-change.ts";
import type { Manifest } from "../../link/read-manifests.ts";
import { hrefOf, type Route } from "../../routes.ts";
import { connection, session } from "../../store.ts";
import { errorMessage, notAllowed, showNotice, useIsAllowed } from "../actions.tsx";
import { ChangePreview } from "./change-preview.tsx";
import { MarkedField } from "./fields.tsx";
import type { Draft } from "./use-draft.ts";
import { type PreparedChanges, type Preview, usePreview } from "./use-preview.ts";

export interface ChangeFormProps {
  /** The text of the button, and the form's name for screen readers. */
  readonly verb: string;
  /** The rights that the user needs. Without them, the form has no button. */
  readonly needs: readonly Action[];
  readonly draft: Pick<Draft<unknown>, "value" | "isEdited" | "clear">;
  /** Runs whenever the draft, a key or the connection changes. Throws `UsageError` for incomplete or wrong input. */
  readonly plan: (api: KubeApi) => Promise<readonly PlannedChange[] | PreparedChanges> | readonly PlannedChange[];
  /** Stands for the data besides the draft that `plan` depends on. */
  readonly planKey?: string | undefined;
  /** Like `planKey`, but the form can still be sent while the new preview loads. */
  readonly renewalKey?: string | undefined;
  /** Shown when the changes are made. */
  readonly done: string;
  /** The page to open, or the function to call, when the changes are made. */
  readonly then?: Route | (() => void) | undefined;
  /** Adds the button "Cancel", which discards the draft and calls this function. */
  readonly onCancel?: (() => void) | undefined;
  readonly isDestructive?: boolean;
  readonly children?: ComponentChildren;
}

const outdated = "Somebody else has made a change meanwhile. Check the new preview, and then send the form again.";

export function ChangeForm(props: ChangeFormProps) {
  const api = session.value?.api;
  return api === undefined ? null : <SignedInForm {...props} api={api} />;
}

function SignedInForm(props: ChangeFormProps & { readonly api: KubeApi }) {
  const { api, verb, needs, draft, plan, planKey, done, then, onCancel, isDestructive = false, children } = props;
  const sender = useMemo(() => new ChangeSender(api), [api]);
  const extensions = useContext(Extensions);
  const isAllowed = useIsAllowed(...needs);
  const isSending = useSignal(false);
  /** The input that the user has submitted before its preview was there. */
  const waitingKey = useSignal<string | undefined>(undefined);
  const attempts = useSignal(0);
  const failure = useSignal<string | undefined>(undefined);
  /** The objects that unfinished attempts have changed. */
  const made = useSignal<ReadonlySet<string>>(new Set());
  const key = JSON.stringify([draft.value, planKey, attempts.value]);
  const prepare = async (): Promise<PreparedChanges> => {
    const planned = await plan(api);
    if ("send" in planned) return planned;
    const changes = await sender.preview(planned);
    const isProtected = changes.some(
      ({ before }) => before && extensions.some((each) => each.isAppliedFromFile?.(before)),
    );
    return { changes, send: (onMade) => sender.send(changes, isProtected, onMade) };
  };
  const { preview, isCurrent } = usePreview(
    prepare,
    isAllowed ? key : undefined,
    JSON.stringify([props.renewalKey, connection.value.type === "live"]),
  );
  const sendable = isCurrent ? findSendableChanges(preview) : undefined;
  const marked =
    draft.isEdited && preview?.type === "incomplete" && preview.field !== undefined
      ? { field: preview.field, message: preview.message }
      : undefined;

  // The preview reports a lost voter itself, and stops doing so when the voter is back.
  useEffect(() => {
    if (preview?.type === "failed") failure.value = undefined;
  }, [preview]);

  const send = async () => {
    if (sendable === undefined || isSending.value) return;
    isSending.value = true;
    const openedAt = location.hash;
    const noteChange = ({ kind, name }: Manifest) => {
      made.value = new Set([...made.value, `${kind} ${name}`]);
    };
    failure.value = await sendable
      .send(noteChange)
      .then((result) => (result === "sent" ? undefined : outdated), errorMessage);
    attempts.value += 1;
    isSending.value = false;
    if (failure.value !== undefined) {
      // The user may have left the form while it was being sent.
      if (location.hash !== openedAt) showNotice("bad", `${failure.value} ${describeMadeChanges(made.value)}`);
      return;
    }
    made.value = new Set();
    draft.clear();
    showNotice("good", done);
    const next = sendable.page ?? then;
    if (typeof next === "function") next();
    else if (next !== undefined && location.hash === openedAt) location.hash = hrefOf(next);
  };
  const isWaiting = waitingKey.value === key;
  useEffect(() => {
    if (isCurrent || waitingKey.value !== key) waitingKey.value = undefined;
    // A warning must be read first, so the user then has to submit again.
    if (isWaiting && isCurrent && !isDestructive && !sendable?.changes.some(hasWarnings)) void send();
  }, [key, isWaiting, isCurrent]);
  const cancel = () => {
    failure.value = undefined;
    made.value = new Set();
    draft.clear();
    onCancel?.();
  };

  return (
    <form
      class="form"
      aria-label={verb}
      noValidate
      onSubmit={(event) => {
        event.preventDefault();
        if (isCurrent) void send();
        else waitingKey.value = key;
      }}
    >
      <MarkedField.Provider value={marked}>{children}</MarkedField.Provider>
      <div class="form-preview" aria-live="polite" aria-busy={isAllowed !== false && !isCurrent}>
        {isAllowed === false && <p class="notice tone-quiet">{notAllowed}</p>}
        {isAllowed !== false && preview !== undefined && (
          <PreviewState preview={preview} isEdited={draft.isEdited} onRetry={() => (attempts.value += 1)} />
        )}
        {isAllowed !== false && preview?.type === "changes" && preview.details}
      </div>
      {failure.value !== undefined && (
        <p class="notice tone-bad" role="alert">
          {failure.value}
        </p>
      )}
      {made.value.size > 0 && !isSending.value && (
        <p class="notice tone-warning" role="alert">
          {describeMadeChanges(made.value)}
        </p>
      )}
      <div class="actions">
        {isAllowed === true && (
          // Unlike `disabled`, `aria-disabled` lets the button keep the focus while the preview is out of date.
          <button
            type="submit"
            class={isDestructive ? "button danger" : "button primary"}
            aria-disabled={sendable === undefined || isSending.value}
            aria-busy={isWaiting || isSending.value}
          >
            {verb}
          </button>
        )}
        {(onCancel !== undefined || draft.isEdited) && (
          <button type="button" class="button" onClick={cancel}>
            {onCancel === undefined ? "Reset" : "Cancel"}
          </button>
        )}
      </div>
    </form>
  );
}

function hasWarnings({ outcome, gitWarnings = [] }: PreviewedChange): boolean {
  return gitWarnings.length > 0 || ("warnings" in outcome && outcome.warnings.length > 0);
}

function describeMadeChanges(objects: ReadonlySet<string>): string {
  if (objects.size === 0) return "";
  return `Only a part of the change was made: ${[...objects].join(", ")}. Send the form again to finish it.`;
}

/** Returns the changes if the API accepts them all, and at least one changes something. */
function findSendableChanges(preview: Preview | undefined): PreparedChanges | undefined {
  if (preview?.type !== "changes") return undefined;
  const isRefused = preview.changes.some(({ outcome }) => outcome.type === "refused");
  const hasWork = preview.isUnfinished || preview.changes.some(({ outcome }) => outcome.type !== "unchanged");
  return !isRefused && hasWork ? preview : undefined;
}

interface PreviewStateProps {
  readonly preview: Preview;
  readonly isEdited: boolean;
  readonly onRetry: () => void;
}

function PreviewState({ preview, isEdited, onRetry }: PreviewStateProps) {
  switch (preview.type) {
    case "incomplete":
      return <p class={isEdited ? "notice tone-warning" : "hint"}>{preview.message}</p>;
    case "failed":
      return (
        <div class="banner tone-bad">
          <p>{preview.message}</p>
          <button type="button" class="button" onClick={onRetry}>
            Try again
          </button>
        </div>
      );
    case "changes":
      if (preview.changes.some(({ outcome }) => outcome.type !== "unchanged")) {
        return <ChangePreview changes={preview.changes} />;
      }
      return isEdited && !preview.isUnfinished ? <p class="hint">This changes nothing.</p> : null;
  }
}
