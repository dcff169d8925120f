/** Shows how far the leader has come with a drain, and what is left on the board. */
import type { DrainStatus, EvictedPod } from "#api/kinds/node-drain.ts";
import type { MoveStatus } from "#api/kinds/volume-move.ts";
import { hrefOf } from "../routes.ts";
import { startSentence } from "../state/format-values.ts";
import type { Tone } from "../state/tone.ts";

interface DrainProgressProps {
  readonly node: string;
  /** Undefined until the leader has begun. */
  readonly status: DrainStatus | undefined;
}

type Badge = readonly [words: string, tone: Tone];

const podBadges: Readonly<Record<EvictedPod["state"], Badge>> = {
  Waiting: ["waiting", "quiet"],
  Blocked: ["blocked", "warning"],
  Evicting: ["terminating", "busy"],
  Evicted: ["deleted", "good"],
  Failed: ["failed", "bad"],
};

function badgeOfMove({ phase }: MoveStatus): Badge {
  if (phase === "Moved") return ["moved", "good"];
  return phase === "Failed" ? ["failed", "bad"] : ["moving", "busy"];
}

export function DrainProgress({ node, status }: DrainProgressProps) {
  const { moves = [], pods = [], left = [] } = status ?? {};
  return (
    <>
      <Summary node={node} status={status} />
      <ul class="events">
        {left.map(({ message }) => (
          <li key={message} class="event">
            <StateBadge badge={["stays", "warning"]} />
            <span class="event-message">{startSentence(message)}</span>
          </li>
        ))}
        {moves.map((move) => (
          <li key={`${move.id} ${move.volumes[0]?.name}`} class="event">
            <StateBadge badge={badgeOfMove(move)} />
            <span class="event-message">{move.message}</span>
          </li>
        ))}
        {pods.map(({ namespace, name, uid, state, message }) => (
          <li key={uid} class="event">
            <StateBadge badge={podBadges[state]} />
            <span class="event-message">
              <a href={hrefOf({ view: "pod", namespace, name, tab: "events" })}>{`${namespace}/${name}`}</a>
              {message !== undefined && <span class="quiet"> {message}</span>}
            </span>
          </li>
        ))}
      </ul>
    </>
  );
}

function Summary({ node, status }: DrainProgressProps) {
  const [tone, text] = summarize(node, status);
  return (
    <p role="status" class={`notice tone-${tone}`}>
      {text}
    </p>
  );
}

function summarize(node: string, status: DrainStatus | undefined): readonly [Tone, string] {
  const goesOn = "The leader does this, so you can close this page. Uncordon calls the drain off.";
  if (status === undefined) return ["quiet", `The drain is ordered. ${goesOn}`];
  if (status.phase === "Draining") return ["quiet", `Draining: ${status.message}. ${goesOn}`];
  if (status.phase === "Failed") return ["bad", `${node} is not drained: ${status.message}.`];
  if (status.left.length > 0) return ["warning", `${node} is drained, but data is left on it. Do not erase the board.`];
  return ["good", `${node} is drained. You can switch it off now; uncordon it when it is back.`];
}

function StateBadge({ badge: [words, tone] }: { readonly badge: Badge }) {
  return <span class={`badge tone-${tone}`}>{words}</span>;
}
