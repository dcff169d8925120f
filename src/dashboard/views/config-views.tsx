/** The list pages and the detail page for ConfigMaps and Secrets. */

import { Sections } from "../extension.tsx";
import { type ListedConfig, listConfigs } from "../link/list-objects.ts";
import { ObjectActions } from "../parts/object-actions.tsx";
import { OriginNotice } from "../parts/origin-notice.tsx";
import { Page } from "../parts/page.tsx";
import { type ConfigKind, type ConfigPlace, hrefOf } from "../routes.ts";
import { type ListedColumn, ListedTable } from "./listed-table.tsx";

const kindWords: Readonly<Record<ConfigKind, string>> = { configmaps: "ConfigMaps", secrets: "Secrets" };
const firstSteps: Readonly<Record<ConfigKind, string>> = {
  configmaps: "A ConfigMap stores settings. Add variables on an application's page.",
  secrets: "A Secret stores passwords and keys. Add secret variables on an application's page.",
};

const consequence = "Its values are deleted. An application that needs them keeps running, but cannot start again.";

const keysColumn: ListedColumn<ListedConfig> = {
  key: "keys",
  words: "Keys",
  sortBy: ({ keys }) => keys,
  cell: ({ keys }) => keys,
};
const typeColumn: ListedColumn<ListedConfig> = {
  key: "secret-type",
  words: "Type",
  sortBy: ({ type }) => type,
  cell: ({ type }) => type,
};

export function ConfigsView({ resource }: { readonly resource: ConfigKind }) {
  return (
    <Page title={kindWords[resource]}>
      <ListedTable
        kinds={kindWords[resource]}
        resource={resource}
        consequence={consequence}
        firstStep={firstSteps[resource]}
        columns={resource === "secrets" ? [typeColumn, keysColumn] : [keysColumn]}
        list={(api, namespaces) => listConfigs(api, resource, namespaces)}
        isSystem={({ isSystem }) => isSystem}
        hrefOf={({ namespace, name }) => hrefOf({ view: "config", resource, namespace, name })}
      />
    </Page>
  );
}

export function ConfigView({ resource, namespace, name, board }: ConfigPlace & { readonly board?: string }) {
  const place = { resource, namespace, name };
  const list = { view: "configs", resource } as const;
  const actions = (
    <ObjectActions place={place} consequence={consequence} onDeleted={() => (location.hash = hrefOf(list))} />
  );
  return (
    <Page title={name} back={{ to: list, label: kindWords[resource] }} aside={actions}>
      <p class="quiet">In the namespace {namespace}</p>
      <OriginNotice place={place} />
      <Sections at="config" props={{ place, board }} />
    </Page>
  );
}
