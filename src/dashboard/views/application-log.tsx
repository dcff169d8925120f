/** The one place for an application's logs: of all boards, of one board or container, or those that boards have kept. */
import { signal, useSignal } from "@preact/signals";
import { sortByName } from "#lib/by-name.ts";
import { useIsAllowed } from "../parts/actions.tsx";
import { Nothing } from "../parts/page.tsx";
import { hrefOf } from "../routes.ts";
import type { WorkloadState } from "../state/fleet-state.ts";
import { type LogChoice, listLogChoices } from "../state/log-choices.ts";
import { workloads as allWorkloads, awayBoards, podsByName } from "../store.ts";
import { RunsInPeriod } from "./earlier-logs.tsx";
import { MergedLog } from "./merged-log.tsx";
import { PodLog } from "./pod-log.tsx";

/** A running log takes one of the browser's six connections to the voter, so tabs in the background give theirs up. */
const isTabHidden = signal(document.hidden);
document.addEventListener("visibilitychange", () => (isTabHidden.value = document.hidden));

/** What the card shows. A container's choice goes over to its successor in a new pod. */
type Shown =
  | { readonly type: "boards"; readonly board?: string }
  | { readonly type: "container"; readonly choice: LogChoice }
  | { readonly type: "earlier"; readonly workload: WorkloadState };

interface ShownOption {
  readonly value: string;
  readonly words: string;
  readonly shown: Shown;
}

export interface ApplicationLogProps {
  readonly name: string;
  readonly workloads: readonly WorkloadState[];
}

export function ApplicationLog({ name, workloads }: ApplicationLogProps) {
  const chosen = useSignal<ShownOption | undefined>(undefined);
  const choices = listLogChoices(workloads, {
    workloads: Array.from(allWorkloads.value.values()),
    pods: podsByName.value,
    awayBoards: awayBoards.value,
  });
  const groups = listOptions(choices, workloads);
  const options = groups.flatMap(([, each]) => each);
  const roleOf = (option: ShownOption | undefined) =>
    option?.shown.type === "container" ? option.shown.choice.role : undefined;
  const option =
    options.find(({ value }) => value === chosen.value?.value) ??
    options.find((each) => roleOf(each) !== undefined && roleOf(each) === roleOf(chosen.value)) ??
    options[0];
  const shown = option?.shown;
  const here = choices.filter(({ key, pod }) =>
    shown?.type === "container"
      ? key === shown.choice.key
      : shown?.type !== "boards" || (shown.board ?? pod.node) === pod.node,
  );
  const terminalPod = here[0]?.pod;
  return (
    <section class="card application-log" aria-labelledby="log">
      <div class="card-head">
        <h2 id="log">Log</h2>
        <select
          class="field"
          aria-label="Log of"
          value={option?.value}
          onChange={({ currentTarget }) => (chosen.value = options.find(({ value }) => value === currentTarget.value))}
        >
          {groups.map(([label, each]) => (
            <optgroup key={label} label={label}>
              {each.map(({ value, words }) => (
                <option key={value} value={value}>
                  {words}
                </option>
              ))}
            </optgroup>
          ))}
        </select>
        {terminalPod !== undefined && (
          <a
            href={hrefOf({ view: "pod", namespace: terminalPod.namespace, name: terminalPod.name, tab: "terminal" })}
            title={`In ${terminalPod.name} on ${terminalPod.node}`}
          >
            Terminal
          </a>
        )}
      </div>
      {shown !== undefined && (
        <ShownLog key={option?.value} name={name} workloads={workloads} shown={shown} choices={here} />
      )}
    </section>
  );
}

/** The first option is the default: all boards, unless there is only one container. */
function listOptions(choices: readonly LogChoice[], workloads: readonly WorkloadState[]) {
  const boards = sortByName([...new Set(choices.flatMap(({ pod }) => pod.node ?? []))], (board) => board);
  const ofBoards: ShownOption[] = [
    { value: "all", words: "All boards", shown: { type: "boards" } },
    ...(boards.length > 1 ? boards : []).map((board) => ({
      value: `board ${board}`,
      words: board,
      shown: { type: "boards", board } as const,
    })),
  ];
  const ofContainers = sortByName(choices, ({ key }) => key).map(
    (choice): ShownOption => ({
      value: `pod ${choice.key}`,
      words: choice.words,
      shown: { type: "container", choice },
    }),
  );
  const earlier = workloads.map(
    (workload): ShownOption => ({
      value: `earlier ${workload.key}`,
      words: workloads.length > 1 ? `Earlier logs of ${workload.name}` : "Earlier logs",
      shown: { type: "earlier", workload },
    }),
  );
  const groups: readonly (readonly [string, readonly ShownOption[]])[] = [
    ["Boards", choices.length === 1 ? [] : ofBoards],
    ["One container", ofContainers],
    ["Also of deleted pods", earlier],
  ];
  return groups.filter(([, options]) => options.length > 0);
}

function ShownLog({
  name,
  workloads,
  shown,
  choices,
}: ApplicationLogProps & { readonly shown: Shown; readonly choices: readonly LogChoice[] }) {
  const namespace = workloads[0]?.namespace ?? "";
  const isAllowed = useIsAllowed({ verb: "get", group: "", resource: "pods", subresource: "log", namespace });
  if (isAllowed === undefined) return <p class="quiet loading">Loading…</p>;
  if (!isAllowed) return <Nothing>Your roles do not allow you to read logs.</Nothing>;
  if (shown.type === "earlier")
    return <RunsInPeriod namespace={namespace} of={{ resource: shown.workload.resource, name: shown.workload.name }} />;
  if (choices.length === 0)
    return <Nothing>No pod runs. Choose the earlier logs to read what the last ones wrote.</Nothing>;
  if (choices.every(({ pod }) => pod.phase === "Pending")) return <Nothing>The pod has not started yet.</Nothing>;
  if (isTabHidden.value) return <div class="log" />;
  if (shown.type === "container") return <ContainerLog choice={shown.choice} />;
  return (
    <MergedLog
      name={name}
      namespace={namespace}
      workloads={workloads.map(({ resource, name: each }) => `${resource}/${each}`).join(",")}
      board={shown.board}
      containers={choices.length}
      namesContainers={new Set(choices.map(({ container }) => container)).size > 1}
    />
  );
}

function ContainerLog({ choice: { pod, container } }: { readonly choice: LogChoice }) {
  const { namespace, name, uid, restarts } = pod;
  // A log ends with its container, so each restart opens a new one.
  const key = `${uid} ${container} ${restarts}`;
  return <PodLog key={key} namespace={namespace} pod={name} container={container} hasRestarted={restarts > 0} />;
}
