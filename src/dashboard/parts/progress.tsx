/** The progress of a rollout: a bar with a text, and the state of each board. */

import type { Tone } from "../state/tone.ts";
import type { BoardStep, Progress } from "../state/workload-progress.ts";
import { BoardLink } from "./board-link.tsx";
import { ShortList } from "./short-list.tsx";

export function ProgressBar({ progress: { share, words, tone } }: { readonly progress: Progress }) {
  return (
    <span class={`progress tone-${tone}`}>
      <span class="meter-track" aria-hidden="true">
        <span class="meter-fill" style={{ "--share": share.toFixed(3) }} />
      </span>
      <span class="progress-words">{words}</span>
    </span>
  );
}

const stepTones: Readonly<Record<NonNullable<BoardStep["step"]>, Tone>> = {
  done: "good",
  switching: "busy",
  fetching: "busy",
  waiting: "quiet",
  owed: "warning",
  pinned: "quiet",
  "gone back": "bad",
};

/** The steps whose names a reader would not understand without the guide. */
const stepWords: Readonly<Partial<Record<NonNullable<BoardStep["step"]>, string>>> = { owed: "offline" };

export function BoardSteps({ steps }: { readonly steps: readonly BoardStep[] }) {
  return <ShortList name="steps" label="Boards" items={steps} item={showStep} />;
}

function showStep({ node, state, step = "waiting", why }: BoardStep) {
  return (
    <li key={node} class={`step tone-${state === "failed" ? "bad" : stepTones[step]}`}>
      <BoardLink node={node} />
      <span class="step-state">{state === "failed" ? "failed" : (stepWords[step] ?? step)}</span>
      {why !== undefined && (
        <span class="step-why" title={why}>
          {why}
        </span>
      )}
    </li>
  );
}
