/**
 * `bramble status`: shows whether this board is Ready, its faults, and the health of applications. The exit code
 * reflects only this board, for scripts that wait for it. With a kubeconfig, only the applications are shown.
 */

import { createSiblingTest, createWordLookup, nameWorkload } from "#api/rules/applications/application-name.ts";
import { applicationKey, applicationOfWorkload } from "#api/rules/applications/application-ref.ts";
import { successBody } from "#client/reply.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import { poll } from "#lib/poll.ts";
import { describeChanged, describeVersions } from "#protocol/telemetry/describe-versions.ts";
import {
  type Overview,
  overviewOfNamespace,
  overviewPath,
  overviewSchema,
  type WorkloadOverview,
} from "#protocol/telemetry/overview.ts";
import { verdictText } from "#protocol/telemetry/verdict.ts";
import { type AnswerPart, joinAnswers, listFacts, verdictFacts } from "./answer.ts";
import type { CliActions, CliContext, OwnNode } from "./cli-actions.ts";
import type { CliExtension } from "./command-set.ts";
import { type PlaceFlags, sessionOpener } from "./objects/object-options.ts";
import { retryInNamespace, selectOverview, withNamespaceFallback } from "./objects/with-share.ts";
import { textTable } from "./output.ts";
import { describeMostWrites } from "./writes-text.ts";

export interface StatusFlags extends PlaceFlags {
  /** How long to wait for Ready, in milliseconds; by default there is only one check. */
  readonly wait?: number;
}

const askAgainMs = 1_000;

/**
 * Whether to show the fleet's status instead of this board's. `isNamed`: the command line names a kubeconfig. One from
 * the environment or the user's home counts only if this machine is no board, because scripts on boards rely on the exit code.
 */
export async function wantsFleetStatus(actions: CliActions, flags: StatusFlags, isNamed: boolean): Promise<boolean> {
  if (flags.wait !== undefined) {
    if (isNamed) throw new UsageError("--wait waits for this board: leave out --kubeconfig and --context");
    return false;
  }
  if (isNamed || flags.namespace !== undefined || (await actions.findPlace(flags)) !== "board") return true;
  if ((flags.kubeconfig ?? flags.kubeconfigList) === undefined)
    return (await actions.findUserKubeconfig(flags.dataDir)) !== undefined;
  // Treat an unreadable data directory as no fleet, because the user cannot read the board's certificate either.
  return !(await actions.hasFleet(flags.dataDir).catch(() => false));
}

/** Prints the applications and problems that the user of a kubeconfig may see. */
export async function showFleetStatus(
  actions: CliActions,
  flags: StatusFlags,
  io: CliContext,
  extensions: readonly CliExtension[],
): Promise<void> {
  const { api, fleet, server } = await withNamespaceFallback(actions).connect(flags);
  const overview = overviewSchema.parse(successBody(await api.request({ method: "GET", path: overviewPath })));
  const shown = selectOverview(overview, flags, io);
  const heading = { text: `The fleet ${fleet} answers (asked ${server}).\n`, about: { fleet, server } };
  await io.show(joinAnswers([heading, describeOverview(shown, extensions, io.nowMs())]));
}

