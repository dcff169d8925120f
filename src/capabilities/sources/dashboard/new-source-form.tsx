/** Adds a repository, together with its credentials and a ServiceAccount with the chosen rights. */

import { ApiError } from "#api/api-error.ts";
import { apiPath } from "#api/api-path.ts";
import type { Action, KubeApi } from "#dashboard/link/kube-api.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { NamespaceField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import { useDraft } from "#dashboard/parts/form/use-draft.ts";
import { seenNamespaces } from "#dashboard/store.ts";
import { emptyRepository, type NewSourceInput, planNewSource, suggestSourceName } from "./plan-source.ts";
import { RepositoryFields } from "./repository-fields.tsx";

const rightsChoices = {
  namespace: {
    words: "Manage this namespace",
    hint: "A new ServiceAccount gets the role edit there. Everybody who can push to the branch has these rights.",
  },
  fleet: {
    words: "Manage the whole fleet",
    hint: "Everybody who can push to the branch, or change the namespace above, becomes an administrator. Each Compose project gets its own namespace.",
  },
  existing: {
    words: "Use a ServiceAccount",
    hint: "It must exist, and needs get, create, patch and delete for each kind in the repository. An administrator of the namespace can grant them.",
  },
} as const;
const notFound = 404;

export function NewSourceForm() {
  const initial: NewSourceInput = {
    ...emptyRepository,
    name: "",
    namespace: seenNamespaces.value?.[0] ?? "default",
    rights: "namespace",
    serviceAccount: "",
  };
  // The address is not stored, because people sometimes paste one with a password.
  const draft = useDraft("new-source", initial, ["branch", "path", "name", "namespace", "rights", "serviceAccount"]);
  const namespace = draft.value.namespace.trim();
  const offered = useOfferedRights(namespace);
  const rights = offered.includes(draft.value.rights) ? draft.value.rights : "existing";
  const input = { ...draft.value, rights };
  const plan = async (api: KubeApi) => {
    const changes = planNewSource(input);
    return [...(await planNamespace(api, namespace)), ...changes];
  };
  return (
    <ChangeForm
      verb="Add repository"
      needs={[{ verb: "create", group: "bramble.io", resource: "manifestsources", namespace }]}
      draft={draft}
      plan={plan}
      planKey={rights}
      done="The repository is added. The leader is fetching it."
      then={{ view: "added", name: "sources" }}
    >
      <p class="quiet">The fleet applies the manifests and Compose files in a repository, and follows each push.</p>
      <RepositoryFields draft={draft} />
      <div class="form-row">
        <TextField
          label="Name"
          placeholder={suggestSourceName(input.url)}
          value={input.name}
          onChange={(name) => draft.set({ name })}
        />
        <NamespaceField value={input.namespace} onChange={(value) => draft.set({ namespace: value })} />
      </div>
      <SelectField
        label="Rights of the repository"
        hint={rightsChoices[rights].hint}
        options={offered.map((value) => ({ value, words: rightsChoices[value].words }))}
        value={rights}
        onChange={(value) => draft.set({ rights: value })}
      />
      {rights === "existing" && (
        <TextField
          label="ServiceAccount"
          value={input.serviceAccount}
          onChange={(serviceAccount) => draft.set({ serviceAccount })}
        />
      )}
    </ChangeForm>
  );
}

/** Lists the choices that the user may make. The API lets nobody grant rights that they lack. */
function useOfferedRights(namespace: string): readonly NewSourceInput["rights"][] {
  const bind: Action = { verb: "create", group: "rbac.authorization.k8s.io", resource: "rolebindings", namespace };
  const mayBind = useIsAllowed(bind, { verb: "create", group: "", resource: "serviceaccounts", namespace });
  const mayDoAll = useIsAllowed({ verb: "*", group: "*", resource: "*" });
  return [...(mayBind === false ? [] : ["namespace" as const]), ...(mayDoAll ? ["fleet" as const] : []), "existing"];
}

/** Plans the namespace if it is missing. A user of one namespace may not be allowed to look. */
async function planNamespace(api: KubeApi, name: string): Promise<readonly PlannedChange[]> {
  try {
    await api.request({ method: "GET", path: apiPath({ resource: "namespaces", name }) });
    return [];
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const object = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
    return error.code === notFound ? [{ type: "create", object }] : [];
  }
}
