/** Problems that need a person's attention, and below them the recent past. */

import { Sections, useAddedPages } from "../extension.tsx";
import { Command } from "../parts/command.tsx";
import { Age, Badge } from "../parts/figures.tsx";
import { Nothing, Page } from "../parts/page.tsx";
import { hrefOf } from "../routes.ts";
import type { AttentionState } from "../state/fleet-state.ts";
import { hasPodProblem } from "../state/pod-health.ts";
import { hidden, podsByName, problems } from "../store.ts";
import { PodTable } from "./pods-view.tsx";
import { linkToCause } from "./problem-links.ts";

const shownMax = 100;

export function AttentionView() {
  return (
    <Page title="Attention">
      {hidden.value.has("attention") ? <TroubledPods /> : <Asking />}
      <Sections at="attention" props={{}} />
    </Page>
  );
}

function Asking() {
  const asked = problems.value;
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
  if (hidden.value.has("pods")) return <Nothing>Your roles show neither problems nor pods.</Nothing>;
  const troubled = podsByName.value.filter(hasPodProblem);
  if (troubled.length === 0)
    return <Nothing>None of your pods has a problem. Your roles do not show other problems.</Nothing>;
  return <PodTable pods={troubled} label="Pods with problems" />;
}

function Item({ item }: { readonly item: AttentionState }) {
  const { severity, title, advice, impact, command, since } = item;
  const place = linkToCause(item, useAddedPages());
  // A command at the end is shown only once, with its button.
  const words = command !== undefined && advice.endsWith(command) ? advice.slice(0, -command.length) : advice;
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
