/** All pods, and the table of pods that other views use as well. */

import { useSignal } from "@preact/signals";
import type { PodUsage } from "../link/pod-usage.ts";
import { Age, PodBadge } from "../parts/figures.tsx";
import { LongName } from "../parts/long-name.tsx";
import { LongTable } from "../parts/long-table.tsx";
import { memo } from "../parts/memo.tsx";
import type { Column } from "../parts/ordered-table.tsx";
import { Choices, Filter, Nothing, Page } from "../parts/page.tsx";
import { usePodUsage } from "../parts/use-pod-usage.ts";
import { hrefOf } from "../routes.ts";
import type { PodState } from "../state/fleet-state.ts";
import { formatBytes, formatLoad } from "../state/format-values.ts";
import { namePodVersion } from "../state/name-pod-version.ts";
import { fitsNoBoard, hasPodProblem } from "../state/pod-health.ts";
import { awayBoards, connection, podsByName, workloads } from "../store.ts";

const cardHeight = 140;

type Wanted = "all" | "troubled";

export function PodsView() {
  const text = useSignal("");
  const namespace = useSignal("");
  const wanted = useSignal<Wanted>("all");
  const all = podsByName.value;
  const namespaces = [...new Set(all.map((pod) => pod.namespace))].sort();
  const typed = text.value.trim().toLowerCase();
  const shown = all
    .filter((pod) => namespace.value === "" || pod.namespace === namespace.value)
    .filter((pod) => wanted.value === "all" || hasPodProblem(pod))
    .filter(
      (pod) =>
        typed === "" ||
        [pod.key, pod.node ?? "", pod.status, pod.address ?? ""].some((each) => each.toLowerCase().includes(typed)),
    );
  if (all.length === 0) {
    return (
      <Page title="Pods">
        <Nothing>No pods yet. They appear when you deploy an application.</Nothing>
      </Page>
    );
  }
  return (
    <Page title="Pods">
      <div class="tools">
        <Filter label="Filter pods" value={text.value} onChange={(value) => (text.value = value)} />
        <select
          class="field"
          aria-label="Namespace"
          value={namespace.value}
          onChange={({ currentTarget }) => (namespace.value = currentTarget.value)}
        >
          <option value="">All namespaces</option>
          {namespaces.map((each) => (
            <option key={each} value={each}>
              {each}
            </option>
          ))}
        </select>
        <Choices<Wanted>
          label="Pods to show"
          options={[
            { value: "all", words: `All ${all.length}` },
            { value: "troubled", words: `With problems ${all.filter(hasPodProblem).length}` },
          ]}
          value={wanted.value}
          onChange={(value) => (wanted.value = value)}
        />
      </div>
      <PodTable pods={shown} label="Pods" />
    </Page>
  );
}

export function PodTable({ pods, label }: { readonly pods: readonly PodState[]; readonly label: string }) {
  const usage = usePodUsage();
  const away = awayBoards.value;
  const isCutOff = connection.value.type === "lost";
  if (pods.length === 0) return <Nothing>No pods.</Nothing>;
  const nameVersion = (pod: PodState) => namePodVersion(pod, workloads.value);
  const columns: readonly Column<PodState>[] = [
    { key: "name", words: "Pod", sortBy: ({ name }) => name },
    { key: "namespace", words: "Namespace", sortBy: ({ namespace }) => namespace },
    { key: "image", words: "Version", sortBy: nameVersion },
    { key: "state", words: "Status", sortBy: ({ status }) => status },
    { key: "ready", words: "Ready" },
    { key: "restarts", words: "Restarts", sortBy: ({ restarts }) => restarts, isLargestFirst: true },
    { key: "cpu", words: "CPU", sortBy: ({ key }) => usage.get(key)?.cpu, isLargestFirst: true },
    { key: "memory", words: "Memory", sortBy: ({ key }) => usage.get(key)?.memoryBytes, isLargestFirst: true },
    { key: "board", words: "Board", sortBy: ({ node }) => node },
    { key: "age", words: "Age", sortBy: ({ created }) => -Date.parse(created) },
  ];
  return (
    <LongTable
      name="pods"
      label={label}
      columns={columns}
      items={pods}
      cardHeight={cardHeight}
      row={(pod, index) => (
        <PodRow
          key={pod.key}
          pod={pod}
          index={index}
          version={nameVersion(pod)}
          usage={usage.get(pod.key)}
          isLastKnown={isCutOff || (pod.node !== undefined && away.has(pod.node))}
        />
      )}
    />
  );
}

interface PodRowProps {
  readonly pod: PodState;
  readonly index: number;
  readonly version: string;
  readonly usage: PodUsage | undefined;
  readonly isLastKnown: boolean;
}

const PodRow = memo(({ pod, index, version, usage, isLastKnown }: PodRowProps) => {
  const { namespace, name, ready, containers, restarts, node, created } = pod;
  return (
    // Adds 2, because ARIA counts rows from 1 and the heading is the first row.
    <tr aria-rowindex={index + 2} class={isLastKnown ? "is-stale" : ""}>
      <td class="cell-name">
        <a class="stretched" aria-label={name} href={hrefOf({ view: "pod", namespace, name, tab: "log" })}>
          <LongName name={name} />
        </a>
      </td>
      <td class="cell-namespace">{namespace}</td>
      <td class="cell-image" title={version}>
        <span class="two-lines">{version}</span>
      </td>
      <td class="cell-state">
        <PodBadge pod={pod} isLastKnown={isLastKnown} />
      </td>
      <td class="cell-number cell-ready" data-label="Ready">
        {ready} / {containers.length}
      </td>
      <td class="cell-number cell-restarts" data-label="Restarts">
        {restarts}
      </td>
      <td class="cell-number cell-cpu" data-label="CPU">
        {usage === undefined || isLastKnown ? <span class="nothing">–</span> : formatLoad(usage.cpu)}
      </td>
      <td class="cell-number cell-memory" data-label="Memory">
        {usage === undefined || isLastKnown ? <span class="nothing">–</span> : formatBytes(usage.memoryBytes)}
      </td>
      <td class="cell-board" data-label="Board">
        {node ??
          (fitsNoBoard(pod) ? <span class="tone-warning is-toned">none fits</span> : <span class="nothing">–</span>)}
      </td>
      <td class="cell-number cell-age" data-label="Age">
        <Age atMs={Date.parse(created)} />
      </td>
    </tr>
  );
});
