/** Finds what `bramble history` is asked about, and prints its entries. */

import { apiPath } from "#api/api-path.ts";
import { groupIntoSites } from "#api/board-sites.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { findObject } from "#api/requests/plain-objects.ts";
import { listFacts } from "#cli/answer.ts";
import type { CliActions, CliContext, FleetConnection } from "#cli/cli-actions.ts";
import { findNamedApplication } from "#cli/objects/named-application.ts";
import type { PlaceFlags } from "#cli/objects/object-options.ts";
import { ObjectSession } from "#cli/objects/object-session.ts";
import { ElsewhereError } from "#cli/objects/other-namespace.ts";
import { ApiClient } from "#client/api-client.ts";
import { createSender } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { type HistoryFilter, readHistory } from "../contract/read-history.ts";
import { listHistoryNotes } from "../contract/wording.ts";
import { formatHistory } from "./history-text.ts";

export interface HistoryFlags extends PlaceFlags {
  readonly since: { readonly text: string; readonly value: NonNullable<HistoryFilter["since"]> };
}

const boardPattern = /^(?:board|node)s?\/([^/]+)$/;
/** The name of a site without a label is its LAN, and has a slash. */
const sitePattern = /^sites?\/(.+)$/;
/** Also a workload, as `bramble logs` takes it. */
const applicationPattern =
  /^(?:(?:app|application|deploy|deployment|sts|statefulset|ds|daemonset|job|cj|cronjob)s?\/)?([^/]+)$/;
const everything = { since: { seconds: Number.MAX_SAFE_INTEGER }, limit: Number.MAX_SAFE_INTEGER };

export async function showHistory(
  actions: Pick<CliActions, "connect">,
  io: CliContext,
  subject: string | undefined,
  flags: HistoryFlags,
): Promise<void> {
  const since = flags.since.value;
  const fleet = await actions.connect(flags);
  const send = createSender(fleet.api);
  const filter = subject === undefined ? { namespace: flags.namespace } : await findSubject(fleet, io, subject, flags);
  const page = await readHistory(send, { ...everything, ...filter, since });
  await io.show({
    text: formatHistory(page.entries),
    ifEmpty: `Nothing was recorded ${"time" in since ? "since" : "in the last"} ${flags.since.text}.\n`,
    items: listFacts(
      page.entries,
      "startsAt",
      "endsAt",
      "durationSeconds",
      {
        isOpen: ({ isOpen }) => isOpen === true,
        mayHaveBegunEarlier: (entry) => entry.mayHaveBegunEarlier === true,
        mayHaveEndedEarlier: (entry) => entry.mayHaveEndedEarlier === true,
      },
      "count",
      "type",
      "severity",
      "title",
      "detail",
      "namespace",
      "application",
      "boards",
      "user",
    ),
    json: page.entries,
  });
  for (const note of listHistoryNotes(page)) io.err(`Warning: ${note}\n`);
}

/** A board, a site or an application that no longer exists is found by its entries. */
async function findSubject(
  fleet: FleetConnection,
  io: CliContext,
  subject: string,
  flags: PlaceFlags,
): Promise<HistoryFilter> {
  const send = createSender(fleet.api);
  const [, board] = boardPattern.exec(subject) ?? [];
  const [, site] = sitePattern.exec(subject) ?? [];
  const [, name] = applicationPattern.exec(subject) ?? [];
  if (board !== undefined) {
    const { entries } = await readHistory(send, { ...everything, board, limit: 1 });
    if (entries.length === 0 && !(await findObject(send, apiPath({ resource: "nodes", name: board }))))
      throw new UsageError(`there is no board ${board}, and none in the history: see \`bramble boards\``);
    return { board, namespace: flags.namespace };
  }
  if (site !== undefined) {
    const { entries } = await readHistory(send, { ...everything, site, limit: 1 });
    const listSites = async () => groupIntoSites((await new ApiClient(fleet.api).list(nodeResource)).items);
    if (entries.length === 0 && !(await listSites()).some((each) => each.name === site))
      throw new UsageError(`there is no site ${site}, and none in the history: see \`bramble sites\``);
    return { site, namespace: flags.namespace };
  }
  if (name === undefined)
    throw new UsageError(`cannot show ${subject}: name an application, or write board/NAME or site/NAME`);
  if (flags.allNamespaces) return { application: name };
  const miss = new UsageError(
    `there is no application ${name}, and none in the history; for a board, write board/${name}`,
  );
  const session = await ObjectSession.open(fleet, io, flags, ["pods"]);
  try {
    const found = await findNamedApplication(session, name, flags, miss);
    return { namespace: found.session.namespace, application: found.name };
  } catch (thrown) {
    if (thrown !== miss && !(thrown instanceof ElsewhereError)) throw thrown;
    const { entries } = await readHistory(send, { ...everything, namespace: flags.namespace, application: name });
    const namespaces = [...new Set(entries.flatMap(({ namespace }) => namespace ?? []))];
    const namespace = namespaces.length === 1 ? namespaces[0] : namespaces.find((each) => each === session.namespace);
    if (namespace !== undefined) return { namespace, application: name };
    throw namespaces.length === 0 ? thrown : new ElsewhereError(`there is no application ${name} here`, namespaces);
  }
}
