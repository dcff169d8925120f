/** Puts the boards of a sample fleet into shops, in the middle of a rollout, with a few of them pinned or unwell. */
import type { BoardProgress } from "#protocol/telemetry/workload-telemetry.ts";
import { sampleMetrics, samplePod, sampleStatus, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import type { FixtureFleet } from "./fixture-fleet.ts";

export interface SampleShops {
  /** The next board switches to the other version. */
  switchNext(): void;
}

const towns = ["bergen", "leeds", "porto", "gdansk", "lyon"];
const owner = { resource: "daemonsets", name: "kiosk" };
const hoursAgo = (hours: number) => `${new Date(Date.now() - hours * 3_600_000).toISOString().slice(0, 19)}Z`;

const toVersion = (tag: number) => ({ hash: `h${tag}`, images: [`shop/kiosk:${tag}`], builds: [""] });

/** Of every 30 boards, the second is pinned and the third offline. The fifth is hot, and the sixth full. */
export function sampleShops(fixture: FixtureFleet, nodes: readonly string[]): SampleShops {
  const isAt = (node: string, place: number) => nodes.indexOf(node) % 30 === place - 1;
  const pinnedSince = hoursAgo(300);
  const tags = new Map(nodes.map((node, index) => [node, index % 3 === 0 ? 3 : 2]));
  const sayPod = (node: string) => {
    const version = toVersion(tags.get(node) ?? 2);
    const containers = version.images.map((image) => ({ name: "screen", image }));
    const name = `kiosk-${node}`;
    fixture.say(
      { about: "pod", namespace: "default", name },
      samplePod({ uid: name, node, owner, version, containers }),
    );
  };
  const sayWorkload = () => {
    const versions = [2, 3].map((tag) => {
      const own = nodes.filter((node) => tags.get(node) === tag);
      const pinned = own.filter((node) => isAt(node, 2)).length;
      const offline = own.filter((node) => isAt(node, 3)).length;
      const counts = { boards: own.length, offline, ...(pinned > 0 && { pinned, pinnedSince }) };
      return { name: `kiosk:${tag}`, ...toVersion(tag), current: tag === 3, ...counts };
    });
    const boards = nodes.map((node): BoardProgress => {
      if (isAt(node, 2)) return { node, state: "updated", step: "pinned", pinnedSince };
      if (isAt(node, 3)) return { node, state: "offline", step: "owed" };
      return tags.get(node) === 3
        ? { node, state: "updated", step: "done" }
        : { node, state: "outdated", step: "waiting" };
    });
    const { length } = nodes;
    const counts = { desired: length, ready: length, available: length, updated: versions[1]?.boards ?? 0 };
    const workload = sampleWorkload({ ...counts, complete: false, images: ["shop/kiosk:3"], versions, boards });
    fixture.say({ about: "workload", namespace: "default", ...owner }, workload);
  };
  for (const [index, node] of nodes.entries()) {
    const shop = String(Math.floor(index / 3) + 1);
    const site = `${towns[Number(shop) % towns.length]}-${shop}`;
    const labels = { "bramble.io/site": site, shop, role: index % 3 === 0 ? "till" : "screen" };
    const absence = isAt(node, 3) && ({ state: "offline", ready: false, since: hoursAgo(5) } as const);
    const status = sampleStatus({ voter: index < 3, leader: index === 0, site, labels, ...absence });
    fixture.say({ about: "node", node, what: "availability" }, status.state);
    fixture.say({ about: "node", node, what: "status" }, status);
    const trouble = isAt(node, 5)
      ? { temperatureCelsius: 83 }
      : isAt(node, 6) && { disk: { usedBytes: 94, totalBytes: 100 } };
    if (trouble)
      fixture.say({ about: "node", node, what: "metrics" }, sampleMetrics({ measured: hoursAgo(0), ...trouble }));
    sayPod(node);
  }
  sayWorkload();
  const switching = nodes.filter((node) => !isAt(node, 2) && !isAt(node, 3));
  let next = 0;
  return {
    switchNext() {
      const node = switching[next % switching.length] ?? "";
      next += 1;
      tags.set(node, tags.get(node) === 3 ? 2 : 3);
      sayPod(node);
      sayWorkload();
    },
  };
}

/** Creates the DaemonSet of the shops with its two revisions, and these of its boards. */
export async function createKiosk(fixture: FixtureFleet, nodes: readonly string[]): Promise<void> {
  const apps = "/apis/apps/v1/namespaces/default";
  const labels = { app: "kiosk" };
  const buildTemplate = (tag: number) => ({
    metadata: { labels },
    spec: { containers: [{ name: "screen", image: `shop/kiosk:${tag}`, env: [{ name: "GREETING", value: "hello" }] }] },
  });
  const { apiVersion, kind, metadata } = await fixture.create(`${apps}/daemonsets`, {
    metadata: { name: "kiosk" },
    spec: { selector: { matchLabels: labels }, template: buildTemplate(3) },
  });
  const ownerReferences = [{ apiVersion, kind, name: "kiosk", uid: metadata.uid, controller: true }];
  for (const tag of [2, 3]) {
    await fixture.create(`${apps}/controllerrevisions`, {
      metadata: {
        name: `kiosk-h${tag}`,
        labels: { ...labels, "controller-revision-hash": `h${tag}` },
        ownerReferences,
      },
      revision: tag,
      data: { spec: { template: buildTemplate(tag) } },
    });
  }
  // Another page may have created a Node.
  for (const name of nodes) await fixture.https.fleet.send("POST", "/api/v1/nodes", { metadata: { name } });
}

/**
 * Speaks of the kiosk's rollout while its last stage waits for approval. The first board is the canary, and a tenth are
 * early. Of every 30 boards, the second is pinned and the third offline. Three early boards are in trouble or busy.
 */
export function sampleStages(fixture: FixtureFleet, nodes: readonly string[], uid: string): void {
  const pinnedSince = hoursAgo(300);
  const hindrances: Readonly<Record<number, Partial<BoardProgress>>> = {
    4: { step: "gone back", leftBehind: "FailedHere", why: "the container screen crashed 3 times" },
    5: { leftBehind: "LacksValue", why: "lacks a value: the key <b>PRINTER</b> is missing" },
    6: { leftBehind: "Busy", why: 'the container screen says "not now", for at most 15 minutes' },
  };
  const boards = nodes.map((node, index): BoardProgress => {
    if (index % 30 === 1) return { node, state: "updated", step: "pinned", leftBehind: "Pinned", pinnedSince };
    const stage = index === 0 ? "canary" : index <= nodes.length / 10 ? "early" : undefined;
    if (index % 30 === 2) return { node, stage, state: "offline", step: "owed", leftBehind: "Offline" };
    if (stage === undefined) return { node, state: "outdated", step: "waiting", why: "its stage has not begun" };
    if (index in hindrances) return { node, stage, state: "outdated", step: "waiting", ...hindrances[index] };
    return { node, stage, state: "updated", step: "done" };
  });
  const tagOf = ({ step }: BoardProgress) => (step === "done" ? 3 : 2);
  for (const board of boards) {
    const name = `kiosk-${board.node}`;
    const version = toVersion(tagOf(board));
    const containers = version.images.map((image) => ({ name: "screen", image }));
    const pod = samplePod({ uid: name, node: board.node, owner, version, containers });
    fixture.say({ about: "pod", namespace: "default", name }, pod);
  }
  const versions = [2, 3].map((tag) => {
    const own = boards.filter((board) => tagOf(board) === tag);
    const count = (wanted: string) => own.filter(({ step }) => step === wanted).length;
    const pins = count("pinned") > 0 && { pinned: count("pinned"), pinnedSince };
    const counts = { boards: own.length, offline: count("owed"), ...pins };
    return { name: `kiosk:${tag}`, ...toVersion(tag), current: tag === 3, ...counts };
  });
  const desired = boards.filter(({ step }) => step !== "owed").length;
  const stages = [...new Set(boards.flatMap(({ stage }) => stage ?? []))].map((name) => ({ name, passed: true }));
  const message = "the stage shops waits for `bramble rollout approve`";
  fixture.say(
    { about: "workload", namespace: "default", ...owner },
    sampleWorkload({
      uid,
      desired,
      ready: desired,
      available: desired,
      updated: versions[1]?.boards ?? 0,
      complete: false,
      images: ["shop/kiosk:3"],
      versions,
      boards,
      staging: { phase: "Progressing", stages, message, approval: "h3.2/shops" },
    }),
  );
}
