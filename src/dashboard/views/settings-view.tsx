/** Every page with its purpose, also those that the menu leaves out while they are not used. */
import type { SectionName } from "../extension.tsx";
import { Page } from "../parts/page.tsx";
import { hrefOf } from "../routes.ts";
import type { MenuEntry } from "./menu-entries.ts";

const groups: readonly { readonly heading: string; readonly sections: readonly SectionName[] }[] = [
  { heading: "The fleet", sections: ["Settings", "Boards", "Attention"] },
  { heading: "Applications", sections: ["Applications"] },
  { heading: "Data", sections: ["Data"] },
  { heading: "Network", sections: ["Network"] },
];

export function SettingsView({ entries }: { readonly entries: readonly MenuEntry[] }) {
  const described = entries.filter(({ purpose }) => purpose !== undefined);
  return (
    <Page title="Settings">
      {groups.map(({ heading, sections }) => {
        const own = sections.flatMap((name) => described.filter(({ section }) => section === name));
        return own.length > 0 && <Group key={heading} heading={heading} entries={own} />;
      })}
    </Page>
  );
}

function Group({ heading, entries }: { readonly heading: string; readonly entries: readonly MenuEntry[] }) {
  return (
    <section aria-label={heading}>
      <h2 class="section-head">{heading}</h2>
      <ul class="page-cards">
        {entries.map(({ to, words, purpose }) => (
          <li key={words} class="card">
            <a href={hrefOf(to)}>{words}</a>
            <p class="hint">{purpose}</p>
          </li>
        ))}
      </ul>
    </section>
  );
}
