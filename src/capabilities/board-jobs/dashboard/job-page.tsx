/** One BoardJob: its settings, its actions, and the table of its results. */
import { useSignal } from "@preact/signals";
import { quote } from "shlex";
import { apiPath } from "#api/api-path.ts";
import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { approvalPatch } from "#capabilities/rollouts/contract/patches.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton, type Task } from "#dashboard/parts/actions.tsx";
import { EditLink } from "#dashboard/parts/edit-link.tsx";
import { DeleteButton } from "#dashboard/parts/object-actions.tsx";
import { Facts, Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf, type ObjectPlace } from "#dashboard/routes.ts";
import { startSentence } from "#dashboard/state/format-values.ts";
import type { BoardJob } from "../contract/board-job.ts";
import { JobCounts, StateBadge } from "./job-badges.tsx";
import { jobsRoute, readJob } from "./job-requests.ts";
import { ResultTable } from "./result-table.tsx";

const everyMs = 3_000;

export function JobPage({ place }: { readonly place: ObjectPlace }) {
  const changes = useSignal(0);
  const answer = useAnswer((api) => readJob(api, place), `${changes.value}`, everyMs);
  return (
    <Page title={place.name} back={{ to: jobsRoute(), label: "Board jobs" }}>
      <Answered answer={answer}>
        {(job) => (
          <>
            <section class="card stack" aria-labelledby="job">
              <div class="card-head">
                <h2 id="job">
                  Board job <StateBadge state={job.status.phase} />
                </h2>
                <JobActions job={job} place={place} onChanged={() => (changes.value += 1)} />
              </div>
              {job.status.message !== undefined && (
                <p class={job.status.phase === "Refused" ? "notice tone-bad" : "notice tone-quiet"} role="status">
                  {startSentence(job.status.message.replaceAll("`", ""))}
                </p>
              )}
              <JobFacts job={job} />
            </section>
            <ResultTable job={job} place={place} />
          </>
        )}
      </Answered>
    </Page>
  );
}

function JobFacts({ job: { metadata, spec, status } }: { readonly job: BoardJob }) {
  const { schedule, timeZone = "each board's own", nodeSelector, template } = spec;
  const { containers } = template.spec;
  const words = containers.flatMap(({ command = [], args = [] }) => [...command, ...args]);
  return (
    <Facts
      facts={[
        ["Namespace", metadata.namespace],
        ["Schedule", schedule === undefined ? "once on each board" : <code key="schedule">{schedule}</code>],
        ...(schedule === undefined ? [] : [["Time zone", timeZone] as const]),
        ["Image", containers.map(({ image }) => image).join(", ")],
        ...(words.length === 0 ? [] : [["Command", <code key="command">{words.map(quote).join(" ")}</code>] as const]),
        ...(nodeSelector === undefined ? [] : [["Selector", labelSelectorText(nodeSelector)] as const]),
        ...(status.stages?.length ? [["Begun stages", status.stages.map(({ name }) => name).join(", ")] as const] : []),
        ["Boards", <JobCounts key="boards" status={status} />],
      ]}
    />
  );
}

interface JobActionsProps {
  readonly job: BoardJob;
  readonly place: ObjectPlace;
  readonly onChanged: () => void;
}

function JobActions({ job: { spec, status }, place, onChanged }: JobActionsProps) {
  const { name } = place;
  const { approval } = status;
  const action = { verb: "patch", group: "bramble.io", ...place };
  /** Asks first if a dry run has warnings, which name the boards that cannot hear of the change. */
  const planPatch = async (api: KubeApi, body: object, done: string, confirm?: Task["confirm"]): Promise<Task> => {
    const patch = { method: "PATCH", path: apiPath(place), contentType: "application/merge-patch+json", body } as const;
    const { warnings } = await api.request({ ...patch, query: { dryRun: "All" } });
    const run = () => api.request(patch).then(onChanged);
    if (confirm === undefined && warnings.length === 0) return { run, done };
    return { run, done, confirm: { title: `Change ${name}?`, ...confirm, warnings } };
  };
  const planRepeat = (api: KubeApi) => {
    const annotations = { "kubectl.kubernetes.io/restartedAt": new Date().toISOString() };
    const confirm = { title: `Run ${name} again?`, text: "It runs once more on every selected board." };
    return planPatch(api, { spec: { template: { metadata: { annotations } } } }, `${name} runs again.`, confirm);
  };
  return (
    <div class="actions">
      {approval !== undefined && (
        <ActionButton
          label="Approve"
          isPrimary
          action={action}
          plan={(api) => planPatch(api, approvalPatch(approval), "The next stage begins.")}
        />
      )}
      {spec.schedule === undefined && <ActionButton label="Run again" action={action} plan={planRepeat} />}
      <ActionButton
        label={spec.suspend ? "Resume" : "Suspend"}
        action={action}
        changedField="spec.suspend"
        plan={(api) =>
          planPatch(api, { spec: { suspend: !spec.suspend } }, `${name} is ${spec.suspend ? "resumed" : "suspended"}.`)
        }
      />
      <EditLink place={place} label="Edit YAML" />
      <DeleteButton
        place={place}
        isFinal
        consequence="Each board ends the job when it hears of this, and forgets its runs and their logs."
        onDeleted={() => (location.hash = hrefOf(jobsRoute()))}
      />
    </div>
  );
}
