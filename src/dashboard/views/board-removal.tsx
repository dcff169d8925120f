/** Removes a board for good, after showing what is lost with it. */

import { useSignal } from "@preact/signals";
import { UsageError } from "#lib/errors.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { Loss } from "#protocol/telemetry/data-losses.ts";
import type { KubeApi } from "../link/kube-api.ts";
import { handOverLeadership, type RemovalFacts, readRemovalFacts, removeBoard } from "../link/remove-board.ts";
import { errorMessage } from "../parts/actions.tsx";
import { Command } from "../parts/command.tsx";
import { CheckField } from "../parts/form/fields.tsx";
import { Answered, useAnswer } from "../parts/use-answer.tsx";
import { hrefOf } from "../routes.ts";
import { planRemovalStep, type RemovalStep } from "../state/removal-plan.ts";
import { boards, session } from "../store.ts";
import { StrandedApplications } from "./stranded-applications.tsx";

interface RemovalProps {
  readonly node: string;
  readonly onClose: () => void;
}

const everyMs = 5_000;

export function BoardRemoval({ node, onClose }: RemovalProps) {
  const removed = useSignal<{ readonly wasVoter: boolean } | undefined>(undefined);
  return (
    <section class="card prose" aria-labelledby="removal">
      <h2 id="removal">{removed.value === undefined ? `Remove ${node} for good` : `${node} is removed`}</h2>
      {removed.value === undefined ? (
        <Question node={node} onClose={onClose} onRemoved={(wasVoter) => (removed.value = { wasVoter })} />
      ) : (
        <>
          <p role="status">
            The fleet refuses {node} from now on. Its disk still has{" "}
            {removed.value.wasVoter ? "the fleet's keys and all Secrets" : "the Secrets of its pods"}, and its volumes.
            To erase the Secrets, or before it joins again, stop Bramble on {node} and run this as root:
          </p>
          <Command text={resetKeepingData} />
          <p>
            Without <code>--keep-data</code>, it erases the volumes too.
          </p>
        </>
      )}
      <details class="folded">
        <summary>Was it stolen?</summary>
        <p>
          Run this instead. It also lists the Secrets and data that the thief has. The guide “Theft and loss” in the
          release's <code>manual/index.html</code> has the next steps.
        </p>
        <Command text={`bramble boards remove ${node} --stolen`} />
      </details>
    </section>
  );
}

/** A voter-only machine has no board, and so counts as online. */
function isOnline(node: string): boolean {
  return boards.value.get(node)?.status?.state !== "offline";
}

const listSubjects = (losses: readonly Loss[]) => losses.map(({ subject }) => subject).join("\n");

function Question({ node, onClose, onRemoved }: RemovalProps & { readonly onRemoved: (wasVoter: boolean) => void }) {
  const attempts = useSignal(0);
  const answer = useAnswer((api) => readRemovalFacts(api, node), `${node} ${attempts.value}`, everyMs);
  /** The losses that the user has accepted. A further one needs a new tick. */
  const accepted = useSignal("");
  /** A failed attempt may have ended the board's role as a voter. Its disk has the fleet's keys all the same. */
  const wasVoter = useSignal(false);
  const isBusy = useSignal(false);
  const failure = useSignal<string | undefined>(undefined);
  const run = async (action: (api: KubeApi) => Promise<void>) => {
    if (session.value === undefined || isBusy.value) return;
    isBusy.value = true;
    failure.value = await action(session.value.api).then(() => undefined, errorMessage);
    isBusy.value = false;
    attempts.value += 1;
  };
  const remove = async (api: KubeApi, isVoter: boolean) => {
    const { losses } = await readRemovalFacts(api, node);
    if (losses.length > 0 && listSubjects(losses) !== accepted.value)
      throw new UsageError(`The data on ${node} has changed meanwhile. Check the list, and try again.`);
    wasVoter.value ||= isVoter;
    await removeBoard(api, node, isVoter);
    onRemoved(wasVoter.value);
  };
  const step = answer.value && planRemovalStep(node, answer.value.voters, isOnline);
  const losses = answer.value?.losses ?? [];
  const isAccepted = losses.length === 0 || accepted.value === listSubjects(losses);
  return (
    <>
      <Answered answer={answer}>{(facts) => step && <Consequences node={node} step={step} facts={facts} />}</Answered>
      {step?.type === "remove" && losses.length > 0 && (
        <CheckField
          label="Give up this data"
          value={isAccepted}
          onChange={(isTicked) => (accepted.value = isTicked ? listSubjects(losses) : "")}
        />
      )}
      {failure.value !== undefined && (
        <p class="notice tone-bad" role="alert">
          {failure.value}
        </p>
      )}
      <p class="actions">
        {step?.type === "remove" && (
          <button
            type="button"
            class="button danger"
            disabled={isBusy.value || !isAccepted}
            onClick={() => void run((api) => remove(api, step.isVoter))}
          >
            Remove {node}
          </button>
        )}
        {step?.type === "handOver" && (
          <button
            type="button"
            class="button primary"
            disabled={isBusy.value}
            onClick={() => void run((api) => handOverLeadership(api, step.successor))}
          >
            Make {step.successor} the leader
          </button>
        )}
        <button type="button" class="button" disabled={isBusy.value} onClick={onClose}>
          Cancel
        </button>
      </p>
    </>
  );
}

function Consequences(props: { readonly node: string; readonly step: RemovalStep; readonly facts: RemovalFacts }) {
  const { node, step, facts } = props;
  switch (step.type) {
    case "refused":
      return <p class="notice tone-warning">This board cannot be removed now, because {step.why}.</p>;
    case "askLeader":
      return (
        <p>
          {node} is a voter, and only the leader can remove voters.{" "}
          <a href={`https://${step.leaderApi}/dashboard/${hrefOf({ view: "board", node })}`}>
            Sign in on {step.leader}
          </a>
          , and remove it there.
        </p>
      );
    case "handOver":
      return <p>{node} is the leader. Another voter must take over first.</p>;
    case "remove":
      return (
        <>
          <p>
            {!isOnline(node) && `${node} is offline. If it is only switched off, it need not be removed. `}
            The fleet cuts it off at once, and starts its pods on other boards where they may run. To come back, it must
            join with a new token, and can keep its volumes.
          </p>
          <p>
            Its labels go with it. To keep them for a new board, switch {node} off, and choose Replace on this page.
          </p>
          {step.voterWarning !== undefined && (
            <p class="notice tone-warning">Add or remove another voter afterwards, because {step.voterWarning}.</p>
          )}
          <StrandedApplications node={node} />
          <Losses node={node} losses={facts.losses} />
        </>
      );
  }
}

function Losses({ node, losses }: { readonly node: string; readonly losses: readonly Loss[] }) {
  if (losses.length === 0) return <p>No application keeps data on it.</p>;
  return (
    <>
      <ul class="notice tone-bad" aria-label="Lost data">
        {losses.map(({ subject, lost }) => (
          <li key={subject}>
            <strong>{subject}</strong> loses {lost}.
          </li>
        ))}
      </ul>
      {isOnline(node) ? (
        <>
          <p>
            To keep the claims, let this command move them to other boards first. Those of global services stay with the
            board.
          </p>
          <Command text={`bramble drain ${node} --ignore-daemonsets`} />
        </>
      ) : (
        <p>Pods wait for a lost claim until you promote its copy or restore it from a backup.</p>
      )}
    </>
  );
}
