/** The lists of ConfigMaps and Secrets. */
import { type ListedConfig, listConfigs } from "../link/list-objects.ts";
import { Page, Tabs } from "../parts/page.tsx";
import { type ConfigKind, hrefOf } from "../routes.ts";
import { type ListedColumn, ListedTable } from "./listed-table.tsx";

export const kindWords: Readonly<Record<ConfigKind, string>> = { configmaps: "ConfigMaps", secrets: "Secrets" };
const tabs = (["configmaps", "secrets"] as const).map((resource) => ({
  to: { view: "configs", resource } as const,
  words: kindWords[resource],
}));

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
    <Page title="Config">
      <Tabs label="Config" tabs={tabs} current={kindWords[resource]} />
      <ListedTable
        key={resource}
        kinds={kindWords[resource]}
        columns={resource === "secrets" ? [typeColumn, keysColumn] : [keysColumn]}
        list={(api, namespaces) => listConfigs(api, resource, namespaces)}
        hrefOf={({ namespace, name }) => hrefOf({ view: "config", resource, namespace, name })}
      />
    </Page>
  );
}
