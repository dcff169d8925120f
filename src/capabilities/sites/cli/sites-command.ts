/** `bramble sites`: shows each site, its boards, and what it could do without its uplink. */

import { createWordLookup } from "#api/rules/applications/application-name.ts";
import { listFacts } from "#cli/answer.ts";
import type { AdministratorFiles, CliContext, FleetConnection } from "#cli/cli-actions.ts";
import type { CommandSet } from "#cli/command-set.ts";
import { formatOption, textTable } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { type Overview, overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import type { SiteApplication, SiteOverview } from "#protocol/telemetry/site-overview.ts";
import { describeAlertDelay, describeSiteAlone, describeSiteBoard, describeSiteState } from "../contract/site-words.ts";

export const sitesCommands: CommandSet = {
  extend: (actions, io) => ({
    commands: {
      afterToken: (program) =>
        addConnectionOptions(program.command("sites"))
          .description("show each site, its boards, and what it could do without its uplink")
          .addOption(formatOption("applications"))
          .action(async (flags: AdministratorFiles) => printSites(await actions.connect(flags), io)),
    },
  }),
};

async function printSites({ api }: FleetConnection, io: CliContext): Promise<void> {
  const answer = successBody(await api.request({ method: "GET", path: overviewPath }));
  const { sites, applications } = overviewSchema.parse(answer);
  if (sites === undefined) throw new UsageError("sites span namespaces: this needs the right to view the whole fleet");
  const placed = listSiteApplications(sites, applications);
  const rows = placed.map(({ site, namespace, application, boards, failover }) => [
    site,
    namespace,
    application,
    boards.length > 3 ? `${boards.length} boards` : boards.join(","),
    failover,
  ]);
  const heads = ["SITE", "NAMESPACE", "APPLICATION", "BOARDS", "IF A BOARD DIES WITHOUT VOTERS"];
  const nameBoards =
    (isChosen: (board: SiteOverview["boards"][number]) => boolean) =>
    ({ boards }: SiteOverview) =>
      boards.filter(isChosen).map(({ name }) => name);
  await io.show({
    text: `${formatSites(sites, io.nowMs())}${rows.length === 0 ? "" : `\n${textTable([heads, ...rows])}`}`,
    items: listFacts(sites, "name", "awaySince", "alertAfterMs", "hasMajority", {
      onlineBoards: nameBoards(({ isOnline }) => isOnline),
      offlineBoards: nameBoards(({ isOnline }) => !isOnline),
      voters: nameBoards(({ isVoter }) => isVoter),
    }),
    tables: { applications: listFacts(placed, "site", "namespace", "application", "boards", "survives", "failover") },
    json: sites,
  });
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

function listSiteApplications(sites: readonly SiteOverview[], workloads: Overview["applications"]) {
  const findWord = createWordLookup(workloads);
  const keyOf = ({ namespace, resource, name }: Pick<SiteApplication, "namespace" | "resource" | "name">) =>
    `${namespace}/${resource}/${name}`;
  // Only the overview's own entry tells a workload's project or release.
  const byKey = new Map(workloads.map((each) => [keyOf(each), each]));
  return sites.flatMap((site) =>
    site.applications.map((each) => ({
      ...each,
      site: site.name,
      application: findWord(byKey.get(keyOf(each)) ?? each),
    })),
  );
}
