/** The boards that wait for approval. With a board's name in the address, the page offers to replace that board. */
import { useSignal } from "@preact/signals";
import { administerFleet } from "#dashboard/link/administer-fleet.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Command } from "#dashboard/parts/command.tsx";
import { Ago } from "#dashboard/parts/figures.tsx";
import { Facts, Nothing, Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { startSentence } from "#dashboard/state/format-values.ts";
import { boards, session } from "#dashboard/store.ts";
import {
  type ApproveAnswer,
  denyPath,
  describeDecision,
  listRemarks,
  staysOnBrokerWarning,
  type WaitingBoard,
  type WaitingList,
  waitingListPath,
  waitingListSchema,
} from "#protocol/waiting-boards.ts";
import { ApprovalForm } from "./approval-form.tsx";

const everyMs = 3_000;

export function WaitingView({ path: [named] }: { readonly path: readonly string[] }) {
  const isAllowed = useIsAllowed(administerFleet);
  // The name goes into a command, so it must be a board's.
  const old = named !== undefined && boards.value.has(named) ? named : undefined;
  return (
    <Page
      title={old === undefined ? "Waiting boards" : `Replace ${old}`}
      back={{ to: { view: "boards" }, label: "Boards" }}
    >
      {isAllowed === false && <Nothing>Only administrators see the boards that wait.</Nothing>}
      {isAllowed === true && <ListedBoards old={old} />}
    </Page>
  );
}

async function readList(api: KubeApi): Promise<WaitingList> {
  return waitingListSchema.parse((await api.request({ method: "POST", path: waitingListPath, body: {} })).body);
}

function ListedBoards({ old }: { readonly old: string | undefined }) {
  const changes = useSignal(0);
  const approved = useSignal<ApproveAnswer | undefined>(undefined);
  const answer = useAnswer(readList, `${changes.value}`, everyMs);
  const deny = async (boards: "all" | readonly string[]) => {
    await session.value?.api.request({ method: "POST", path: denyPath, body: { boards } });
    approved.value = undefined;
    changes.value += 1;
  };
  const onApproved = (result: ApproveAnswer) => {
    approved.value = result;
    changes.value += 1;
  };
  return (
    <>
      {approved.value !== undefined && <Outcome {...approved.value} />}
      <Answered answer={answer}>
        {({ boards: listed, fullTokens }) => (
          <>
            {fullTokens.map((token) => (
              <FullList key={token} token={token} onDenyAll={() => deny("all")} />
            ))}
            {listed.length === 0 && <Nothing>No board waits.</Nothing>}
            {listed.map((board) => (
              <BoardCard
                key={`${board.token} ${board.id}`}
                board={board}
                old={old}
                onApproved={onApproved}
                onDeny={() => deny([board.id])}
              />
            ))}
          </>
        )}
      </Answered>
      <section class="card prose" aria-labelledby="how-to-ask">
        <h2 id="how-to-ask">How a board gets here</h2>
        <p>Prepare a card with this command. You can copy it for any number of boards.</p>
        <Command text="bramble card prepare BOOT-PARTITION --approval" />
        {old !== undefined && (
          <>
            <p>If you reach the new board over SSH, this command installs it and replaces {old}:</p>
            <Command text={`bramble boards add USER@HOST --replaces ${old}`} />
          </>
        )}
      </section>
    </>
  );
}

function Outcome({ id, node, claims, isVoter, staysOnBroker }: ApproveAnswer) {
  return (
    <p class="notice tone-good" role="status">
      {id} is approved. It joins as <a href={hrefOf({ view: "board", node })}>{node}</a> when it next asks, which it
      does at least twice a minute.
      {claims > 0 && " The old card's data is then missing: Recover on that page continues from copies or backups."}
      {isVoter && " It becomes a voter in the old board's place."}
      {staysOnBroker && ` ${staysOnBrokerWarning}`}
    </p>
  );
}

function FullList({ token, onDenyAll }: { readonly token: string; readonly onDenyAll: () => Promise<void> }) {
  return (
    <section class="card prose tone-warning" aria-label="Full list">
      <p>
        The waiting list of the token {token} is full, and takes no further board. Approve the boards that you know, and
        deny the others. If it fills again, somebody else has the token, and you should delete it:
      </p>
      <Command text={`bramble token delete ${token}`} />
      <p class="actions">
        <ActionButton
          label="Deny all that wait"
          action={administerFleet}
          isDestructive
          run={onDenyAll}
          done="The boards are denied."
          confirm={{ title: "Deny all boards that wait?", text: "Approved boards still join." }}
        />
      </p>
    </section>
  );
}

interface BoardCardProps {
  readonly board: WaitingBoard;
  readonly old: string | undefined;
  readonly onApproved: (answer: ApproveAnswer) => void;
  readonly onDeny: () => Promise<void>;
}

function BoardCard({ board, old, onApproved, onDeny }: BoardCardProps) {
  const { id, decision } = board;
  const isOpen = useSignal(false);
  const onDone = (answer?: ApproveAnswer) => {
    isOpen.value = false;
    if (answer !== undefined) onApproved(answer);
  };
  return (
    <section class="card stack" aria-label={`Board ${id}`}>
      <h2>
        <code>{id}</code> <span class="quiet">{describeDecision(board)}</span>
      </h2>
      <Facts
        facts={[
          ["Serial number", board.serial || undefined],
          ["Model", board.model || undefined],
          ["Address", board.address],
          ["Suggested name", board.name],
          ["First asked", <Ago key="since" atMs={board.sinceMs} />],
        ]}
      />
      {listRemarks(board).map((remark) => (
        <p key={remark} class="notice tone-warning">
          {startSentence(remark)}.
        </p>
      ))}
      {isOpen.value ? (
        <ApprovalForm board={board} old={old} onDone={onDone} />
      ) : (
        <p class="actions">
          <button type="button" class="button primary" onClick={() => (isOpen.value = true)}>
            Approve…
          </button>
          {decision !== "denied" && (
            <ActionButton label="Deny" action={administerFleet} isDestructive run={onDeny} done={`${id} is denied.`} />
          )}
        </p>
      )}
    </section>
  );
}
