/** Gives a person access, as `bramble access grant` does, and then shows a sign-in link to hand over. */
import { useSignal } from "@preact/signals";
import { dnsLabel } from "#api/validation/names.ts";
import { UsageError } from "#lib/errors.ts";
import { accessGrants, buildGrant, listGrantBindings, listGrants } from "#protocol/access/account-grants.ts";
import { listBindings, rbacVersion } from "#protocol/access/bindings.ts";
import { describeWiderRights, fleetWideWarning } from "#protocol/access/wider-rights.ts";
import { administerFleet } from "../../link/administer-fleet.ts";
import type { KubeApi } from "../../link/kube-api.ts";
import type { PlannedChange } from "../../link/planned-change.ts";
import { ChangeForm } from "../../parts/form/change-form.tsx";
import { SelectField, TextField } from "../../parts/form/fields.tsx";
import { useDraft } from "../../parts/form/use-draft.ts";
import { Page } from "../../parts/page.tsx";
import { useAnswer } from "../../parts/use-answer.tsx";
import { type Invitee, SignInLink } from "./sign-in-link.tsx";

interface GrantFields {
  readonly name: string;
  readonly role: "view" | "edit" | "admin";
  /** Empty for the whole fleet. */
  readonly namespace: string;
}

const initial: GrantFields = { name: "", role: "view", namespace: "" };
const roles = [
  { value: "view", words: "Look", hint: "See applications and their logs, but no Secrets." },
  { value: "edit", words: "Change", hint: "Also deploy, edit and delete applications, and read Secrets." },
  { value: "admin", words: "Administer", hint: "Also change who has which role." },
] as const;

export function GrantView() {
  const draft = useDraft("grant", initial, ["name", "role", "namespace"]);
  const invitee = useSignal<Invitee | undefined>(undefined);
  const namespaces = useAnswer((api) => api.listNamespaces(), "").value ?? [];
  const { role, namespace } = draft.value;
  const name = draft.value.name.trim();
  const fields = { name, role, namespace };
  const places = [
    { value: "", words: "Everywhere" },
    ...namespaces.map((value) => ({ value, words: `Only in the namespace ${value}` })),
  ];
  return (
    <Page title="Give access" back={{ to: { view: "added", name: "access" }, label: "Access" }}>
      {invitee.value !== undefined ? (
        <SignInLink invitee={invitee.value} />
      ) : (
        <section class="card" aria-label="Person and rights">
          <ChangeForm
            verb="Give access"
            needs={[administerFleet]}
            draft={draft}
            plan={(api) => planGrant(api, fields)}
            done={`${name} has access now.`}
            then={() => (invitee.value = { name, namespace: namespace || undefined })}
          >
            <TextField
              label="Name"
              hint="Lower-case letters, digits and hyphens."
              value={draft.value.name}
              onChange={(text) => draft.set({ name: text })}
            />
            <SelectField
              label="Rights"
              hint={roles.find(({ value }) => value === role)?.hint}
              options={roles}
              value={role}
              onChange={(value) => draft.set({ role: value })}
            />
            <SelectField
              label="Where"
              hint={
                namespace === "" ? describeFleetWideRole(role) : "This shows neither boards nor the fleet's problems."
              }
              options={places}
              value={namespace}
              onChange={(value) => draft.set({ namespace: value })}
            />
            {role !== "view" && namespace !== "" && <WiderRightsWarning namespace={namespace} />}
          </ChangeForm>
        </section>
      )}
    </Page>
  );
}

function WiderRightsWarning({ namespace }: { readonly namespace: string }) {
  const { value, trouble } = useAnswer((api) => listBindings(api.send), namespace);
  const warning =
    trouble === undefined
      ? describeWiderRights(value ?? [], namespace)
      : `The roles of the ServiceAccounts in ${namespace} are unknown: ${trouble}`;
  return warning === undefined ? null : <p class="notice tone-warning">{warning}</p>;
}

function describeFleetWideRole(role: GrantFields["role"]): string {
  if (role === "edit") return fleetWideWarning;
  return role === "admin"
    ? "This includes boards, backups and everybody's access."
    : "This includes boards and the fleet's problems.";
}

async function planGrant(api: KubeApi, fields: GrantFields): Promise<readonly PlannedChange[]> {
  const { name, role } = fields;
  const namespace = fields.namespace || undefined;
  if (name === "") throw new UsageError("Enter the person's name.");
  if (dnsLabel(name) !== undefined) throw new UsageError(`The name “${name}” is not valid: ${dnsLabel(name)}.`);
  const send = api.send;
  if ((await listGrants(send, accessGrants)).some((grant) => grant.name === name))
    throw new UsageError(`The name ${name} has access already. Choose another name, or revoke that access first.`);
  const roleName = role === "admin" && namespace === undefined ? "cluster-admin" : role;
  const grant = buildGrant(accessGrants, name, { kind: "ClusterRole", name: roleName, namespace });
  const changes: PlannedChange[] = [];
  if (!(await api.listNamespaces()).includes(accessGrants.namespace))
    changes.push({ type: "create", object: grant.namespace });
  // Somebody who has revoked their own access leaves their binding behind, and the new grant would inherit its role.
  const leftovers = await listGrantBindings(send, accessGrants, name);
  for (const { metadata } of leftovers) {
    const kind = metadata.namespace === undefined ? "ClusterRoleBinding" : "RoleBinding";
    const target = { apiVersion: rbacVersion, kind, namespace: metadata.namespace, name: metadata.name };
    changes.push({ type: "delete", target });
  }
  // The preview would refuse a binding with the name of one that is still there.
  const isNameTaken = leftovers.some(({ metadata }) => metadata.name === grant.binding.metadata.name);
  const { name: bindingName, ...rest } = grant.binding.metadata;
  const metadata = isNameTaken ? { ...rest, generateName: `${bindingName}-` } : grant.binding.metadata;
  return [
    ...changes,
    { type: "create", object: { ...grant.binding, metadata } },
    { type: "create", object: grant.account },
  ];
}
