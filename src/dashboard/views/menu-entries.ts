/** The pages of the menu's sections, and which of them a user gets to see. */
import { useMemo } from "preact/hooks";
import { apiPath, groupOf } from "#api/api-path.ts";
import { type MenuFacts, useAddedPages } from "../extension.tsx";
import { isAllowedSomewhere } from "../link/is-allowed-somewhere.ts";
import type { Action, KubeApi } from "../link/kube-api.ts";
import { useAnswer } from "../parts/use-answer.tsx";
import { hrefOf, type Route } from "../routes.ts";
import { applications, hidden, seenNamespaces, workloads } from "../store.ts";

export interface MenuEntry extends MenuFacts {
  readonly to: Route;
  /** The entry also stands for addresses that begin with this segment. */
  readonly also?: string;
}

export interface Menu {
  /** The pages that the user's roles allow. */
  readonly allowed: readonly MenuEntry[];
  /** Those of them that the menu shows: the used ones, and the open one. */
  readonly shown: readonly MenuEntry[];
  /** The entry of the open page. */
  readonly current: MenuEntry | undefined;
}

const mayList = (resource: string): Action => ({ verb: "list", group: groupOf(resource), resource });

const builtInEntries: readonly MenuEntry[] = [
  { to: { view: "fleet" }, words: "Overview", section: "Fleet", guide: "dashboard#find-your-way" },
  { to: { view: "boards" }, words: "Boards", section: "Boards", guide: "dashboard#boards" },
  {
    to: { view: "add-board" },
    words: "Add a board",
    section: "Boards",
    guide: "adding-and-replacing-a-board",
    isUnlisted: true,
  },
  {
    to: { view: "workloads" },
    words: "Applications",
    section: "Applications",
    guide: "dashboard#an-applications-page",
    also: "applications",
  },
  {
    to: { view: "pods" },
    words: "Pods",
    section: "Applications",
    purpose: "Each running copy of an application, with its log and a terminal.",
    guide: "monitoring#logs",
  },
  { to: { view: "apply" }, words: "YAML", section: "Applications", guide: "dashboard#yaml-and-git", isUnlisted: true },
  {
    to: { view: "services" },
    words: "Services",
    section: "Network",
    purpose: "The ports at which applications answer.",
    guide: "reach-an-application",
    needs: mayList("services"),
    usedBy: () => applications.value.values().some(({ addresses }) => addresses.length > 0),
  },
  {
    to: { view: "ingresses" },
    words: "Ingresses",
    section: "Network",
    purpose: "The host names of web sites.",
    guide: "serve-web-sites",
    needs: mayList("ingresses"),
    usedBy: "ingresses",
  },
  {
    to: { view: "mesh" },
    words: "Mesh",
    section: "Network",
    purpose: "Which boards reach each other.",
    guide: "offline-sites",
    isUnlisted: true,
  },
  { to: { view: "attention" }, words: "Attention", section: "Attention", guide: "monitoring" },
  { to: { view: "settings" }, words: "Settings", section: "Settings", guide: "dashboard#find-your-way" },
  {
    to: { view: "configs", resource: "configmaps" },
    words: "ConfigMaps",
    section: "Applications",
    purpose: "The variables and files that configure applications.",
    guide: "values-for-each-board",
    needs: mayList("configmaps"),
    isUnlisted: true,
  },
  {
    to: { view: "configs", resource: "secrets" },
    words: "Secrets",
    section: "Applications",
    purpose: "The passwords and keys of applications.",
    guide: "values-for-each-board",
    needs: mayList("secrets"),
    isUnlisted: true,
  },
  { to: { view: "devices" }, words: "Browsers", section: "Settings", guide: "dashboard#sign-in", isUnlisted: true },
];

const usageEveryMs = 60_000;

export function useMenu(route: Route): Menu {
  const pages = useAddedPages();
  const all = useMemo(
    () => [...builtInEntries, ...pages.map((page): MenuEntry => ({ ...page, to: { view: "added", name: page.name } }))],
    [],
  );
  const [, segment] = hrefOf(route).split(/[/?]/);
  const current = all.find(({ to, also }) => hrefOf(to) === `#/${segment}` || also === segment);
  const namespaces = seenNamespaces.value;
  const permitted = useAnswer((api) => listPermitted(api, all, namespaces ?? []), `${namespaces}`).value;
  const allowed = all
    .filter((entry) => entry.needs === undefined || permitted?.includes(entry))
    .filter((entry) => !isAboutBoards(entry) || !hidden.value.has("nodes"));
  // A first object is usually made on its own page, or together with a workload.
  const occasion = [allowed.length, namespaces, workloads.value.size, typeof current?.usedBy === "string" && segment];
  const filled = useAnswer((api) => listFilled(api, allowed, namespaces), occasion.join(), usageEveryMs).value;
  const isUsed = ({ usedBy }: MenuEntry) =>
    usedBy === undefined || (typeof usedBy === "string" ? filled?.includes(usedBy) : usedBy());
  const shown = allowed.filter((entry) =>
    entry === current ? !entry.isUnlisted || entry.purpose !== undefined : !entry.isUnlisted && isUsed(entry),
  );
  return { allowed, shown, current };
}

/** `needs` cannot ask for this right: the role `view` seems to list Nodes in each namespace that it is bound in. */
function isAboutBoards({ section, to }: MenuEntry): boolean {
  return section === "Fleet" || section === "Boards" || to.view === "mesh";
}

/** Lists the pages whose right the user has, in the whole fleet or in one of these namespaces. */
async function listPermitted(api: KubeApi, entries: readonly MenuEntry[], namespaces: readonly string[]) {
  const answers = await Promise.all(entries.map(({ needs }) => !needs || isAllowedSomewhere(api, needs, namespaces)));
  return entries.filter((_, index) => answers[index]);
}

/** Lists the entries' resources that have an object. One that cannot be read counts as empty: Settings has its page. */
async function listFilled(api: KubeApi, entries: readonly MenuEntry[], namespaces: readonly string[] | undefined) {
  const resources = entries.flatMap(({ usedBy }) => (typeof usedBy === "string" ? [usedBy] : []));
  const readFirst = (resource: string, namespace: string | undefined) =>
    api.listItems(apiPath({ resource, namespace }), { limit: "1" }).catch(() => []);
  const firsts = await Promise.all(
    resources.map((resource) =>
      Promise.all([undefined, ...(namespaces ?? [])].map((each) => readFirst(resource, each))),
    ),
  );
  return resources.filter((_, index) => firsts[index]?.some((items) => items.length > 0));
}