/** Prints the workloads of one application, and the problems that concern it. */
export async function showApplicationStatus(
  actions: CliActions,
  name: string,
  flags: StatusFlags,
  io: CliContext,
): Promise<void> {
  if (flags.wait !== undefined)
    throw new UsageError("--wait waits for this board: for an application, use `bramble rollout status app/NAME`");
  const { findApplicationWord, findNamedApplication } = await import("./objects/named-application.ts");
  const miss = new UsageError(`there is no application ${name}`);
  const opened = await sessionOpener(actions, io)(flags);
  const { session, workloads } =
    (await findApplicationWord(opened, name, flags)) ?? (await findNamedApplication(opened, name, flags, miss));
  const { namespace = "" } = session;
  const api = retryInNamespace(session.api, namespace);
  const overview = overviewSchema.parse(successBody(await api.request({ method: "GET", path: overviewPath })));
  const isOwn = (entry: { readonly resource: string; readonly name: string } | undefined) =>
    workloads.some(
      ({ kind, metadata }) => `${kind.toLowerCase()}s` === entry?.resource && metadata.name === entry.name,
    );
  const all = overviewOfNamespace(overview, namespace);
  const applications = all.applications.filter(isOwn);
  const keys = new Set(applications.map((each) => applicationKey(applicationOfWorkload(each))));
  const projects = all.projects?.filter((each) => keys.has(applicationKey(applicationOfWorkload(each)))) ?? [];
  // A problem that names no workload, such as that of a claim, may be the application's.
  const attention = all.attention.filter(
    ({ application: own }) =>
      own === undefined ||
      isOwn(own) ||
      projects.some(({ resource, name }) => resource === own.resource && name === own.name),
  );
  const listed = [...projects.filter(({ versions }) => versions && applications.length > 1), ...applications];
  const answer = describeOverview({ applications, projects, attention, claims: [] }, [], io.nowMs(), listed);
  const idle = `${name} in the namespace ${namespace} has no workload that runs or is about to`;
  await io.show({ ...answer, text: answer.text || `${idle}. \`bramble get apps -A\` lists all namespaces.\n` });
}

/** Prints the status. Throws `UsageError` if the board is not Ready when the wait ends. */
export async function showStatus(
  actions: CliActions,
  { dataDir, wait }: StatusFlags,
  io: CliContext,
  extensions: readonly CliExtension[],
): Promise<void> {
  for (const problem of await actions.staticPodProblems(dataDir)) io.err(`static pods: ${problem}\n`);
  let said = "";
  await poll(io, { everyMs: askAgainMs, timeoutMs: wait ?? 0 }, async (isLate) => {
    const { own, text } = await readStatus(actions, dataDir, wait === undefined || io.wantsData());
    const isReady = own?.ready === true;
    const rows = (await actions.ownHealth(dataDir)) ?? [];
    // Check local faults too: a board with a cloned SD card reads the original board's Node, which may be Ready.
    const isWell = isReady && !rows.some(({ condition }) => condition === "Ready");
    const reason = isReady ? "this board is not Ready" : text;
    if (isWell || isLate()) {
      const board = { name: own?.node, isVoter: own?.voter, isReady: isWell, reason: isWell ? undefined : reason };
      const answer = joinAnswers([
        {
          text: `${isWell ? text : ""}${rows.length > 0 ? faultsText(rows) : ""}`,
          about: { fleet: own?.fleet, server: own?.server, board, hasFleetAnswered: own?.overview !== undefined },
          tables: { faults: listFacts(rows, "condition", "part", "since", "reason", "message", "remedy") },
        },
        describeOverview(own?.overview ?? { applications: [], attention: [], claims: [] }, extensions, io.nowMs()),
        ...(await Promise.all(extensions.map(({ boardStatusSection }) => boardStatusSection?.(dataDir)))),
        ...(own === undefined ? await readSectionsWithoutFleet(dataDir, extensions) : []),
      ]);
      await io.show(answer);
      if (isWell) return true;
      throw new UsageError(
        `${reason}; see ${own?.voterOnly ? "the log of its process or container" : "journalctl -u bramble"}`,
      );
    }
    // Each reason is printed once, so that new output means a change.
    if (reason !== said) io.err(`waiting: ${reason}\n`);
    said = reason;
    return false;
  });
}

/** A failure here, such as an unreadable certificate, is also the cause that the command prints next. */
function readSectionsWithoutFleet(dataDir: string, extensions: readonly CliExtension[]) {
  return Promise.all(extensions.map(({ statusWithoutFleet }) => statusWithoutFleet?.(dataDir).catch(() => undefined)));
}

/** Reads the board's status. After an error, such as an unreachable voter, there is only its text. */
async function readStatus(
  actions: CliActions,
  dataDir: string,
  withOverview: boolean,
): Promise<{ own?: OwnNode; text: string }> {
  try {
    const own = await actions.ownNode(dataDir, { withOverview });
    const verdict = own.ready ? "and Ready.\n" : `but not Ready: ${own.reason || "no reason given"}`;
    return { own, text: `${describeNode(own)}, ${verdict}` };
  } catch (error) {
    return { text: messageOf(error) };
  }
}

const problemsMax = 20;

