/** Follows the log of a container. Lines are always inserted as text, never as markup. */
import { useEffect, useRef, useState } from "preact/hooks";
import type { LogRun } from "#protocol/log-runs.ts";
import { keepReading, readLog, readWholeLog } from "../link/read-log.ts";
import { errorMessage } from "../parts/actions.tsx";
import { LogOutput } from "../parts/log-output.ts";
import { Filter } from "../parts/page.tsx";
import { saveFile } from "../parts/save-file.ts";
import { session } from "../store.ts";

export interface PodLogProps {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly hasRestarted: boolean;
  /** A past container run whose log a board has kept. That log is not followed. */
  readonly run?: LogRun;
}

export function PodLog({ namespace, pod, container, hasRestarted, run }: PodLogProps) {
  const place = useRef<HTMLPreElement>(null);
  const paper = useRef<LogOutput | undefined>(undefined);
  const [isPrevious, setPrevious] = useState(false);
  const [words, setWords] = useState("Loading…");
  const [wanted, setWanted] = useState("");
  const [found, setFound] = useState("");
  const source = { namespace, pod, container, isPrevious, run };

  useEffect(() => {
    const { current } = place;
    const api = session.value?.api;
    if (current === null || api === undefined) return undefined;
    const stop = new AbortController();
    const written = new LogOutput(current, (matching, kept) => setFound(`${matching} of ${kept} lines`));
    written.search(wanted);
    paper.current = written;
    const read = async () => {
      let isFirst = true;
      for await (const lines of readLog(api, source, stop.signal)) {
        // Clear the output first, because the last lines are sent again after a reconnect.
        if (isFirst) written.clear();
        if (isFirst) setWords(isPrevious || run ? "" : "Following");
        isFirst = false;
        written.add(lines.map((text) => ({ text })));
      }
      if (run === undefined) setWords(isPrevious ? "Log of the previous container." : "The container has ended.");
    };
    keepReading(read, setWords, stop.signal).catch((error: unknown) => setWords(errorMessage(error)));
    return () => {
      stop.abort();
      written.clear();
    };
  }, [isPrevious]);

  const save = async () => {
    const api = session.value?.api;
    if (api === undefined) return;
    try {
      saveFile(`${pod}-${container}${isPrevious ? "-previous" : ""}.log`, await readWholeLog(api, source));
    } catch (error) {
      setWords(errorMessage(error));
    }
  };
  return (
    <>
      <div class="log-head">
        <Filter
          label="Search this log"
          value={wanted}
          onChange={(text) => {
            setWanted(text);
            paper.current?.search(text.trim());
          }}
        />
        <button type="button" class="button" onClick={() => void save()}>
          Download
        </button>
        {hasRestarted && (
          <label class="check">
            <input
              type="checkbox"
              checked={isPrevious}
              onChange={({ currentTarget }) => setPrevious(currentTarget.checked)}
            />
            Previous container
          </label>
        )}
        <span class="quiet" role="status">
          {wanted.trim() === "" ? words : found}
        </span>
      </div>
      {/* It scrolls, so a keyboard must be able to reach it. */}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: see above */}
      <pre ref={place} class="log" tabIndex={0} role="log" aria-label={`Log of ${container}`} aria-live="off" />
    </>
  );
}
