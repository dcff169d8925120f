/** Shows each site, its boards, and what it could do without its uplink. */

import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ApplicationLink } from "#dashboard/parts/application-link.tsx";
import { Badge } from "#dashboard/parts/figures.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import type { SiteApplication, SiteOverview } from "#protocol/telemetry/site-overview.ts";
import { describeAlertDelay, describeSiteAlone, describeSiteBoard, describeSiteState } from "../contract/site-words.ts";

const refreshMs = 5_000;

async function readSites(api: KubeApi): Promise<readonly SiteOverview[]> {
  return overviewSchema.parse((await api.request({ method: "GET", path: overviewPath })).body).sites ?? [];
}

export function SiteCards() {
  const answer = useAnswer(readSites, "", refreshMs);
  return (
    <Answered answer={answer}>
      {(sites) => (sites.length === 0 ? <NoSites /> : sites.map((site) => <SiteCard key={site.name} site={site} />))}
    </Answered>
  );
}

function NoSites() {
  return (
    <section class="card prose">
      <h2>This fleet has no sites yet</h2>
      <p>
        A site is a group of boards in one place, such as a barn. To make one, open the page of each of its boards, and
        add the label <code>bramble.io/site</code> with the site's name as its value.
      </p>
    </section>
  );
}

function SiteCard({ site }: { readonly site: SiteOverview }) {
  const { name, boards, applications } = site;
  return (
    <section class="card" aria-label={name}>
      <h2>
        {name}{" "}
        <Badge tone={boards.every(({ isOnline }) => isOnline) ? "good" : "warning"}>
          {describeSiteState(site, Date.now())}
        </Badge>
      </h2>
      <p>
        {boards.map((board, index) => (
          <span key={board.name}>
            {index > 0 && ", "}
            <a href={hrefOf({ view: "board", node: board.name })}>{describeSiteBoard(board)}</a>
          </span>
        ))}
      </p>
      <p class="quiet">
        {`Without its uplink, this site ${describeSiteAlone(site)}. Its absence raises an alert ${describeAlertDelay(site)}.`}
      </p>
      {applications.length > 0 && <SiteApplications applications={applications} />}
      <p>
        <a href={hrefOf({ view: "added", name: "history", path: ["sites", name] })}>What happened here</a>
      </p>
    </section>
  );
}

function SiteApplications({ applications }: { readonly applications: readonly SiteApplication[] }) {
  return (
    <table class="rows">
      <thead>
        <tr>
          <th scope="col">Application</th>
          <th scope="col">Boards</th>
          <th scope="col">If a board dies without voters</th>
        </tr>
      </thead>
      <tbody>
        {applications.map(({ namespace, resource, name, boards, survives, failover }) => (
          <tr key={`${resource} ${namespace}/${name}`}>
            <td class="cell-name">
              <ApplicationLink place={{ namespace, resource, name }} />
            </td>
            <td data-label="Boards">{boards.join(", ")}</td>
            <td class="cell-verdict" data-label="If a board dies">
              {survives ? <Badge tone="good">{failover}</Badge> : failover}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
