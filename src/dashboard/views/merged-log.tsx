/** Follows the logs of an application on many boards, which the voter merges. Lines are always inserted as text. */
import { useEffect, useRef, useState } from "preact/hooks";
import { formatBoardNames } from "#lib/board-names.ts";
import { type MergedLine, mergedTailLinesMax } from "#protocol/merged-logs/merged-log-messages.ts";
import { keepReading, readMergedLogs } from "../link/read-log.ts";
import { errorMessage } from "../parts/actions.tsx";
import { LogOutput, type ShownLine } from "../parts/log-output.ts";
import { Filter } from "../parts/page.tsx";
import { saveFile } from "../parts/save-file.ts";
import { session } from "../store.ts";

export interface MergedLogProps {
  readonly name: string;
  readonly namespace: string;
  /** As in `deployments/web,jobs/setup`. */
  readonly workloads: string;
  /** Undefined for all. */
  readonly board: string | undefined;
  /** The number of containers, which share the lines that the page keeps. */
  readonly containers: number;
  readonly namesContainers: boolean;
}

const firstLinesMax = 10_000;
/** Boards hand in their earlier lines for so long after the start. */
const earlierLinesMs = 10_000;

export function MergedLog({ name, namespace, workloads, board, containers, namesContainers }: MergedLogProps) {
  const place = useRef<HTMLPreElement>(null);
  const paper = useRef<LogOutput | undefined>(undefined);
  const [words, setWords] = useState("Loading…");
  const [wanted, setWanted] = useState("");
  const [found, setFound] = useState("");
  /** The text that the boards' earlier lines are searched for, in place of following. */
  const [search, setSearch] = useState<string | undefined>(undefined);
  const [troubles, setTroubles] = useState<ReadonlyMap<string, string>>(new Map());

  useEffect(() => {
    const { current } = place;
    const api = session.value?.api;
    if (current === null || api === undefined) return undefined;
    const stop = new AbortController();
    const written = new LogOutput(current, (matching, kept) => setFound(`${matching} of ${kept} lines`));
    written.search(wanted.trim());
    paper.current = written;
    const follow = search === undefined;
    const share = Math.min(1_000, Math.max(20, Math.floor(firstLinesMax / containers)));
    const query = { workloads, board, follow, search, tailLines: follow ? share : mergedTailLinesMax };
    const read = async () => {
      const messages = await readMergedLogs(api, namespace, query, stop.signal);
      const startMs = performance.now();
      const known = new Map<string, string>();
      const toShownLine = createLineConverter(namesContainers);
      let count = 0;
      // The last lines are sent again after a reconnect.
      written.clear();
      setTroubles(new Map());
      setWords(follow ? "Following" : "Searching…");
      for await (const message of messages) {
        if (message.type === "lines") {
          const areOld = !follow || performance.now() - startMs < earlierLinesMs;
          written.add(message.lines.map(toShownLine), { areOld });
          count += message.lines.length;
          continue;
        }
        if (message.message === undefined) known.delete(message.board);
        else known.set(message.board, message.message);
        setTroubles(new Map(known));
      }
      if (follow) throw new Error("the voter has ended the log");
      const matches = count === 0 ? "No match" : count === 1 ? "1 match" : `${count.toLocaleString("en")} matches`;
      setWords(`${matches} in the last ${mergedTailLinesMax.toLocaleString("en")} lines of each container.`);
    };
    keepReading(read, setWords, stop.signal).catch((error: unknown) => setWords(errorMessage(error)));
    return () => {
      stop.abort();
      written.clear();
    };
  }, [search, workloads, namesContainers]);

  const filter = (text: string) => {
    setWanted(text);
    setSearch(undefined);
    paper.current?.search(text.trim());
  };
  const isFiltered = wanted.trim() !== "" && search === undefined;
  return (
    <>
      <div class="log-head">
        <Filter label="Search this log" value={wanted} onChange={filter} />
        <button
          type="button"
          class="button"
          onClick={() => saveFile(`${name}.log`, new Blob([paper.current?.toText() ?? ""]))}
        >
          Download
        </button>
        {isFiltered && (
          <button type="button" class="button" onClick={() => setSearch(wanted.trim())}>
            Search further back
          </button>
        )}
        {search !== undefined && (
          <button type="button" class="button" onClick={() => filter("")}>
            Follow again
          </button>
        )}
        <span class="quiet" role="status">
          {isFiltered && words === "Following" ? found : words}
        </span>
      </div>
      {/* It scrolls, so a keyboard must be able to reach it. */}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: see above */}
      <pre ref={place} class="log" tabIndex={0} role="log" aria-label={`Log of ${name}`} aria-live="off" />
      {troubles.size > 0 && <p class="notice tone-warning">{describeTroubles(troubles, search === undefined)}</p>}
    </>
  );
}

function createLineConverter(namesContainer: boolean): (line: MergedLine) => ShownLine {
  const newestMs = new Map<string, number>();
  return ({ board, container, time, text }) => {
    const log = `${board} ${container}`;
    const timeMs = Date.parse(time) || Date.now();
    const orderMs = Math.max(timeMs, newestMs.get(log) ?? timeMs);
    newestMs.set(log, orderMs);
    return { text, origin: namesContainer ? log : board, timeMs, orderMs };
  };
}

function describeTroubles(troubles: ReadonlyMap<string, string>, isFollowing: boolean): string {
  const [cause, other] = troubles.values();
  const missing = `The logs of ${formatBoardNames([...troubles.keys()].sort())} are missing`;
  const plan = other === undefined ? " They follow when it answers." : " They follow when these boards answer.";
  return `${missing}${other === undefined ? `: ${cause}` : ""}.${isFollowing ? plan : ""}`;
}
