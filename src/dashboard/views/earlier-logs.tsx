/** The logs of a workload or pod that boards still have, including deleted pods: a list of runs, and one run's log. */
import { useSignal } from "@preact/signals";
import type { LogRun, LogRuns } from "../../protocol/log-runs.ts";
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
  const periodMs = periodsMs[period.value];
  const answer = useAnswer(
    (api) => readRuns(api, namespace, { ...of, ...(periodMs && { sinceMs: String(Date.now() - periodMs) }) }),
    `${namespace} ${JSON.stringify(of)} ${period.value}`,
  );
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
      <Answered answer={answer}>{(found) => <Runs namespace={namespace} found={found} />}</Answered>
    </>
  );
}

function Runs({ namespace, found: { runs, missing } }: { readonly namespace: string; readonly found: LogRuns }) {
  const chosen = useSignal<string | undefined>(undefined);
  const run = runs.find((each) => each.run === chosen.value) ?? runs.at(-1);
  return (
    <>
      {missing.length > 0 && <p class="notice tone-warning">Logs on {missing.join(", ")} are missing: no answer.</p>}
      {run === undefined ? (
        <Nothing>No board has a log from this time.</Nothing>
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
