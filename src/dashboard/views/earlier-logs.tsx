/** The logs of a workload or pod that boards still have, including deleted pods: a list of runs, and one run's log. */
import { useSignal } from "@preact/signals";
import { formatBoardNames } from "#lib/board-names.ts";
import { type LogRun, type LogRuns, promptAnswerMs, runsMax } from "#protocol/log-runs.ts";
import { readRuns } from "../link/read-log.ts";
import { Choices, Nothing } from "../parts/page.tsx";
import { Answered, useAnswer } from "../parts/use-answer.tsx";
import { PodLog } from "./pod-log.tsx";

export interface EarlierLogsProps {
  readonly namespace: string;
  /** The query that selects the logs: `{ pod }`, or `{ resource, name }`. */
  readonly of: Readonly<Record<string, string>>;
  /** Querying all boards is slow, so by default the view waits for a click. */
  readonly isOpen?: boolean;
}

const periodsMs = { hour: 3_600_000, day: 86_400_000, all: undefined };
type Period = keyof typeof periodsMs;

export function EarlierLogs({ isOpen = false, ...place }: EarlierLogsProps) {
  const isShown = useSignal(isOpen);
  return (
    <section class="card stack" aria-labelledby="earlier-logs">
      <h2 id="earlier-logs">Logs, also of deleted pods</h2>
      {isShown.value ? (
        <RunsInPeriod {...place} />
      ) : (
        <p>
          <button type="button" class="button" onClick={() => (isShown.value = true)}>
            Show logs
          </button>
        </p>
      )}
    </section>
  );
}

export function RunsInPeriod({ namespace, of }: EarlierLogsProps) {
  const period = useSignal<Period>("all");
  return (
    <>
      <div class="tools">
        <Choices<Period>
          label="Period"
          options={[
            { value: "hour", words: "Last hour" },
            { value: "day", words: "Last day" },
            { value: "all", words: "All" },
          ]}
          value={period.value}
          onChange={(value) => (period.value = value)}
        />
      </div>
      <AskedRuns
        key={`${namespace} ${JSON.stringify(of)} ${period.value}`}
        namespace={namespace}
        of={of}
        periodMs={periodsMs[period.value]}
      />
    </>
  );
}

/** Shows the logs of the boards that answer at once, and then asks again for those of the slow ones. */
function AskedRuns({ namespace, of, periodMs }: EarlierLogsProps & { readonly periodMs: number | undefined }) {
  const query = { ...of, ...(periodMs && { sinceMs: String(Date.now() - periodMs), sinceAgeMs: String(periodMs) }) };
  const prompt = useAnswer((api) => readRuns(api, namespace, { ...query, answerMs: String(promptAnswerMs) }), "");
  const hasSlowBoards = prompt.value?.slow !== undefined;
  const late = useAnswer(
    async (api) => (hasSlowBoards ? readRuns(api, namespace, query) : undefined),
    String(hasSlowBoards),
  );
  const value = late.value ?? prompt.value;
  const trouble = late.trouble ?? prompt.trouble;
  return (
    <Answered answer={{ ...(value && { value }), ...(trouble && { trouble }) }}>
      {(found) => <Runs namespace={namespace} found={found} />}
    </Answered>
  );
}

function Runs({ namespace, found }: { readonly namespace: string; readonly found: LogRuns }) {
  const { runs, slow = [], isCut } = found;
  const missing = found.missing.filter((board) => !slow.includes(board));
  const chosen = useSignal<string | undefined>(undefined);
  const run = runs.find((each) => each.run === chosen.value) ?? runs.at(-1);
  return (
    <>
      {missing.length > 0 && <p class="notice tone-warning">Logs on {missing.join(", ")} are missing: no answer.</p>}
      {slow.length > 0 && (
        <p class="quiet" role="status">
          Still waiting for the logs on {formatBoardNames(slow)}…
        </p>
      )}
      {isCut && (
        <p class="quiet">
          These are the last {runsMax} runs. <code>bramble logs --until</code> shows earlier ones.
        </p>
      )}
      {run === undefined ? (
        slow.length === 0 && <Nothing>No board has a log from this time.</Nothing>
      ) : (
        <div>
          <select
            class="field runs"
            aria-label="Run"
            value={run.run}
            onChange={({ currentTarget }) => (chosen.value = currentTarget.value)}
          >
            {runs.toReversed().map((each) => (
              <option key={each.run} value={each.run}>
                {describeLogRun(each)}
              </option>
            ))}
          </select>
          <PodLog
            key={run.run}
            namespace={namespace}
            pod={run.pod}
            container={run.container}
            hasRestarted={false}
            run={run}
          />
        </div>
      )}
    </>
  );
}

function describeLogRun({ startMs, pod, container, node, endMs, exitCode }: LogRun): string {
  const end = endMs === undefined ? "running" : exitCode === undefined ? "ended" : `exit code ${exitCode}`;
  return `${new Date(startMs).toLocaleString()} · ${pod}/${container} on ${node} · ${end}`;
}
