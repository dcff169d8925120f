/** The owner reads the fleet's problems, the worst first, and types the first command in each, and in its refusal. */
import type { Attention } from "#protocol/telemetry/news.ts";
import { Violation } from "./oracle.ts";
import type { Answer } from "./stage.ts";
import { hasMadeRequest, type Notes, type User } from "./user.ts";

/** One piece of advice may lead to the next. */
const roundsMax = 3;
/** These give a claim other data. */
const choices = /^volume (promote|start-empty|(adopt|trash restore) (?!.*--as))/;
/** Then no advice can know the newest data, and the owner has been told so. */
const unknownOrder = /or have changes that the copy lacks|and may have others|(cannot|could not) tell wh/;
/** The offer after an undone update, which says that it goes back. */
const earlierData = /return to the data from before the update/i;
/** The second is a clone that has gone on alone after its volume had moved. */
const olderData = /may have older data\.|has changes that the claim lacks/;
const usageErrors = /unknown (command|option)|missing required|too many arguments/;

export async function readProblems(user: User): Promise<readonly Attention[]> {
  const { attention } = await user.overview();
  for (const problem of attention) {
    if (!olderData.test(`${problem.title}. ${problem.advice}`)) continue;
    user.sightings.sometimes("older data is reported");
    user.oracle.told(namespaceOf(problem) ?? "");
  }
  return attention.toSorted(
    (one, other) => Number(other.severity === "critical") - Number(one.severity === "critical"),
  );
}

export async function followAdvice(user: User): Promise<void> {
  const typed = new Set<string>();
  for (let round = 0; round < roundsMax; round += 1) {
    const problems = await readProblems(user);
    const problem = problems.find(({ advice, command }) => isNew(findFirstCommand(advice, typed, command), typed));
    if (problem === undefined) return;
    user.tell(`The fleet reports: ${problem.title}. ${problem.advice}`);
    const line = findFirstCommand(problem.advice, typed, problem.command) ?? "";
    const refusal = await type(user, line, problem, typed);
    const next = refusal === undefined ? undefined : findFirstCommand(refusal, typed);
    if (isNew(next, typed)) await type(user, next, problem, typed);
    await user.stage.pass(user.stage.times.reactMs);
    await user.watch();
  }
}

function namespaceOf({ namespace, title }: Attention): string | undefined {
  return namespace ?? /([a-z]+)\//.exec(title)?.[1];
}

function isNew(line: string | undefined, typed: ReadonlySet<string>): line is string {
  return line !== undefined && !typed.has(line);
}

/** Only commands for data count, and none that has a blank for the owner to fill, such as BOARD. */
function findFirstCommand(advice: string, typed: ReadonlySet<string>, command?: string): string | undefined {
  // A halted operation has two ways out: on, and back.
  const ways = Array.from(advice.matchAll(/`bramble (volume operation [^`]+ --[a-z]+)`/g), ([, line]) => line);
  if (ways.length > 0) return ways.find((line) => isNew(line, typed));
  const first = /`(bramble [^`]+)`/.exec(advice)?.[1] ?? command ?? "";
  const line = /^bramble ((?:volume|image) [^&|]+)$/.exec(first)?.[1];
  return line === undefined || /\b[A-Z]{2,}\b/.test(line) ? undefined : line;
}

/** Returns the text of a refusal. Throws `Violation` if the command does not understand its own advice. */
async function type(user: User, advised: string, about: Attention, typed: Set<string>): Promise<string | undefined> {
  typed.add(advised);
  user.sightings.sometimes("advice is typed");
  const line = advised.startsWith("volume promote") && !advised.includes("--yes") ? `${advised} --yes` : advised;
  const namespace = /-n (\S+)/.exec(line)?.[1] ?? namespaceOf(about);
  const isForBoard = line.includes(" --board ");
  const chosen = [...user.notes.values()].filter(({ app }) => isForBoard || app.name === namespace);
  const answer = await user.type("bramble", line);
  if (usageErrors.test(answer.text)) throw new Violation("advice", `The advice \`bramble ${line}\` cannot be typed.`);
  // The command for a board may fail for one application, and go on with the others.
  const hasActed = isForBoard || hasMadeRequest(answer);
  if (hasActed && choices.test(line))
    await user.watchAfterwards(chosen.map((notes) => () => agreeToAdvice(user, notes, about, answer)));
  return hasMadeRequest(answer) ? undefined : answer.text;
}

function agreeToAdvice(user: User, { app, home }: Notes, about: Attention, answer: Answer): Promise<void> {
  const { name: namespace, claims } = app;
  const consent = { namespace, claims, sinceMs: -Infinity, board: home, replaces: true };
  if (earlierData.test(about.advice)) {
    user.oracle.givenUp(namespace, claims, user.stage.nowMs());
    return user.consent(answer, { ...consent, isOfOneMoment: true });
  }
  const isOrderKnown = !unknownOrder.test(about.advice + answer.text);
  return user.consent(answer, isOrderKnown ? { ...consent, advisedWithout: user.boardsOutOfReach() } : consent);
}
