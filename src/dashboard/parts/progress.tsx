/** The progress of a rollout: a bar with a text. */

import type { Progress } from "../state/workload-progress.ts";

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
