/** The problems of a BoardJob: one for all boards that have it. They come from the status, so they outlast an election. Pure. */
import { parseTime } from "#api/meta/time.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { Findings, Trouble } from "#telemetry/attention/trouble.ts";
import type { BoardJob } from "../../contract/board-job.ts";
import { type BoardState, listBoardsIn } from "../../contract/board-job-status.ts";

/** The time for boards to fetch the images of a new order. */
const preparingMs = 10 * 60_000;

interface Text {
  /** Follows the job's name. */
  readonly title: string;
  /** Is followed by a colon and the command. */
  readonly advice: string;
  readonly command: string;
}

export function findJobTroubles(job: BoardJob, found: Findings): void {
  const { namespace = "", name } = job.metadata;
  const id = `boardjob.${namespace}.${name}`;
  const toTrouble = ({ title, advice, command }: Text): Trouble => ({
    severity: "warning",
    title: `The BoardJob ${namespace}/${name} ${title}`,
    advice: `${advice}: ${command}`,
    command,
    kind: job.kind,
    namespace,
    name,
  });
  // A suspended job starts no run that could end its problem.
  if (job.spec.suspend === true) return;
  const ofJob = describeJob(job);
  if (ofJob !== undefined) found.add(id, toTrouble(ofJob));
  if (job.status.phase === "Refused") return;
  for (const [state, text] of describeBoards(job)) {
    const fromMs = state === "Waiting" ? (parseTime(job.status.order?.since ?? "") ?? 0) + preparingMs : 0;
    const [node, ...others] = listBoardsIn(job.status, state);
    found.addFrom(`${id}.${state.toLowerCase()}`, { ...toTrouble(text), ...(others.length === 0 && { node }) }, fromMs);
  }
}

/** A stage that has failed is reported with its boards. */
function describeJob({ metadata: { namespace, name }, status }: BoardJob): Text | undefined {
  const cause = toOneLine(status.message ?? "", 500).replace(/^./, (first) => first.toUpperCase());
  const describe = `bramble describe -n ${namespace} boardjob/${name}`;
  if (status.phase === "Refused")
    return {
      title: "is refused",
      advice: `${cause}. Correct the job, or its namespace's rules. See the job`,
      command: describe,
    };
  if (status.phase !== "Halted") return undefined;
  if (status.approval === undefined && listBoardsIn(status, "Failed").length > 0) return undefined;
  if (status.approval === undefined) return { title: "is halted", advice: `${cause}. See the job`, command: describe };
  return {
    title: "waits for an approval",
    advice: "Its earlier stages have passed. Start the next one",
    command: `bramble rollout approve -n ${namespace} boardjob/${name}`,
  };
}

function describeBoards(job: BoardJob): [BoardState, Text][] {
  const { metadata, spec, status } = job;
  const place = `-n ${metadata.namespace}`;
  const showRuns = `bramble get runs ${place} ${metadata.name}`;
  const again = `\`bramble rollout restart ${place} boardjob/${metadata.name}\` runs it again on all its boards.`;
  const afterOnce = status.phase === "Halted" ? "No further stage begins until you change its template." : again;
  const outlook = spec.schedule === undefined ? afterOnce : "The next good run ends this problem.";
  const texts: [BoardState, Text][] = [
    [
      "Failed",
      {
        title: "has failed on",
        advice: `${outlook} See the log`,
        command: `bramble logs ${place} boardjob/${metadata.name} --board ${listBoardsIn(status, "Failed")[0]}`,
      },
    ],
    ["Missed", { title: "has missed a run on", advice: `${outlook} See the runs`, command: showRuns }],
    ["Waiting", { title: "cannot start runs on", advice: "See what each board lacks", command: showRuns }],
    [
      "Refused",
      {
        title: "has no room in its quota on",
        advice: "Raise the quota, or lower the job's requests. See the quota",
        command: `bramble describe ${place} resourcequotas`,
      },
    ],
  ];
  return texts.flatMap(([state, { title, advice, command }]): [BoardState, Text][] => {
    const boards = listBoardsIn(status, state);
    if (boards.length === 0) return [];
    const where = boards.length === 1 ? boards[0] : `${boards.length} boards`;
    return [[state, { title: `${title} ${where}`, advice: `${listCauses(job, state)}${advice}`, command }]];
  });
}

const causesMax = 3;

/** Such as `pump-1, pump-2: exit code 1. ` */
function listCauses({ status }: BoardJob, state: BoardState): string {
  return (status.boards ?? [])
    .filter((group) => group.state === state)
    .slice(0, causesMax)
    .map(({ names, message }) => `${formatBoardNames(names)}${message ? `: ${toOneLine(message, 200)}` : ""}. `)
    .join("");
}
