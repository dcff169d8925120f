/** PostgreSQL's board loses its power. The standby takes over, and lacks no row that is older than its copy was said to be. */
import { expect } from "vitest";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { standbyResource } from "#capabilities/sites/contract/standby.ts";
import { overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import { FleetApi } from "../fleet-api.ts";
import type { Lab } from "../lab.ts";
import { buildPostgres, compareWithLedger, loadPostgres } from "../lab-postgres.ts";
import { boardNamed } from "../lab-record.ts";
import { addLabUser, type LabUser } from "../lab-user.ts";
import { type Ledger, openLedger } from "../ledger.ts";
import { eventually } from "../wait-until.ts";

interface Site {
  readonly user: LabUser;
  readonly ledger: Ledger;
}

const namespace = "sites";
/** A stated age lacks the time that two messages have taken: from the source to the keeper, and from there to the voter. */
const transitMsMax = 4_000;
const sites = new WeakMap<Lab, Site>();

/** Starts the database ahead of the story, so that it gets its standby while other stories run. It disturbs no board. */
export async function prepareSitesStory(lab: Lab): Promise<void> {
  sites.set(lab, await deploy(lab));
}

export async function sitesStory(lab: Lab): Promise<void> {
  const site = sites.get(lab) ?? (await deploy(lab));
  const { user } = site;
  using ledger = site.ledger;
  const [pod] = await user.readyPods(1);
  const { holder, standby = "" } = await eventually(async () => {
    const { spec, status } = await user.client.get(standbyResource, { namespace, name: pod?.metadata.name ?? "" });
    expect(status).toMatchObject({ ready: true });
    return spec;
  });
  const copiedUntilMs = await eventually(async () => {
    const untilMs = (await readCopyTimeMs(lab)) - transitMsMax;
    expect(ledger.entries[0]?.acknowledgedMs, "the first row is older than the copy").toBeLessThan(untilMs);
    return untilMs;
  });

  await lab.kill(holder);
  try {
    await ledger.next(standby);
  } finally {
    // Later stories need the board, also if this one fails.
    await lab.start(holder);
  }
  await eventually(async () => {
    const { items } = await user.client.list(nodeResource, {});
    expect(items.filter(isNodeReady)).toHaveLength(lab.record.boards.length);
  });
  // The same pod: the site has taken it over, and no controller has replaced it.
  await eventually(async () => {
    const { items } = await user.client.list(podResource, { namespace });
    expect(items).toMatchObject([{ metadata: { uid: pod?.metadata.uid }, spec: { nodeName: standby } }]);
  });
  await eventually(async () => {
    const { items } = await user.client.list(persistentVolumeClaimResource, { namespace });
    expect(items.map(({ metadata }) => metadata.name)).toEqual([
      "data",
      expect.stringContaining(`data-aside-${holder}`),
    ]);
  });

  const { missing } = await compareWithLedger(lab, namespace, standby, ledger);
  expect(missing.filter(({ board, acknowledgedMs }) => board === standby || acknowledgedMs <= copiedUntilMs)).toEqual(
    [],
  );
  const writers = ledger.entries.map(({ board }) => board);
  expect(writers.slice(writers.indexOf(standby)), "the writers since the takeover").not.toContain(holder);
  await user.leave();
}

async function deploy(lab: Lab): Promise<Site> {
  const user = await addLabUser(lab, namespace);
  await loadPostgres(lab);
  const ledger = await openLedger(lab);
  const objects = buildPostgres(ledger, {
    // The user's requests go to b1.
    boards: ["b2", "b3"],
    annotations: { "bramble.io/standby": "1" },
    claimAnnotations: {
      "bramble.io/copies": "1",
      "bramble.io/copy-interval": "10s",
      "bramble.io/promote-after": "10m",
    },
  });
  await user.create(...objects);
  return { user, ledger };
}

/** The time of the claim's copy by `performance.now()`, from the age that `bramble volume status` shows. */
async function readCopyTimeMs({ record }: Lab): Promise<number> {
  const askedMs = performance.now();
  const answer = await new FleetApi(record.name, boardNamed(record, "b1")).send("GET", overviewPath);
  const claim = overviewSchema.parse(JSON.parse(answer)).claims?.find((each) => each.namespace === namespace);
  const ageMs = claim?.copies[0]?.ageMs;
  if (ageMs === undefined) throw new Error(`the claim has no copy of a known age: ${JSON.stringify(claim)}`);
  return askedMs - ageMs;
}
