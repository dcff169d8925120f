/** What the forms for labels share: the labels in use, and the effects of a change. */
import { siteLabel } from "#api/board-labels.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import type { Labels } from "#api/selectors/label-selector.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { Sections } from "../extension.tsx";
import { listTemplates } from "../link/list-templates.ts";
import { ApplicationLink } from "../parts/application-link.tsx";
import { useAnswer } from "../parts/use-answer.tsx";
import { findFlips, type LabelChange } from "../state/label-edits.ts";
import { boardsByName, seenNamespaces } from "../store.ts";

interface EffectsProps {
  readonly changes: readonly LabelChange[];
}

export function listUsedLabels() {
  const inUse = boardsByName.value.flatMap(({ status }) => Object.entries(status?.labels ?? {}));
  const names = [...new Set([siteLabel, ...inUse.map(([key]) => key).filter((key) => !key.includes("/"))])];
  const listValues = (name: string) => [...new Set(inUse.flatMap(([key, value]) => (key === name ? value : [])))];
  return { names, listValues };
}

export function LabelEffects({ changes }: EffectsProps) {
  return (
    <ul class="effects" aria-label="Effects">
      <ApplicationEffects changes={changes} />
      <Sections at="labelEffects" props={{ changes }} />
      <SiteEffect changes={changes} />
    </ul>
  );
}

function ApplicationEffects({ changes }: EffectsProps) {
  const namespaces = seenNamespaces.value;
  const { value = [], trouble } = useAnswer((api) => listTemplates(api, namespaces), `${namespaces}`);
  if (trouble !== undefined) return <li>The effects on applications are unknown: {trouble}</li>;
  return (
    <>
      {value.map(({ place, spec }) => {
        const matches = (name: string, labels: Labels) =>
          matchesNodeSelectorAndAffinity(spec, { metadata: { name, labels } });
        return findFlips(changes, matches).map(({ isSelected, boards }) => (
          <li key={JSON.stringify([place, isSelected])}>
            <ApplicationLink place={place} /> {describeEffect(place.resource, isSelected, formatBoardNames(boards))}
          </li>
        ));
      })}
    </>
  );
}

function describeEffect(resource: string, isSelected: boolean, boards: string): string {
  if (resource === "daemonsets") return `will ${isSelected ? "start" : "stop"} on ${boards}.`;
  return isSelected ? `may then run on ${boards}.` : `will start no new pods on ${boards}. Running pods stay.`;
}

/** A form gives all its boards the same site. */
function SiteEffect({ changes }: EffectsProps) {
  const moved = changes.filter(({ before, after }) => (before[siteLabel] || "") !== (after[siteLabel] || ""));
  if (moved[0] === undefined) return null;
  const site = moved[0].after[siteLabel] || (moved.length === 1 ? "of its LAN" : "of their LAN");
  return (
    <li>
      {formatBoardNames(moved.map(({ node }) => node))} will belong to the site {site}.
    </li>
  );
}
