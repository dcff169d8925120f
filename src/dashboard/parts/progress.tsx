/** The progress of a rollout: a bar with a text. */

import type { Progress } from "../state/workload-progress.ts";
import { Badge } from "./figures.tsx";

export function ProgressBar({ progress: { share, words, tone } }: { readonly progress: Progress }) {
  if (share === undefined) return <Badge tone={tone}>{words}</Badge>;
  return (
    <span class={`progress tone-${tone}`}>
      <span class="meter-track" aria-hidden="true">
        <span class="meter-fill" style={{ "--share": share.toFixed(3) }} />
      </span>
      <span class="progress-words">{words}</span>
    </span>
  );
}
