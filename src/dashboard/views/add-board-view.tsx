/** Creates the command with which a new board joins, and reports when it has joined. */
import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";
import { type Invitation, inviteBoard } from "../link/invite-board.ts";
import { mayInvite } from "../link/may-invite.ts";
import { errorMessage, notAllowed, useIsAllowed } from "../parts/actions.tsx";
import { Command } from "../parts/command.tsx";
import { Page } from "../parts/page.tsx";
import { hrefOf } from "../routes.ts";
import { boardsByName, session, summary } from "../store.ts";

export function AddBoardView() {
  const isVoter = useSignal(false);
  const invitation = useSignal<(Invitation & { readonly voter: boolean }) | undefined>(undefined);
  const trouble = useSignal<string | undefined>(undefined);
  const isAllowed = useIsAllowed(mayInvite);
  const invite = async () => {
    const { value } = session;
    if (value === undefined) return;
    trouble.value = undefined;
    const voter = isVoter.value;
    try {
      invitation.value = { ...(await inviteBoard(value.api, { caSha256: value.facts.caSha256, voter })), voter };
    } catch (error) {
      trouble.value = errorMessage(error);
    }
  };
  return (
    <Page title="Add a board" back={{ to: { view: "fleet" }, label: "Fleet" }}>
      <section class="card prose" aria-label="Invitation">
        <p>A new board joins the fleet with a command that contains a token. The token is valid for 24 hours.</p>
        <label class="check">
          <input
            type="checkbox"
            checked={isVoter.value}
            onChange={({ currentTarget }) => (isVoter.value = currentTarget.checked)}
          />
          Make it a voter, which stores the fleet's state and may become its leader
        </label>
        <p>
          <button
            type="button"
            class="button primary"
            disabled={isAllowed !== true}
            title={isAllowed === false ? notAllowed : undefined}
            onClick={() => void invite()}
          >
            {invitation.value === undefined ? "Create command" : "Create another command"}
          </button>
        </p>
        {isAllowed === false && <p class="quiet">Your roles do not allow you to add boards.</p>}
        {trouble.value !== undefined && (
          <p class="notice tone-bad" role="alert">
            {trouble.value}
          </p>
        )}
      </section>
      <p class="quiet">
        With one card for all boards, each asks first: see{" "}
        <a href={hrefOf({ view: "added", name: "waiting" })}>the waiting list</a>.
      </p>
      {invitation.value !== undefined && <Steps key={invitation.value.token} invitation={invitation.value} />}
    </Page>
  );
}

function Steps({ invitation: { token, voter } }: { readonly invitation: Invitation & { readonly voter: boolean } }) {
  const server = joinAddress();
  return (
    <section class="card prose" aria-labelledby="join-steps">
      <h2 id="join-steps">Run this on the new board, as root</h2>
      <p>If Bramble is already installed:</p>
      <Command text={`bramble join ${server} --token ${token}${voter ? " --voter" : ""} && systemctl start bramble`} />
      <p>Otherwise, from the directory of the release:</p>
      <Command text={`./install.sh --join ${server} --token ${token}${voter ? " --voter" : ""}`} />
      <p class="quiet">Keep this command secret: anybody can join the fleet with it until the token expires.</p>
      <NewBoards />
    </section>
  );
}

/** Nodes that were not part of the fleet when the command was created. */
function NewBoards() {
  const known = useRef(new Set(boardsByName.peek().map(({ node }) => node)));
  const fresh = boardsByName.value.filter(({ node }) => !known.current.has(node));
  return (
    <p role="status" class={fresh.length > 0 ? "notice tone-good" : "quiet"}>
      {fresh.length === 0 && "Waiting for the board to join…"}
      {fresh.map(({ node }) => (
        <span key={node}>
          <a href={hrefOf({ view: "board", node })}>{node}</a> has joined.{" "}
        </span>
      ))}
    </p>
  );
}

/** Returns the API address to join: the browser's host if it is a voter's address, or else the first voter's. */
function joinAddress(): string {
  const port = location.port === "" ? "443" : location.port;
  const addresses = summary.value?.voters.map(({ address }) => address).filter((address) => address !== "") ?? [];
  const host = addresses.includes(location.hostname) ? location.hostname : (addresses[0] ?? location.hostname);
  return `${host}:${port}`;
}
