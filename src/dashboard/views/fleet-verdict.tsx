/** The top of the first page: whether all is well, and if not, the most urgent problems. */
import { useAddedPages } from "../extension.tsx";
import { hrefOf } from "../routes.ts";
import { boardStatusOf } from "../state/board-status.ts";
import { judgeFleet } from "../state/judge-fleet.ts";
import {
  applications,
  boardsByName,
  connection,
  currentMoment,
  hidden,
  isLoaded,
  problems,
  seenNamespaces,
  summary,
} from "../store.ts";
import { linkToCause } from "./problem-links.ts";

const urgentShown = 5;

export function FleetVerdict() {
  const at = currentMoment();
  const lacksLeader = summary.value !== undefined && summary.value.leader === undefined;
  const { tone, words, figures } = judgeFleet({
    isConnected: connection.value.type !== "lost",
    isLoaded: isLoaded.value,
    isPartial: hidden.value.size > 0 || seenNamespaces.value !== undefined,
    lacksLeader,
    problems: problems.value,
    boards: boardsByName.value.map((board) => boardStatusOf(board, at)),
    verdicts: Array.from(applications.value.values(), ({ verdict }) => verdict),
  });
  // A user who sees nothing gets no message, so the page could never finish checking.
  if (hidden.value.has("nodes") && applications.value.size === 0) return null;
  return (
    <section class={`card fleet-verdict tone-${tone}`} aria-label="Verdict">
      <div class="card-head">
        <h2 aria-live="polite">{words}</h2>
        <p class="quiet">{figures}</p>
      </div>
      {lacksLeader && (
        <p>
          Pods keep running, but nothing can be changed until most voters reach each other. If most are lost for good,
          run <code>bramble voters recover</code> as root on one that is left. If that is impossible, a fleet with a
          BackupSchedule comes back with <code>bramble backup restore fleet</code>.
        </p>
      )}
      <Urgent />
    </section>
  );
}

/** Each problem links to the place where it can be solved. */
function Urgent() {
  const pages = useAddedPages();
  const all = problems.value;
  if (all.length === 0) return null;
  return (
    <ul class="urgent" aria-label="Needs attention">
      {all.slice(0, urgentShown).map((item) => (
        <li key={item.id} class={`tone-${item.severity === "critical" ? "bad" : "warning"}`}>
          <a href={hrefOf(linkToCause(item, pages)?.to ?? { view: "attention" })}>{item.title}</a>
        </li>
      ))}
      {all.length > urgentShown && (
        <li class="tone-quiet">
          <a href={hrefOf({ view: "attention" })}>{all.length - urgentShown} more</a>
        </li>
      )}
    </ul>
  );
}
