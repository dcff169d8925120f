/** Fetches data from the API for a view, and refreshes it while the view is open. */
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { KubeApi } from "../link/kube-api.ts";
import { session } from "../store.ts";
import { errorMessage } from "./actions.tsx";

export interface Answer<T> {
  /** The most recent response. */
  readonly value?: T;
  /** The error message of the last request, if it failed. */
  readonly trouble?: string;
}

/**
 * Fetches data from the API, again whenever `key` changes, and every `everyMs` while the page is visible. The earlier
 * answer stays meanwhile. `key` need not name the page's subject, because the shell makes a new page for each.
 */
export function useAnswer<T>(ask: (api: KubeApi) => Promise<T>, key: string, everyMs?: number): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({});
  useEffect(() => {
    let isCurrent = true;
    const look = () => {
      const api = session.value?.api;
      if (api === undefined) return;
      ask(api).then(
        (value) => isCurrent && setAnswer({ value }),
        (error: unknown) => isCurrent && setAnswer((before) => ({ ...before, trouble: errorMessage(error) })),
      );
    };
    look();
    const timer = everyMs === undefined ? undefined : window.setInterval(() => document.hidden || look(), everyMs);
    return () => {
      isCurrent = false;
      window.clearInterval(timer);
    };
  }, [key]);
  return answer;
}

export interface AnsweredProps<T> {
  readonly answer: Answer<T>;
  readonly children: (value: T) => ComponentChildren;
}

export function Answered<T>({ answer: { value, trouble }, children }: AnsweredProps<T>) {
  return (
    <>
      {trouble !== undefined && <p class="notice tone-bad">{trouble}</p>}
      {value !== undefined ? children(value) : trouble === undefined && <p class="quiet loading">Loading…</p>}
    </>
  );
}
