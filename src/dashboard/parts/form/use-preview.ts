/** Keeps the preview of a form's changes up to date while the user types. */
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { FieldError, UsageError } from "#lib/errors.ts";
import type { PreviewedChange } from "../../link/planned-change.ts";
import type { Manifest } from "../../link/read-manifests.ts";
import type { Route } from "../../routes.ts";
import { endSession } from "../../store.ts";
import { errorMessage } from "../actions.tsx";

/** Changes that have been previewed, with the way to make them. */
export interface PreparedChanges {
  readonly changes: readonly PreviewedChange[];
  /** Calls `onMade` after each change, because a later one may fail. */
  send(onMade: (manifest: Manifest) => void): Promise<"sent" | "outdated">;
  /** Whether an earlier attempt has left work, so that the form can be sent although no object would change. */
  readonly isUnfinished?: boolean;
  /** Shown with the preview. */
  readonly details?: ComponentChildren;
  /** The page to open afterwards. */
  readonly page?: Route;
}

export type Preview =
  | ({ readonly type: "changes" } & PreparedChanges)
  /** The input is incomplete or wrong. */
  | { readonly type: "incomplete"; readonly message: string; readonly field?: string }
  | { readonly type: "failed"; readonly message: string };

const typingPauseMs = 250;

/**
 * Runs `compute` whenever a key changes, unless `key` is undefined. The earlier preview stays until the next is ready.
 * It also stays current if only `renewalKey` has changed, so that a click at that moment is not lost.
 */
export function usePreview(compute: () => Promise<PreparedChanges>, key: string | undefined, renewalKey: string) {
  const [latest, setLatest] = useState<{ readonly key: string; readonly preview: Preview } | undefined>(undefined);
  useEffect(() => {
    if (key === undefined) return undefined;
    let isWanted = true;
    const update = async () => {
      const preview = await compute().then((prepared): Preview => ({ type: "changes", ...prepared }), describeFailure);
      if (isWanted) setLatest({ key, preview });
    };
    const timer = window.setTimeout(() => void update(), latest === undefined ? 0 : typingPauseMs);
    return () => {
      isWanted = false;
      window.clearTimeout(timer);
    };
  }, [key, renewalKey]);
  return { preview: latest?.preview, isCurrent: latest !== undefined && latest.key === key };
}

function describeFailure(error: unknown): Preview {
  if (hasStatus(error, httpStatus.unauthorized)) endSession();
  if (error instanceof FieldError) return { type: "incomplete", message: errorMessage(error), field: error.field };
  return { type: error instanceof UsageError ? "incomplete" : "failed", message: errorMessage(error) };
}
