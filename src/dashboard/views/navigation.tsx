/** The menu, with one entry for each section that has a page in use. The pages of the open section are tabs. */
import type { SectionName } from "../extension.tsx";
import { Icon, type IconName } from "../parts/icons.tsx";
import { Tabs } from "../parts/page.tsx";
import { hrefOf, type Route } from "../routes.ts";
import { problems } from "../store.ts";
import type { Menu } from "./menu-entries.ts";

/** Seven entries fit the foot of a phone. A new page joins one of them. */
const sections: readonly (readonly [SectionName, IconName])[] = [
  ["Fleet", "fleet"],
  ["Boards", "board"],
  ["Applications", "workloads"],
  ["Data", "storage"],
  ["Network", "mesh"],
  ["Attention", "attention"],
  ["Settings", "config"],
];

export function Navigation({ menu: { shown, current } }: { readonly menu: Menu }) {
  return (
    <nav class="nav" aria-label="Views">
      {sections.map(([name, icon]) => {
        const first = shown.find(({ section }) => section === name);
        if (first === undefined) return null;
        const count = name === "Attention" ? problems.value.length : 0;
        const place = first === current ? "page" : "true";
        return (
          <a
            key={name}
            class="nav-link"
            href={hrefOf(first.to)}
            aria-current={current?.section === name ? place : undefined}
          >
            <Icon name={icon} />
            <span>{name}</span>
            {count > 0 && (
              <span class="count">
                {count}
                <span class="unseen"> open</span>
              </span>
            )}
          </a>
        );
      })}
    </nav>
  );
}

/** The pages of the open section. A page below them, such as that of one board, has a link back instead. */
export function SectionTabs({ menu: { shown, current }, route }: { readonly menu: Menu; readonly route: Route }) {
  const tabs = shown.filter(({ section }) => section === current?.section);
  const open = tabs.find(({ to }) => hrefOf(to) === hrefOf(route).split("?")[0]);
  // Settings lists its pages itself.
  if (open === undefined || tabs.length < 2 || route.view === "settings") return null;
  return (
    <div class="section-tabs">
      <Tabs label={open.section} tabs={tabs} current={open.words} />
    </div>
  );
}

/** Opens the page's guide, which the voter serves, so that it needs no internet. */
export function GuideLink({ menu: { current } }: { readonly menu: Menu }) {
  const [name, heading] = (current?.guide ?? "dashboard").split("#");
  const href = `/dashboard/guide-${name}.html${heading === undefined ? "" : `#${heading}`}`;
  return (
    <a class="button icon-button" href={href} target="_blank" rel="noopener">
      <Icon name="help" />
      <span class="wide-only">Guide</span>
      <span class="narrow-only unseen">Guide</span>
    </a>
  );
}
