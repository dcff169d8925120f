/** ConfigMaps and Secrets. A Secret's values appear one by one, on request. */
import { useSignal } from "@preact/signals";
import { type ListedConfig, listConfigs, readConfig } from "../link/list-objects.ts";
import { Nothing, Page, Tabs } from "../parts/page.tsx";
import { Answered, useAnswer } from "../parts/use-answer.tsx";
import { type ConfigKind, hrefOf } from "../routes.ts";
import { type ListedColumn, ListedTable } from "./listed-table.tsx";

const kindWords: Readonly<Record<ConfigKind, string>> = { configmaps: "ConfigMaps", secrets: "Secrets" };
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

export interface ConfigViewProps {
  readonly resource: ConfigKind;
  readonly namespace: string;
  readonly name: string;
}

export function ConfigView({ resource, namespace, name }: ConfigViewProps) {
  const place = { resource, namespace, name };
  const answer = useAnswer((api) => readConfig(api, place), hrefOf({ view: "config", ...place }));
  const edit = (
    <a class="button" href={hrefOf({ view: "apply", edited: place })}>
      Edit
    </a>
  );
  return (
    <Page title={name} back={{ to: { view: "configs", resource }, label: kindWords[resource] }} aside={edit}>
      <p class="quiet">In the namespace {namespace}</p>
      <Answered answer={answer}>
        {(values) =>
          values.size === 0 ? (
            <Nothing>It has no keys.</Nothing>
          ) : (
            Array.from(values, ([key, value]) => (
              <Value key={key} name={key} value={value} isSecret={resource === "secrets"} />
            ))
          )
        }
      </Answered>
    </Page>
  );
}

function Value({
  name,
  value,
  isSecret,
}: {
  readonly name: string;
  readonly value: string | undefined;
  readonly isSecret: boolean;
}) {
  const isShown = useSignal(!isSecret);
  const verb = isShown.value ? "Hide" : "Show";
  return (
    <section class="card" aria-label={name}>
      <div class="value-head">
        <h2>{name}</h2>
        {isSecret && value !== undefined && (
          <button
            type="button"
            class="button small"
            aria-label={`${verb} ${name}`}
            onClick={() => (isShown.value = !isShown.value)}
          >
            {verb}
          </button>
        )}
      </div>
      {value === undefined ? (
        <p class="quiet">Binary data</p>
      ) : (
        <pre class="value">{isShown.value ? value : "••••••••"}</pre>
      )}
    </section>
  );
}
