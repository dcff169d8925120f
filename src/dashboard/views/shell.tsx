/** The frame around every view: navigation, connection state, colours and signing out. */

import { type AddedPage, Sections, useAddedPages } from "../extension.tsx";
import { Dialogs } from "../parts/actions.tsx";
import { Icon } from "../parts/icons.tsx";
import { Logo } from "../parts/logo.tsx";
import { onDemand } from "../parts/on-demand.tsx";
import { type Theme, theme, themes } from "../parts/theme.ts";
import { hrefOf, nameSubject, parseRoute, type Route } from "../routes.ts";
import { nameUser } from "../state/name-user.ts";
import { hash, hidden, type Session, signOut } from "../store.ts";
import { ApplicationsView } from "./applications-view.tsx";
import { ConnectionBanner, ConnectionState } from "./connection.tsx";
import { FleetView } from "./fleet-view.tsx";
import { type Menu, useMenu } from "./menu-entries.ts";
import { GuideLink, Navigation, SectionTabs } from "./navigation.tsx";
import { ScopeBanner } from "./scope-banner.tsx";

const AddBoardView = onDemand(() => import("./add-board-view.tsx").then((code) => code.AddBoardView));
const ApplicationView = onDemand(() => import("./application-view.tsx").then((code) => code.ApplicationView));
const ApplyView = onDemand(() => import("./apply-view.tsx").then((code) => code.ApplyView));
const AttentionView = onDemand(() => import("./attention-view.tsx").then((code) => code.AttentionView));
const BoardView = onDemand(() => import("./board-view.tsx").then((code) => code.BoardView));
const BoardsView = onDemand(() => import("./boards/boards-view.tsx").then((code) => code.BoardsView));
const BrowsersView = onDemand(() => import("./browsers-view.tsx").then((code) => code.BrowsersView));
const ConfigsView = onDemand(() => import("./config-views.tsx").then((code) => code.ConfigsView));
const ConfigView = onDemand(() => import("./config-views.tsx").then((code) => code.ConfigView));
const MeshView = onDemand(() => import("./mesh-view.tsx").then((code) => code.MeshView));
const IngressesView = onDemand(() => import("./network-views.tsx").then((code) => code.IngressesView));
const ServicesView = onDemand(() => import("./network-views.tsx").then((code) => code.ServicesView));
const PodView = onDemand(() => import("./pod-view.tsx").then((code) => code.PodView));
const PodsView = onDemand(() => import("./pods-view.tsx").then((code) => code.PodsView));
const SettingsView = onDemand(() => import("./settings-view.tsx").then((code) => code.SettingsView));
const WorkloadView = onDemand(() => import("./application-view.tsx").then((code) => code.WorkloadView));

export function Shell({ session }: { readonly session: Session }) {
  const pages = useAddedPages();
  const named = parseRoute(hash.value, pages);
  // Users who may not see nodes start with the workloads.
  const route: Route = named.view === "fleet" && hidden.value.has("nodes") ? { view: "workloads" } : named;
  const menu = useMenu(route);
  return (
    <div class="shell">
      <button type="button" class="skip" onClick={() => document.getElementById("content")?.focus()}>
        Skip to content
      </button>
      <header class="top">
        <a class="brand" href={hrefOf({ view: "fleet" })}>
          <Logo />
          <span>{session.facts.fleet}</span>
        </a>
        <ConnectionState />
        <span class="grow" />
        <GuideLink menu={menu} />
        <a class="button icon-button" href={hrefOf({ view: "devices" })} title={`Signed in as ${session.user}`}>
          <Icon name="person" />
          <span class="user">{nameUser(session.user)}</span>
          <span class="unseen">Signed-in browsers</span>
        </a>
        <ThemeButton />
        <button type="button" class="button icon-button" onClick={() => signOut()}>
          <Icon name="leave" />
          <span class="wide-only">Sign out</span>
          <span class="narrow-only unseen">Sign out</span>
        </button>
      </header>
      <Navigation menu={menu} />
      <main id="content" class="content" tabIndex={-1}>
        <Sections at="everyPage" props={{ facts: session.facts }} />
        <ConnectionBanner />
        <ScopeBanner />
        <SectionTabs menu={menu} route={route} />
        {/* Each subject gets a new page, so that none can show the answers or the input for another. */}
        <View key={nameSubject(route, pages)} route={route} pages={pages} menu={menu} />
      </main>
      <Dialogs />
    </div>
  );
}

interface RouteProps {
  readonly route: Route;
  readonly pages: readonly AddedPage[];
  readonly menu: Menu;
}

function View({ route: { ...at }, pages, menu }: RouteProps) {
  switch (at.view) {
    case "fleet":
      return <FleetView />;
    case "boards":
      return <BoardsView query={at} />;
    case "board":
      return <BoardView node={at.node} />;
    case "workloads":
      return <ApplicationsView />;
    case "application":
      return <ApplicationView {...at} />;
    case "workload":
      return <WorkloadView {...at} />;
    case "pods":
      return <PodsView />;
    case "pod":
      return <PodView {...at} />;
    case "mesh":
      return <MeshView />;
    case "services":
      return <ServicesView {...at} />;
    case "ingresses":
      return <IngressesView {...at} />;
    case "configs":
      return <ConfigsView {...at} />;
    case "config":
      return <ConfigView {...at} />;
    case "devices":
      return <BrowsersView />;
    case "attention":
      return <AttentionView />;
    case "settings":
      return <SettingsView entries={menu.allowed} />;
    case "add-board":
      return <AddBoardView />;
    case "added": {
      const page = pages.find(({ name }) => name === at.name);
      return page && <page.View path={at.path ?? []} />;
    }
    case "apply":
      return <ApplyView {...at} />;
  }
}

const themeWords: Readonly<Record<Theme, string>> = {
  system: "System colours",
  light: "Light colours",
  dark: "Dark colours",
};

function ThemeButton() {
  const next = themes[(themes.indexOf(theme.value) + 1) % themes.length] ?? "system";
  return (
    <button
      type="button"
      class="button icon-button"
      title={themeWords[theme.value]}
      aria-label={`${themeWords[theme.value]}. Switch to: ${themeWords[next]}`}
      onClick={() => {
        theme.value = next;
      }}
    >
      <Icon name={theme.value} />
    </button>
  );
}
