/** `bramble sites`: shows each site, its boards, and what it could do without its uplink. */
import { createWordLookup } from "#api/rules/applications/application-name.ts";
import type { AdministratorFiles, CliContext, FleetConnection } from "#cli/cli-actions.ts";
import type { CommandSet } from "#cli/command-set.ts";
import { formatOption, type OutputFormat, textTable } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type Overview, overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import type { SiteApplication, SiteOverview } from "#protocol/telemetry/site-overview.ts";
import { describeAlertDelay, describeSiteAlone, describeSiteBoard, describeSiteState } from "../contract/site-words.ts";

interface SitesFlags extends AdministratorFiles {
  readonly output: OutputFormat;
}

export const sitesCommands: CommandSet = {
  extend: (actions, io) => ({
    commands: {
      afterToken: (program) =>
        addConnectionOptions(program.command("sites"))
          .description("show each site, its boards, and what it could do without its uplink")
          .addOption(formatOption())
          .action(async (flags: SitesFlags) => printSites(await actions.connect(flags), flags, io)),
    },
  }),
};

async function printSites({ api }: FleetConnection, { output }: SitesFlags, io: CliContext): Promise<void> {
  const answer = successBody(await api.request({ method: "GET", path: overviewPath }));
  const { sites, applications } = overviewSchema.parse(answer);
  if (sites === undefined) throw new UsageError("sites span namespaces: this needs the right to view the whole fleet");
  if (output === "json") return io.out(`${JSON.stringify(sites, null, 2)}\n`);
  io.out(formatSites(sites, io.nowMs()));
  const rows = listApplicationRows(sites, applications);
  if (rows.length === 0) return;
  io.out(`\n${textTable([["SITE", "NAMESPACE", "APPLICATION", "BOARDS", "IF A BOARD DIES WITHOUT VOTERS"], ...rows])}`);
}

function formatSites(sites: readonly SiteOverview[], nowMs: number): string {
  const rows = sites.map((site) => [
    site.name,
    describeSiteState(site, nowMs),
    describeAlertDelay(site),
    describeSiteAlone(site),
    site.boards.map(describeSiteBoard).join(", "),
  ]);
  return textTable([["SITE", "STATE", "ALERT", "WHEN CUT OFF", "BOARDS"], ...rows]);
}

function listApplicationRows(sites: readonly SiteOverview[], workloads: Overview["applications"]): string[][] {
  const findWord = createWordLookup(workloads);
  const keyOf = ({ namespace, resource, name }: Pick<SiteApplication, "namespace" | "resource" | "name">) =>
    `${namespace}/${resource}/${name}`;
  // Only the overview's own entry tells a workload's project or release.
  const byKey = new Map(workloads.map((each) => [keyOf(each), each]));
  return sites.flatMap((site) =>
    site.applications.map((each) => [
      site.name,
      each.namespace,
      findWord(byKey.get(keyOf(each)) ?? each),
      each.boards.length > 3 ? `${each.boards.length} boards` : each.boards.join(","),
      toOneLine(each.failover),
    ]),
  );
}
