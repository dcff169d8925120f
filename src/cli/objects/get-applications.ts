/** `bramble get apps`: applications with their verdicts and addresses. */

import { resourceOfKind } from "#api/api-path.ts";
import { applicationKey, applicationOfWorkload } from "#api/rules/applications/application-ref.ts";
import type { Application } from "#api/rules/applications/find-applications.ts";
import { listApplications } from "#api/rules/applications/read-applications.ts";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { UsageError } from "#lib/errors.ts";
import { sharePath } from "#protocol/namespace-share.ts";
import { describeChanged, describeVersions, isUniform, listCounted } from "#protocol/telemetry/describe-versions.ts";
import { type Overview, overviewPath, overviewSchema, type WorkloadOverview } from "#protocol/telemetry/overview.ts";
import { combineVerdicts, type Verdict, verdictText } from "#protocol/telemetry/verdict.ts";
import { listFacts, verdictFacts } from "../answer.ts";
import { textTable } from "../output.ts";
import type { NamedApplications } from "./application-words.ts";
import { findNamed } from "./find-named-applications.ts";
import type { GetFlags } from "./get-command.ts";
import type { ObjectSession } from "./object-session.ts";

type Row = ReturnType<typeof toRow>;
type Counted = Omit<WorkloadOverview, "namespace" | "offlineBoards">;

export async function getApplications(named: NamedApplications, flags: GetFlags): Promise<void> {
  const { session, names } = named;
  const { io, namespace } = session;
  const { output } = flags;
  if (flags.watch || flags.showLabels || flags.selector !== undefined || flags.fieldSelector !== undefined)
    throw new UsageError("-w, -l, --field-selector and --show-labels are not for applications: leave them out");
  const applications = await (names.length > 0
    ? findNamed(named, flags.ignoreNotFound)
    : listApplications(session.request, namespace));
  const overview = await readOverview(session, applications[0]?.namespace ?? namespace);
  const rows = applications.map((application) => toRow(application, overview));
  if (output === "name") return io.out(rows.map(({ name }) => `application/${name}\n`).join(""));
  if (names.length === 1 && rows.length === 0) return;
  await io.show({
    text: formatRows(session, rows, flags),
    items: listFacts(
      rows,
      "namespace",
      "name",
      "type",
      {
        ready: (row) => countReady(row)?.ready,
        desired: (row) => countReady(row)?.desired,
      },
      verdictFacts,
      "addresses",
      {
        revision: ({ project }) => project?.revision?.number,
        versions: (row) => listCounted<Counted>(row).flatMap(({ versions = [] }) => versions.map(({ name }) => name)),
      },
    ),
    json: names.length === 1 ? rows[0] : { items: rows },
    omitsHeading: !flags.headers,
  });
  if (names.length > 0) return;
  if (rows.length === 0)
    io.err(`No applications found${namespace === undefined ? "" : ` in the namespace ${namespace}`}.\n`);
  const isElsewhere = overview.applications.some((each) => ![namespace, "kube-system"].includes(each.namespace));
  if (namespace !== undefined && !named.flags.namespace && isElsewhere)
    io.err("Other namespaces have applications: add -A\n");
}

/** The users of one namespace may only read its share. */
export async function readOverview(session: ObjectSession, namespace: string | undefined): Promise<Overview> {
  const read = async (path: string) => overviewSchema.parse(await session.request({ method: "GET", path }));
  return read(overviewPath).catch((error: unknown) => {
    if (namespace === undefined || !hasStatus(error, httpStatus.forbidden)) throw error;
    return read(sharePath(namespace, overviewPath));
  });
}

function toRow({ namespace, name, type, workloads }: Application, overview: Overview) {
  const entries = workloads.map(({ kind, metadata }) => {
    const place = { resource: resourceOfKind(kind), name: metadata.name ?? "" };
    const entry = overview.applications.find(
      (each) => each.namespace === namespace && each.resource === place.resource && each.name === place.name,
    );
    const unseen: Verdict = { state: "Updating", reason: "it was just created" };
    const { verdict = unseen, ready = 0, desired = 0, addresses = [], images, versions, project } = entry ?? {};
    return { ...place, verdict, ready, desired, addresses, images, versions, project };
  });
  const key = applicationKey({ namespace, name, type });
  const project = overview.projects?.find((each) => applicationKey(applicationOfWorkload(each)) === key);
  const dataOnly: Verdict = { state: "Stopped", reason: "only its data is left" };
  return {
    namespace,
    name,
    type,
    verdict: entries.length === 0 ? dataOnly : (project?.verdict ?? combineVerdicts(entries)),
    addresses: [...new Set(entries.flatMap(({ addresses }) => addresses))],
    project,
    workloads: entries,
  };
}

/** Undefined for an application that has only jobs. */
function countReady(row: Row): Pick<Counted, "ready" | "desired"> | undefined {
  const lasting = listCounted<Counted>(row).filter(
    ({ resource, revision, versions }) => !resource.endsWith("jobs") && (revision === undefined || versions),
  );
  const sum = (count: "ready" | "desired") => lasting.reduce((total, each) => total + each[count], 0);
  return lasting.length === 0 ? undefined : { ready: sum("ready"), desired: sum("desired") };
}

function formatRows({ io, namespace }: ObjectSession, rows: readonly Row[], { output, headers }: GetFlags): string {
  if (rows.length === 0) return "";
  const isWide = output === "wide";
  const hasVersions = isWide || rows.some(({ project, workloads }) => project?.versions || !workloads.every(isUniform));
  const cells = rows.map((row) => {
    const counted = listCounted<Counted>(row);
    const count = countReady(row);
    const versions = [describeVersions(counted, io.nowMs()), describeChanged(row.project?.revision)];
    return [
      row.namespace,
      row.name,
      row.type.replace(/s$/, ""),
      count === undefined ? "-" : `${count.ready}/${count.desired}`,
      verdictText(row.verdict, io.nowMs()),
      (isWide ? row.addresses : row.addresses.slice(0, 1)).join(","),
      ...(hasVersions ? [versions.filter(Boolean).join("; ")] : []),
    ];
  });
  const heads = ["NAMESPACE", "NAME", "TYPE", "READY", "VERDICT", "ADDRESS", ...(hasVersions ? ["VERSION"] : [])];
  const table = [...(headers ? [heads] : []), ...cells];
  const isOneNamespace = rows.every((row) => row.namespace === namespace);
  return textTable(isOneNamespace ? table.map((row) => row.slice(1)) : table);
}