/** `listed` are the table's rows. */
function describeOverview(
  overview: Overview,
  extensions: readonly CliExtension[],
  nowMs: number,
  listed = replaceGlobalServices(overview),
): AnswerPart {
  const findWord = createWordLookup(overview.applications);
  const entries = listed.map((entry) => ({
    ...entry,
    application: entry.resource === "projects" ? `app/${applicationOfWorkload(entry).name}` : findWord(entry),
    count: entry.resource.endsWith("jobs") ? undefined : entry,
  }));
  const rows = entries.map(({ namespace, application, count, verdict, addresses }) => [
    namespace,
    application,
    count === undefined ? "-" : `${count.ready}/${count.desired}`,
    verdictText(verdict, nowMs),
    addresses[0] ?? "",
  ]);
  const versions = entries.flatMap(({ namespace, application, versions = [] }) =>
    versions.map((version) => ({ ...version, namespace, application })),
  );
  return joinAnswers([
    {
      text: rows.length === 0 ? "" : textTable([["NAMESPACE", "APPLICATION", "READY", "VERDICT", "ADDRESS"], ...rows]),
      items: listFacts(
        entries,
        "namespace",
        "application",
        { ready: ({ count }) => count?.ready, desired: ({ count }) => count?.desired },
        verdictFacts,
        "addresses",
        "offlineBoards",
        { revision: ({ revision }) => revision?.number },
      ),
    },
    {
      text: versionsText(overview, nowMs),
      tables: {
        versions: listFacts(
          versions,
          "namespace",
          "application",
          "name",
          "revision",
          "current",
          "boards",
          "offline",
          "pinned",
          "pinnedSince",
        ),
      },
    },
    ...extensions.map(({ statusSection }) => statusSection?.(overview)),
    describeMostWrites(overview),
    describeProblems(overview),
  ]);
}

function describeProblems({ attention }: Overview): AnswerPart {
  const problems = attention.toSorted((one, other) => one.severity.localeCompare(other.severity));
  const lines = problems
    .slice(0, problemsMax)
    .map(({ severity, title, advice }) => `${severity}: ${toOneLine(title)}\n    ${toOneLine(advice)}\n`);
  const more = problems.length > problemsMax ? `and ${problems.length - problemsMax} more\n` : "";
  return {
    text: `${lines.join("")}${more}`,
    tables: {
      problems: listFacts(problems, "id", "severity", "title", "advice", "since", "node", "namespace", "kind", "name"),
    },
  };
}

/** A Project takes the row of its first global service, and stands for all of them. */
function replaceGlobalServices({ applications, projects = [] }: Overview): readonly WorkloadOverview[] {
  const findProject = ({ namespace, project }: WorkloadOverview) =>
    projects.find((each) => each.namespace === namespace && each.name === project);
  return [...new Set(applications.map((each) => findProject(each) ?? each))];
}

/** Lists the revisions of the applications with global services, and the other workloads whose boards are behind or pinned. */
function versionsText(overview: Overview, nowMs: number): string {
  const hasSiblings = createSiblingTest(overview.applications);
  const lines = replaceGlobalServices(overview)
    .filter(({ revision, versions }) => revision || versions?.some(({ current, pinned }) => !current || pinned))
    .map((each) => {
      const text = [describeVersions([each], nowMs), describeChanged(each.revision)].filter(Boolean).join("; ");
      return `${nameWorkload(each, each.revision === undefined && hasSiblings(each))} runs ${toOneLine(text, 500)}\n`;
    });
  return lines.join("");
}

function faultsText(rows: readonly HealthRow[]): string {
  const lines = rows.map(
    ({ part, reason, message, remedy, condition, since }) =>
      `${condition === "Ready" ? "NotReady" : condition}: ${part}, since ${since} [${reason}]\n    why: ${message}\n    fix: ${remedy}\n`,
  );
  return `This board has ${rows.length === 1 ? "a fault" : `${rows.length} faults`}:\n\n${lines.join("\n")}`;
}

function describeNode({ node, fleet, voter, voterOnly, server }: OwnNode): string {
  const role = voterOnly ? "a voter without pods" : voter ? "a voter" : "a board";
  return `${node} is ${role} of the fleet ${fleet} (asked ${server})`;
}
