/** The BoardSettings of one board, and those that new labels would give it. Users who may not list them see nothing. */
import { type Labels, matchesLabelSelector } from "#api/selectors/label-selector.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ColumnHeads } from "#dashboard/parts/column-heads.tsx";
import { Badge } from "#dashboard/parts/figures.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { findFlips, type LabelChange } from "#dashboard/state/label-edits.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { stateWords } from "../contract/board-settings-status.ts";
import { tones } from "./settings-badges.tsx";
import { listSettingFacts, withoutBackticks } from "./settings-facts.ts";
import { fetchAllSettings, settingsAction, settingsRoute } from "./settings-requests.ts";

const everyMs = 10_000;

async function fetchVisible(api: KubeApi) {
  if (!(await api.isAllowed(settingsAction("list")))) return undefined;
  return fetchAllSettings(api);
}

export function SettingsOfBoard({ board: { node } }: { readonly board: { readonly node: string } }) {
  const { value = [] } = useAnswer(fetchVisible, "", everyMs);
  const rows = value.flatMap(({ metadata: { name }, spec, status }) => {
    const group = status.boards?.find(({ names }) => names.includes(node));
    return group === undefined ? [] : [{ ...group, name, facts: listSettingFacts(spec) }];
  });
  if (rows.length === 0) return null;
  return (
    <section class="card" aria-labelledby="board-settings">
      <h2 id="board-settings">Board settings</h2>
      <table class="rows listed" aria-label="Board settings">
        <ColumnHeads columns={["Name", "Sets", "This board"]} />
        <tbody>
          {rows.map(({ name, facts, state, message }) => (
            <tr key={name}>
              <td class="cell-name">
                <a class="stretched" href={hrefOf(settingsRoute(name))}>
                  {name}
                </a>
              </td>
              <td class="cell-wide" data-label="Sets">
                {facts.map(([label, text]) => (
                  <div key={label}>
                    <span class="quiet">{label}:</span> {text}
                  </div>
                ))}
              </td>
              <td class="cell-wide" data-label="This board">
                <Badge tone={tones[state]}>{stateWords[state]}</Badge>
                {message !== undefined && <span class="reason">{withoutBackticks(message)}</span>}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

export function SettingsEffects({ changes }: { readonly changes: readonly LabelChange[] }) {
  const { value = [], trouble } = useAnswer(fetchVisible, "");
  if (trouble !== undefined) return <li>The effects on board settings are unknown: {trouble}</li>;
  return (
    <>
      {value.map(({ metadata: { name }, spec }) => {
        const selects = (_: string, labels: Labels) => matchesLabelSelector(spec.nodeSelector ?? {}, labels);
        return findFlips(changes, selects).map(({ isSelected, boards }) => (
          <li key={`${name} ${isSelected}`}>
            {formatBoardNames(boards)} will {isSelected ? "get" : "keep, but no longer follow,"} the settings{" "}
            <a href={hrefOf(settingsRoute(name))}>{name}</a>.
          </li>
        ));
      })}
    </>
  );
}
