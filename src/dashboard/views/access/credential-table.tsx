/** A table of credentials, each with its rights in plain words and a button that takes it away. */
import type { Credential } from "#protocol/access/credential.ts";
import { administerFleet } from "../../link/administer-fleet.ts";
import { ActionButton, showNotice } from "../../parts/actions.tsx";
import { ColumnHeads } from "../../parts/column-heads.tsx";
import { Badge } from "../../parts/figures.tsx";
import { describeRoles } from "../../state/role-words.ts";
import { boardsByName } from "../../store.ts";
import type { Invitee } from "./sign-in-link.tsx";

interface Actions {
  readonly onRevoked: () => void;
  readonly onInvite: (invitee: Invitee) => void;
}

interface CredentialTableProps {
  readonly label: string;
  readonly credentials: readonly Credential[];
  /** Undefined for a table without buttons. */
  readonly actions: Actions | undefined;
}

/** Holders whose text in `bramble access list` is too technical for this page, by their ID. */
const holderWords = new Map([
  ["dashboard/administrator", "Everybody who signed in with bramble dashboard"],
  ["user/admin", "Everybody with an administrator's kubeconfig"],
]);

const formatDate = (time: string) => new Date(time).toLocaleDateString(undefined, { dateStyle: "medium" });

export function CredentialTable({ label, credentials, actions }: CredentialTableProps) {
  return (
    <table class="rows listed credentials" aria-label={label}>
      <ColumnHeads columns={["Who", "Rights", "Valid", ...(actions === undefined ? [] : ["Actions"])]} />
      <tbody>
        {credentials.map((credential) => {
          const { id, roles, rights, since, expires, renews, isCaller } = credential;
          const end = renews ? "renews itself" : expires && `until ${formatDate(expires)}`;
          const times = [since && `since ${formatDate(since)}`, end];
          return (
            <tr key={id}>
              <td class="cell-name">
                <strong>{describeHolder(credential)}</strong> {isCaller && <Badge tone="good">you</Badge>}
              </td>
              <td data-label="Rights">
                <span class="lines">{roles === undefined ? rights : describeRoles(roles).join("\n")}</span>
              </td>
              <td data-label="Valid">
                <span class="lines">{times.filter(Boolean).join("\n") || <span class="nothing">–</span>}</span>
              </td>
              {actions !== undefined && (
                <td class="cell-actions">
                  <Buttons credential={credential} {...actions} />
                </td>
              )}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

function describeHolder({ id, holder }: Credential): string {
  const [kind, ...rest] = id.split("/");
  const name = rest.join("/");
  if (kind === "join-token") return holder === "" ? name : `${name} (${holder})`;
  if (kind === "token") return `Token ${name} of the ${holder}`;
  return holderWords.get(id) ?? holder;
}

function Buttons({ credential, onRevoked, onInvite }: Actions & { readonly credential: Credential }) {
  const { id, roles = [] } = credential;
  const [, grant] = /^grant\/(.+)/.exec(id) ?? [];
  const revoke = async () => {
    const advice = await credential.revoke();
    if (advice !== undefined) showNotice("good", advice);
    onRevoked();
  };
  return (
    <span class="actions">
      {grant !== undefined && credential.hasEnded !== true && (
        <button type="button" class="button" onClick={() => onInvite({ name: grant, namespace: roles[0]?.namespace })}>
          New link
        </button>
      )}
      <ActionButton
        label="Revoke"
        isDestructive
        action={administerFleet}
        run={revoke}
        done="The access is revoked."
        confirm={{
          title: credential.isCaller ? "Lock yourself out?" : "Revoke this access?",
          text: describeRevocation(credential),
        }}
      />
    </span>
  );
}

function describeRevocation(credential: Credential): string {
  const away = boardsByName.value.flatMap(({ node, status }) =>
    status?.voter && status.state === "offline" ? node : [],
  );
  return [
    `${describeHolder(credential)}: this access ends at once, also for open connections.`,
    credential.id === "user/admin" &&
      "The fleet keeps running, and each voter writes a new kubeconfig. Get it there with bramble kubeconfig.",
    credential.isCaller && "You are signed in with it. To get back in, you must run bramble dashboard on a voter.",
    away.length > 0 && `Voters that are cut off accept it until they are back: ${away.join(", ")}.`,
  ]
    .filter(Boolean)
    .join(" ");
}
