/** Problems that need a person's attention, and the latest events. */

import { type AddedPage, useAddedPages } from "../extension.tsx";
import { Command } from "../parts/command.tsx";
import { Age, Badge } from "../parts/figures.tsx";
import { Nothing, Page } from "../parts/page.tsx";
import { hrefOf, type Route } from "../routes.ts";
import { compareNames } from "../state/by-name.ts";
import type { AttentionState } from "../state/fleet-state.ts";
import { hasPodProblem } from "../state/pod-health.ts";
import { attention, hidden, podsByName, workloads } from "../store.ts";
import { AllEvents } from "./event-list.tsx";
import { PodTable } from "./pods-view.tsx";

const shownMax = 100;

export function AttentionView() {
  return (
    <Page title="Attention">
      {hidden.value.has("attention") ? <TroubledPods /> : <Asking />}
      <section class="card" aria-labelledby="news">
        <h2 id="news">Events</h2>
        <AllEvents />
      </section>
    </Page>
  );
}

/** Sorts problems: critical ones first, then the newest. */
export function sortByUrgency(items: Iterable<AttentionState>): readonly AttentionState[] {
  const rank = ({ severity }: AttentionState) => (severity === "critical" ? 0 : 1);
  return Array.from(items).sort((one, other) => rank(one) - rank(other) || compareNames(other.since, one.since));
}

function Asking() {
  const asked = sortByUrgency(attention.value.values());
  if (asked.length === 0) return <Nothing>Nothing needs your attention.</Nothing>;
  return (
    <ul class="stack" aria-live="polite">
      {asked.slice(0, shownMax).map((item) => (
        <Item key={item.id} item={item} />
      ))}
      {asked.length > shownMax && <li class="quiet">and {asked.length - shownMax} more</li>}
    </ul>
  );
}

/** Lists the pods with problems, for users who may not see nodes. */
function TroubledPods() {
  const troubled = podsByName.value.filter(hasPodProblem);
  if (troubled.length === 0) return <Nothing>None of your pods has a problem.</Nothing>;
  return <PodTable pods={troubled} label="Pods with problems" />;
}

function Item({ item }: { readonly item: AttentionState }) {
  const { severity, title, advice, impact, command, since } = item;
  const place = linkToCause(item, useAddedPages());
  const words = command === undefined ? advice : advice.slice(0, advice.lastIndexOf(command));
  return (
    <li class={`card asking tone-${severity === "critical" ? "bad" : "warning"}`}>
      <div class="asking-head">
        <h2>{title}</h2>
        <Badge tone={severity === "critical" ? "bad" : "warning"}>{severity}</Badge>
        <span class="quiet">
          for <Age atMs={Date.parse(since)} />
        </span>
      </div>
      {impact !== undefined && <p class="is-toned">{impact}</p>}
      <p>{words}</p>
      {command !== undefined && <Command text={command} />}
      {place !== undefined && (
        <p>
          <a href={hrefOf(place.to)}>{place.words}</a>
        </p>
      )}
    </li>
  );
}

/** Returns a link to a problem's cause, such as the log of a crashing pod or the events of one that never started. */
export function linkToCause(
  item: AttentionState,
  pages: readonly AddedPage[],
): { readonly to: Route; readonly words: string } | undefined {
  const { node, namespace, kind, name, command } = item;
  if (kind === "Pod" && namespace !== undefined && name !== undefined) {
    const tab = command?.startsWith("bramble logs") === true ? "log" : "events";
    return { to: { view: "pod", namespace, name, tab }, words: `${tab === "log" ? "Log" : "Events"} of ${name}` };
  }
  const page = kind === undefined ? undefined : pages.find((each) => each.kind === kind);
  if (page !== undefined) return { to: { view: "added", name: page.name }, words: page.words };
  if (kind === "Service") return { to: { view: "services" }, words: "Services" };
  const resource = `${kind?.toLowerCase()}s`;
  if (workloads.value.has(`${namespace}/${resource}/${name}`) && namespace !== undefined && name !== undefined) {
    return { to: { view: "workload", namespace, resource, name }, words: `${kind} ${name}` };
  }
  return node === undefined ? undefined : { to: { view: "board", node }, words: `Node ${node}` };
}
