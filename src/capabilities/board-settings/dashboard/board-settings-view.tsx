/** Chooses among the pages of BoardSettings by the address, and has their list. */
import { notAllowed, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { ColumnHeads } from "#dashboard/parts/column-heads.tsx";
import { Nothing, Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { BoardSettings } from "../contract/board-settings.ts";
import { PhaseBadge, SettingsCounts } from "./settings-badges.tsx";
import { listSettingFacts } from "./settings-facts.ts";
import { EditPage, NewPage } from "./settings-form.tsx";
import { SettingsPage } from "./settings-page.tsx";
import { fetchAllSettings, listRoute, settingsAction, settingsRoute } from "./settings-requests.ts";

const everyMs = 5_000;

export function BoardSettingsView({ path: [first, name, last] }: { readonly path: readonly string[] }) {
  const mayList = useIsAllowed(settingsAction("list"));
  if (mayList === undefined) return null;
  if (!mayList)
    return (
      <Page title="Board settings">
        <Nothing>{notAllowed} Only administrators see the settings of boards.</Nothing>
      </Page>
    );
  if (name) return last === "edit" ? <EditPage name={name} /> : <SettingsPage name={name} />;
  return first === "new" ? <NewPage /> : <ListPage />;
}

function ListPage() {
  const answer = useAnswer(fetchAllSettings, "", everyMs);
  const add = useIsAllowed(settingsAction("create")) && (
    <a class="button primary" href={hrefOf({ ...listRoute, path: ["new"] })}>
      New settings
    </a>
  );
  return (
    <Page title="Board settings" aside={add}>
      <Answered answer={answer}>
        {(all) =>
          all.length > 0 ? (
            <SettingsTable all={all} />
          ) : (
            <Nothing>
              No board settings yet. They change the Wi-Fi, time zone or SSH keys of many boards, in stages. A board
              that loses the fleet through a change goes back by itself.
            </Nothing>
          )
        }
      </Answered>
    </Page>
  );
}

function SettingsTable({ all }: { readonly all: readonly BoardSettings[] }) {
  return (
    <table class="rows listed" aria-label="Board settings">
      <ColumnHeads columns={["Name", "Sets", "Phase", "Boards"]} />
      <tbody>
        {all.map(({ metadata: { name }, spec, status }) => (
          <tr key={name}>
            <td class="cell-name">
              <a class="stretched" href={hrefOf(settingsRoute(name))}>
                {name}
              </a>
            </td>
            <td class="cell-wide" data-label="Sets">
              {listSettingFacts(spec)
                .map(([label]) => label)
                .join(", ") || "nothing"}
            </td>
            <td data-label="Phase">
              <PhaseBadge phase={status.phase} />
            </td>
            <td class="cell-wide" data-label="Boards">
              <SettingsCounts status={status} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
