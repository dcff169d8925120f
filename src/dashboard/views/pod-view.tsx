/** One pod, with its log, its events and a terminal. */

import { useSignal } from "@preact/signals";
import { ActionButton } from "../parts/actions.tsx";
import { ApplicationLink } from "../parts/application-link.tsx";
import { BoardLink } from "../parts/board-link.tsx";
import { Age, PodBadge } from "../parts/figures.tsx";
import { MissingObject } from "../parts/missing-object.tsx";
import { Facts, Page } from "../parts/page.tsx";
import { ProgressBar } from "../parts/progress.tsx";
import { usePodUsage } from "../parts/use-pod-usage.ts";
import { hrefOf, type ObjectPlace, type PodTab, podTabs } from "../routes.ts";
import { downloadProgress } from "../state/download-progress.ts";
import type { PodState } from "../state/fleet-state.ts";
import { formatBytes, formatLoad, startSentence } from "../state/format-values.ts";
import { awayBoards, isLoaded, pods, session, workloads } from "../store.ts";
import { EarlierLogs } from "./earlier-logs.tsx";
import { ObjectEvents } from "./event-list.tsx";
import { PodLog } from "./pod-log.tsx";
import { PodTerminal } from "./pod-terminal.tsx";

export interface PodViewProps {
  readonly namespace: string;
  readonly name: string;
  readonly tab: PodTab;
}

const tabWords: Readonly<Record<PodTab, string>> = { log: "Log", events: "Events", terminal: "Terminal" };

export function PodView({ namespace, name, tab }: PodViewProps) {
  const pod = pods.value.get(`${namespace}/${name}`);
  const chosen = useSignal<string | undefined>(undefined);
  const back = { to: { view: "pods" }, label: "Pods" } as const;
  if (pod === undefined) {
    return (
      <Page title={name} back={back}>
        <MissingObject noun="pod" namespace={namespace} />
        {isLoaded.value && <EarlierLogs namespace={namespace} of={{ pod: name }} isOpen />}
      </Page>
    );
  }
  const container = chosen.value ?? pod.containers[0]?.name ?? "";
  const isAway = pod.node !== undefined && awayBoards.value.has(pod.node);
  return (
    <Page title={name} back={back} aside={<Delete pod={pod} />}>
      <div class="badges">
        <PodBadge pod={pod} isLastKnown={isAway} />
        {isAway && <span class="quiet">Board {pod.node} is offline or silent.</span>}
        {pod.message !== undefined && <span class="quiet">{startSentence(pod.message)}</span>}
      </div>
      {pod.download !== undefined && !isAway && <ProgressBar progress={downloadProgress(pod.download)} />}
      <div class="beside">
        <section class="card tabbed" aria-label={tabWords[tab]}>
          <nav class="tabs" aria-label="Pod details">
            {podTabs.map((each) => (
              <a
                key={each}
                class="tab"
                href={hrefOf({ view: "pod", namespace, name, tab: each })}
                aria-current={each === tab ? "page" : undefined}
              >
                {tabWords[each]}
              </a>
            ))}
            {pod.containers.length > 1 && tab !== "events" && (
              <select
                class="field"
                aria-label="Container"
                value={container}
                onChange={({ currentTarget }) => (chosen.value = currentTarget.value)}
              >
                {pod.containers.map((each) => (
                  <option key={each.name} value={each.name}>
                    {each.name}
                  </option>
                ))}
              </select>
            )}
          </nav>
          <Tab key={`${tab} ${container} ${pod.uid}`} tab={tab} pod={pod} container={container} />
        </section>
        <section class="card" aria-label="Details">
          <PodFacts pod={pod} />
        </section>
      </div>
    </Page>
  );
}

function Tab({ tab, pod, container }: { readonly tab: PodTab; readonly pod: PodState; readonly container: string }) {
  const { namespace, name } = pod;
  switch (tab) {
    case "log":
      return <PodLog namespace={namespace} pod={name} container={container} hasRestarted={pod.restarts > 0} />;
    case "events":
      return <ObjectEvents {...pod} />;
    case "terminal":
      return <PodTerminal namespace={namespace} pod={name} container={container} />;
  }
}

function PodFacts({ pod }: { readonly pod: PodState }) {
  const { key, namespace, owner, node } = pod;
  const used = usePodUsage().get(key);
  return (
    <Facts
      facts={[
        ["Namespace", namespace],
        ["Board", node && <BoardLink node={node} />],
        ["IP", pod.address],
        ["Controlled by", owner && <Owner key="owner" place={{ namespace, ...owner }} />],
        ["Ready", `${pod.ready} of ${pod.containers.length}`],
        ["Restarts", pod.restarts],
        ["CPU", used && `${formatLoad(used.cpu)} of one CPU`],
        ["Memory", used && formatBytes(used.memoryBytes)],
        ["Age", <Age key="age" atMs={Date.parse(pod.created)} />],
        ["Images", <code key="images">{pod.containers.map(({ image }) => image).join(", ")}</code>],
      ]}
    />
  );
}

/** Links to a pod's owner, or shows only its name if it has no page, like a ReplicaSet without a Deployment. */
export function Owner({ place }: { readonly place: ObjectPlace }) {
  const { namespace, resource, name } = place;
  if (!workloads.value.has(`${namespace}/${resource}/${name}`)) return <>{name}</>;
  return <ApplicationLink place={place} />;
}

function Delete({ pod: { namespace, name, owner } }: { readonly pod: PodState }) {
  return (
    <ActionButton
      label="Delete"
      isDestructive
      action={{ verb: "delete", group: "", resource: "pods", namespace, name }}
      run={async () => session.value?.api.deletePod(namespace, name)}
      done={`${name} is being deleted.`}
      confirm={{
        title: `Delete ${name}?`,
        text:
          owner === undefined ? "No controller will recreate it." : `${owner.name} will create a new pod in its place.`,
      }}
    />
  );
}
