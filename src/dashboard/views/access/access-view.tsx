/** Who can get into the fleet. `#/access/new` is the form that lets a person in. */
import { useSignal } from "@preact/signals";
import type { Credential } from "#protocol/access/credential.ts";
import { administerFleet } from "../../link/administer-fleet.ts";
import { type Access, readAccess } from "../../link/read-access.ts";
import { useIsAllowed } from "../../parts/actions.tsx";
import { onDemand } from "../../parts/on-demand.tsx";
import { Page } from "../../parts/page.tsx";
import { Answered, useAnswer } from "../../parts/use-answer.tsx";
import { hrefOf } from "../../routes.ts";
import { CredentialTable } from "./credential-table.tsx";
import { type Invitee, SignInLink } from "./sign-in-link.tsx";

const GrantView = onDemand(() => import("./grant-view.tsx").then((code) => code.GrantView));

const everyMs = 15_000;

/** The groups of the page, with the first part of their credentials' IDs. Empty groups are left out. */
const groups = [
  { title: "People", kinds: ["grant", "dashboard", "user", "group"] },
  { title: "Remembered browsers", kinds: ["browser"] },
  { title: "Certificates", kinds: ["certificate"] },
  { title: "Open join tokens", kinds: ["join-token"] },
  { title: "Readers of the public topics", kinds: ["telemetry"] },
  { title: "Programs", kinds: ["account", "token"] },
];

export function AccessView({ path }: { readonly path: readonly string[] }) {
  return path[0] === "new" ? <GrantView /> : <AccessList />;
}

function AccessList() {
  const changes = useSignal(0);
  const answer = useAnswer(readAccess, String(changes.value), everyMs);
  const invitee = useSignal<Invitee | undefined>(undefined);
  const isAdministrator = useIsAllowed(administerFleet) === true;
  const onRevoked = () => {
    invitee.value = undefined;
    changes.value += 1;
  };
  const actions = isAdministrator ? { onRevoked, onInvite: (chosen: Invitee) => (invitee.value = chosen) } : undefined;
  const show = ({ credentials, isComplete }: Access) => {
    const select = (kinds: readonly string[]): readonly Credential[] =>
      credentials.filter(({ id }) => kinds.some((kind) => id.startsWith(`${kind}/`)));
    return (
      <>
        {!isComplete && (
          <p class="notice tone-warning">
            This list is incomplete. Only an administrator sees all certificates, browsers and tokens.
          </p>
        )}
        {groups.map(
          ({ title, kinds }) =>
            select(kinds).length > 0 && (
              <section key={title} class="card" aria-label={title}>
                <h2>{title}</h2>
                <CredentialTable label={title} credentials={select(kinds)} actions={actions} />
              </section>
            ),
        )}
        <details class="folded">
          <summary>The system's own ({select(["system"]).length})</summary>
          <CredentialTable label="The system's own" credentials={select(["system"])} actions={undefined} />
        </details>
        <p class="quiet">
          The fleet has no record of the members of groups, of single tokens with an expiry date, or of the boards' own
          passwords and SSH keys. Old certificates appear after their next use. Root on a voter can always get in.
        </p>
      </>
    );
  };
  const give = isAdministrator && (
    <a class="button primary" href={hrefOf({ view: "added", name: "access", path: ["new"] })}>
      Give access
    </a>
  );
  return (
    <Page title="Access" aside={give}>
      {invitee.value !== undefined && <SignInLink key={invitee.value} invitee={invitee.value} />}
      <Answered answer={answer}>{show}</Answered>
    </Page>
  );
}
