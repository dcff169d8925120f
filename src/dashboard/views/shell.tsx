/** The frame around every view: navigation, connection state, colours and signing out. */

import { type AddedPage, useAddedPages } from "../extension.tsx";
import { Dialogs } from "../parts/actions.tsx";
import { Icon, type IconName } from "../parts/icons.tsx";
import { Logo } from "../parts/logo.tsx";
import { type Theme, theme, themes } from "../parts/theme.ts";
import { hrefOf, parseRoute, type Route } from "../routes.ts";
import { attention, hash, hidden, type Session, signOut } from "../store.ts";
import { AddBoardView } from "./add-board-view.tsx";
import { ApplyView } from "./apply-view.tsx";
import { AttentionView } from "./attention-view.tsx";
import { BoardView } from "./board-view.tsx";
import { BrowsersView } from "./browsers-view.tsx";
import { ConfigsView, ConfigView } from "./config-views.tsx";
import { ConnectionBanner, ConnectionState } from "./connection.tsx";
import { FleetView } from "./fleet-view.tsx";
import { MeshView } from "./mesh-view.tsx";
import { IngressesView, ServicesView } from "./network-views.tsx";
import { PodView } from "./pod-view.tsx";
import { PodsView } from "./pods-view.tsx";
import { ScopeBanner } from "./scope-banner.tsx";
import { WorkloadView } from "./workload-view.tsx";
import { WorkloadsView } from "./workloads-view.tsx";

export function Shell({ session }: { readonly session: Session }) {
  const pages = useAddedPages();
  const named = parseRoute(hash.value, pages);
  // Users who may not see nodes start with the workloads.
  const route: Route = named.view === "fleet" && hidden.value.has("nodes") ? { view: "workloads" } : named;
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
        <a class="button icon-button" href={hrefOf({ view: "devices" })} title={`Signed in as ${session.user}`}>
          <Icon name="person" />
          <span class="user">{shortUser(session.user)}</span>
          <span class="unseen">Signed-in browsers</span>
        </a>
        <ThemeButton />
        <button type="button" class="button icon-button" onClick={() => signOut()}>
          <Icon name="leave" />
          <span class="wide-only">Sign out</span>
          <span class="narrow-only unseen">Sign out</span>
        </button>
      </header>
      <Navigation route={route} pages={pages} />
      <main id="content" class="content" tabIndex={-1}>
        <ConnectionBanner />
        <ScopeBanner />
        <View route={route} pages={pages} />
      </main>
      <Dialogs />
    </div>
  );
}

interface RouteProps {
  readonly route: Route;
  readonly pages: readonly AddedPage[];
}

function View({ route: { ...at }, pages }: RouteProps) {
  switch (at.view) {
    case "fleet":
      return <FleetView />;
    case "board":
      return <BoardView key={at.node} node={at.node} />;
    case "workloads":
      return <WorkloadsView />;
    case "workload":
      return <WorkloadView {...at} />;
    case "pods":
      return <PodsView />;
    case "pod":
      return <PodView key={`${at.namespace}/${at.name}`} {...at} />;
    case "mesh":
      return <MeshView />;
    case "services":
      return <ServicesView />;
    case "ingresses":
      return <IngressesView />;
    case "configs":
      return <ConfigsView {...at} />;
    case "config":
      return <ConfigView key={`${at.resource}/${at.namespace}/${at.name}`} {...at} />;
    case "devices":
      return <BrowsersView />;
    case "attention":
      return <AttentionView />;
    case "add-board":
      return <AddBoardView />;
    case "added": {
      const page = pages.find(({ name }) => name === at.name);
      return page && <page.View />;
    }
    case "apply":
      return <ApplyView key={hrefOf(at)} {...at} />;
  }
}

interface Entry {
  readonly to: Route;
  readonly icon: IconName;
  readonly words: string;
  /** The entry is also highlighted on these views. Pages of extensions are listed by name. */
  readonly also?: readonly string[];
  /** The entry is hidden from users who may not see this resource. */
  readonly shows?: string;
}

function navigationEntries(pages: readonly AddedPage[]): readonly Entry[] {
  const ofFleet = pages.filter(({ icon }) => icon === undefined).map(({ name }) => name);
  return [
    { to: { view: "fleet" }, icon: "fleet", words: "Fleet", also: ["board", "add-board", ...ofFleet], shows: "nodes" },
    { to: { view: "workloads" }, icon: "workloads", words: "Workloads", also: ["workload", "apply"] },
    { to: { view: "pods" }, icon: "pods", words: "Pods", also: ["pod"] },
    { to: { view: "services" }, icon: "mesh", words: "Network", also: ["ingresses", "mesh"] },
    ...pages.flatMap(({ name, icon, words }): Entry[] => (icon ? [{ to: { view: "added", name }, icon, words }] : [])),
    { to: { view: "configs", resource: "configmaps" }, icon: "config", words: "Config", also: ["config"] },
    { to: { view: "attention" }, icon: "attention", words: "Attention" },
  ];
}

function viewName(route: Route): string {
  return route.view === "added" ? route.name : route.view;
}

function Navigation({ route, pages }: RouteProps) {
  const at = viewName(route);
  const asking = attention.value.size;
  const shown = navigationEntries(pages).filter(({ shows }) => shows === undefined || !hidden.value.has(shows));
  return (
    <nav class="nav" aria-label="Views">
      {shown.map(({ to, icon, words, also }) => (
        <a
          key={words}
          class="nav-link"
          href={hrefOf(to)}
          aria-current={at === viewName(to) || also?.includes(at) ? "page" : undefined}
        >
          <Icon name={icon} />
          <span>{words}</span>
          {to.view === "attention" && asking > 0 && (
            <span class="count">
              {asking}
              <span class="unseen"> open</span>
            </span>
          )}
        </a>
      ))}
    </nav>
  );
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

/** Shortens `system:serviceaccount:kube-system:admin` to `kube-system/admin`. */
function shortUser(user: string): string {
  const [, namespace, name] = /^system:serviceaccount:([^:]+):(.+)$/.exec(user) ?? [];
  return namespace === undefined ? user : `${namespace}/${name}`;
}
