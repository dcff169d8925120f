/** How safe a claim's data is: its board, copies and backup, and the loss if that board dies. */

import { useSignal } from "@preact/signals";
import { apiPath } from "#api/api-path.ts";
import { Sections } from "#dashboard/extension.tsx";
import { ActionButton, notAllowed, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { BoardLink } from "#dashboard/parts/board-link.tsx";
import { Ago, Badge } from "#dashboard/parts/figures.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { Facts } from "#dashboard/parts/page.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { boardStatusOf } from "#dashboard/state/board-status.ts";
import type { ClaimState } from "#dashboard/state/fleet-state.ts";
import { boards, boardsByName, currentMoment, now, session } from "#dashboard/store.ts";
import { describeDataLoss, listCompleteCopies } from "#protocol/telemetry/data-losses.ts";
import { copiesAnnotation } from "../contract/copy-settings.ts";

const PromotionForm = onDemand(() => import("./promotion-form.tsx").then((code) => code.PromotionForm));

export interface ClaimSafetyProps {
  readonly claim: ClaimState;
  /** Set outside the claim's own page: adds links to that page and to the claim's files. */
  readonly isLinked?: boolean;
}

export function ClaimSafety({ claim, isLinked = false }: ClaimSafetyProps) {
  const link = (...rest: string[]) =>
    hrefOf({ view: "added", name: "storage", path: [claim.namespace, claim.name, ...rest] });
  const { key, node, copies = [], backupTime } = claim;
  const isCopyPossible =
    node !== undefined &&
    claim.isMissing !== true &&
    !isRemoved(node) &&
    copies.length === 0 &&
    boardsByName.value.length > 1;
  return (
    <article class="stack safety" aria-label={`Claim ${claim.name}`}>
      <Facts
        facts={[
          [
            "Claim",
            isLinked ? (
              <a key="claim" href={link()}>
                {key}
              </a>
            ) : (
              key
            ),
          ],
          ["Board", node && <BoardLink key="board" node={node} />],
          ["Copies", <Copies key="copies" claim={claim} />],
          ["Last backup", <Ago key="backup" atMs={backupTime === undefined ? undefined : Date.parse(backupTime)} />],
        ]}
      />
      {claim.isMissing === true && (node === undefined || !isRemoved(node)) ? (
        <p class="notice tone-bad">
          Its data is missing, so its application cannot start. <a href={hrefOf({ view: "attention" })}>Attention</a>{" "}
          shows how to go on.
        </p>
      ) : node === undefined ? (
        <p class="quiet">
          {claim.phase === "Pending"
            ? "The claim has no data yet."
            : "Its volume was created by hand or is gone, so the fleet cannot keep a copy of it."}
        </p>
      ) : (
        <Loss board={node} copies={copies} backupTime={backupTime} />
      )}
      {node !== undefined && isLost(node) && listCompleteCopies({ copies }).length > 0 && (
        <PromotionOffer key={`${key} ${node}`} claim={claim} />
      )}
      <div class="actions">
        {isLinked && node !== undefined && (
          <a class="button" href={link("files")} aria-label={`Files of ${claim.name}`}>
            Files
          </a>
        )}
        {isCopyPossible && <CopyButton claim={claim} />}
        <Sections at="claimSafety" props={{ claim }} />
      </div>
    </article>
  );
}

/** False for a user who may not see the boards. */
function isRemoved(board: string): boolean {
  return boards.value.size > 0 && !boards.value.has(board);
}

/** Whether the board is offline or removed. False for a user who may not see the boards. */
export function isLost(board: string): boolean {
  const known = boards.value.get(board);
  return known === undefined ? isRemoved(board) : boardStatusOf(known, currentMoment()) === "offline";
}

function PromotionOffer({ claim }: { readonly claim: ClaimState }) {
  const isOpen = useSignal(false);
  const isAllowed = useIsAllowed({ verb: "patch", group: "", resource: "persistentvolumes" });
  return (
    <>
      <div class="card-head">
        <p>If {claim.node} does not come back, the application can continue with a copy.</p>
        <button
          type="button"
          class="button"
          disabled={isAllowed !== true}
          title={isAllowed === false ? notAllowed : undefined}
          onClick={() => (isOpen.value = true)}
        >
          Promote a copy
        </button>
      </div>
      {isOpen.value && <PromotionForm claim={claim} onClose={() => (isOpen.value = false)} />}
    </>
  );
}

interface LossProps {
  readonly board: string;
  readonly copies: NonNullable<ClaimState["copies"]>;
  readonly backupTime: string | undefined;
}

const minuteMs = 60_000;
/** A copy or backup that is older than this is shown as a warning. */
const freshMsMax = 2 * 24 * 60 * minuteMs;

/** Rounds up to whole minutes, so that the sentence does not change every second. */
function computeAgeMs(time: string | undefined): number | undefined {
  if (time === undefined) return undefined;
  return Math.max(Math.ceil((now.value - Date.parse(time)) / minuteMs), 1) * minuteMs;
}

/** Names the same loss as `bramble volume status`. */
export function Loss({ board, copies, backupTime }: LossProps) {
  const protection = {
    copies: copies.map((copy) => ({ ...copy, ageMs: computeAgeMs(copy.time) })),
    backupAgeMs: computeAgeMs(backupTime),
  };
  const [copy] = listCompleteCopies(protection);
  const ageMs = copy === undefined ? protection.backupAgeMs : copy.ageMs;
  const isSafe = ageMs !== undefined && ageMs <= freshMsMax && copy?.damage === undefined;
  const loss = copy === undefined && backupTime === undefined ? "all of this data" : describeDataLoss(protection);
  if (isRemoved(board)) {
    return (
      <p class="notice tone-bad">
        The data was on {board}, which is removed. <a href={hrefOf({ view: "attention" })}>Attention</a> shows how to go
        on.
      </p>
    );
  }
  return (
    <p class={isSafe ? "notice tone-good" : "notice tone-warning"}>
      If the card or disk of {board} dies, you lose {loss}.
      {copy !== undefined &&
        backupTime === undefined &&
        " A file that is deleted by mistake is gone from the copy too: only a backup brings it back."}
    </p>
  );
}

function CopyButton({ claim: { namespace, name } }: { readonly claim: ClaimState }) {
  const resource = "persistentvolumeclaims";
  const patch = { metadata: { annotations: { [copiesAnnotation]: "1" } } };
  const text =
    "Another board gets a copy of the data, which is renewed every few minutes. The application is paused for a moment each time, and is not restarted.";
  return (
    <ActionButton
      label="Keep a copy on another board"
      action={{ verb: "patch", group: "", resource, namespace, name }}
      run={async () => session.value?.api.mergePatch(apiPath({ namespace, resource, name }), patch)}
      done={`A copy of ${name} is requested.`}
      confirm={{ title: `Keep a copy of ${name}?`, text }}
    />
  );
}

export function Copies({ claim: { copies = [] } }: { readonly claim: ClaimState }) {
  if (copies.length === 0) return <span class="nothing">none</span>;
  return (
    <>
      {copies.map(({ node, state, time, damage }) => (
        <span key={node} class="copy">
          <BoardLink node={node} /> {time !== undefined && <Ago atMs={Date.parse(time)} />}{" "}
          {state !== "Complete" && <Badge tone={state === "Stale" ? "warning" : "busy"}>{state}</Badge>}
          {damage !== undefined && <Badge tone="warning">Damaged</Badge>}
        </span>
      ))}
    </>
  );
}
