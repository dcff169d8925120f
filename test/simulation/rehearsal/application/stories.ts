/** Stories of an application of several services. Each returns what its user finds. */
import { rmSync } from "node:fs";
import { assert } from "#lib/assert.ts";
import type { SimulatedStage } from "../fleet/simulated-stage.ts";
import { volumesPath } from "../manifests.ts";
import { Shop } from "./shop.ts";

const copied = { "bramble.io/copies": "1" };
const promoting = { ...copied, "bramble.io/promote-after": "60s" };

interface Migration {
  readonly uploads: readonly string[];
  readonly boardOfDatabase: string;
  /** Begins when the boards are ordered to copy. */
  readonly disturb?: () => Promise<void>;
  readonly beforeReturn?: (shop: Shop) => Promise<void>;
}

/** The patch of `web` migrates the database and crashes. The user then runs the command that the fleet offers. */
async function undoMigration(stage: SimulatedStage, { uploads, boardOfDatabase, disturb, beforeReturn }: Migration) {
  const shop = await Shop.open(stage, {
    web: { claims: uploads, board: "b1", isPinned: true },
    db: { claims: ["pgdata"], board: boardOfDatabase, isPinned: true },
  });
  const listAll = async () => {
    const files: string[][] = [];
    for (const claim of ["pgdata", ...uploads]) files.push(await shop.listFiles(claim));
    return files;
  };
  stage.upheavals.publish(true);
  await shop.run("annotate deployment web bramble.io/updates=patch");
  await shop.addFile("pgdata", "rows");
  await disturb?.();
  await stage.pass(300_000, () => shop.listStarts("web").includes(1));
  await shop.addFile("pgdata", "schema-1");
  await stage.pass(120_000);
  const undone = await listAll();
  const { undo, undoCommand } = await shop.readUpdateData("web");
  const startsOfDb = shop.listStarts("db").length;
  await beforeReturn?.(shop);
  const { text } = await stage.bramble(undoCommand?.replace("bramble ", "") ?? "version");
  await stage.pass(stage.times.startMs);
  return { undone, undo, startsOfDb, said: text, returned: await listAll(), after: await shop.readUpdateData("web") };
}

/** Cuts the database's board off while the other one pauses, and elects another leader. */
async function cutDuringPause(stage: SimulatedStage): Promise<void> {
  const hasOrder = async (text: string) => JSON.stringify(await stage.get(volumesPath)).includes(text);
  for (let step = 0; step < 20_000 && !(await hasOrder("/1/pause/")); step += 1) await stage.pass(2);
  await stage.setCable("b2", false);
  await stage.changeLeader();
  await stage.pass(90_000);
  assert(await hasOrder("/2/prepare/"), "the first attempt has failed");
  await stage.setCable("b2", true);
}

async function emptyEntryOfUploads(shop: Shop): Promise<void> {
  const [id] = /^\w+(?= +default +uploads)/m.exec(await shop.run("volume trash list")) ?? [];
  await shop.run(`volume trash empty ${id} --yes`);
  await shop.stage.pass(shop.stage.times.reactMs);
}

async function loseBoard(stage: SimulatedStage, ofUploads: object, ofDatabase: object, command?: string) {
  const shop = await Shop.open(stage, {
    web: { claims: ["uploads"], board: "b1", claimAnnotations: ofUploads },
    db: { claims: ["pgdata"], board: "b1", claimAnnotations: ofDatabase },
  });
  await stage.pass(2 * stage.times.copyIntervalMs);
  const condition = /it is copied together.*/.exec(await shop.run("describe pvc pgdata"))?.[0];
  await stage.cutPower("b1");
  await stage.pass(180_000);
  const said = command && (await shop.run(command));
  const [uploads, pgdata] = await shop.boardsOf("uploads", "pgdata");
  return { condition, said, areTogether: uploads === pgdata, hasLeft: pgdata !== "b1" };
}

export const stories: Readonly<Record<string, (stage: SimulatedStage) => Promise<object>>> = {
  "update-on-one-board": (stage) => undoMigration(stage, { uploads: ["uploads"], boardOfDatabase: "b1" }),
  "update-on-two-boards": (stage) => undoMigration(stage, { uploads: ["uploads"], boardOfDatabase: "b2" }),
  "update-without-claim": (stage) => undoMigration(stage, { uploads: [], boardOfDatabase: "b2" }),
  "update-with-cut-cable": (stage) =>
    undoMigration(stage, { uploads: ["uploads"], boardOfDatabase: "b2", disturb: () => cutDuringPause(stage) }),
  "update-with-lost-half": (stage) =>
    undoMigration(stage, { uploads: ["uploads"], boardOfDatabase: "b2", beforeReturn: emptyEntryOfUploads }),

  async "update-while-database-is-away"(stage) {
    const shop = await Shop.open(stage, { web: { claims: [], board: "b1" }, db: { claims: ["pgdata"], board: "b2" } });
    await stage.cutPower("b2");
    await stage.pass(90_000);
    stage.upheavals.publish(false);
    await shop.run("annotate deployment web bramble.io/updates=patch");
    await stage.pass(60_000);
    const held = { starts: shop.listStarts("web"), waits: (await shop.readUpdateData("web")).waits };
    await stage.powerOn("b2", true);
    await stage.pass(120_000);
    return { held, starts: shop.listStarts("web") };
  },

  async "updates-of-both-services"(stage) {
    const shop = await Shop.open(stage, {
      web: { claims: ["uploads"], board: "b1" },
      db: { claims: ["pgdata"], board: "b2" },
    });
    stage.upheavals.publish(false);
    await shop.run("annotate namespace default bramble.io/updates=patch");
    await stage.pass(300_000);
    const hasOrder = JSON.stringify(await stage.get(volumesPath)).includes("/prepare/");
    return { web: shop.listStarts("web"), db: shop.listStarts("db"), hasOrder };
  },

  async "move-while-stopped"(stage) {
    const shop = await Shop.open(stage, {
      web: { claims: ["uploads", "cache"], board: "b1" },
      db: { claims: ["pgdata"], board: "b1" },
      radio: { claims: ["keys"], board: "b1", isPinned: true },
      search: { claims: ["index"], board: "b2", isPinned: true },
      other: { claims: ["photos"], board: "b1", isOutsideProject: true },
    });
    const claims = ["uploads", "cache", "pgdata", "keys", "index", "photos"];
    await shop.run("scale deployment web --replicas 0");
    await stage.pass(stage.times.reactMs);
    const said = await shop.run("volume move uploads --to b3");
    const moved = await shop.boardsOf(...claims);
    await shop.run("volume move uploads --to b2 --only");
    await shop.run("scale deployment web --replicas 1");
    await stage.pass(stage.times.startMs);
    return { said, moved, spread: await shop.boardsOf(...claims), startsOfWeb: shop.listStarts("web").length };
  },

  "promotion-by-command": (stage) => loseBoard(stage, copied, copied, "volume promote pgdata --yes"),
  "promotion-by-itself": (stage) => loseBoard(stage, promoting, promoting),
  "promotion-beside-unwilling-claim": (stage) => loseBoard(stage, copied, promoting),
  "promotion-beside-uncopied-claim": (stage) => loseBoard(stage, {}, promoting),

  async "lost-directory-of-pinned-service"(stage) {
    const shop = await Shop.open(stage, {
      radio: { claims: ["keys"], board: "b1", isPinned: true, claimAnnotations: promoting },
      db: { claims: ["pgdata"], board: "b1", claimAnnotations: promoting },
    });
    await stage.pass(2 * stage.times.copyIntervalMs);
    const { path } = await shop.locate("keys");
    await stage.cutPower("b1");
    rmSync(path, { recursive: true });
    await stage.powerOn("b1", true);
    await stage.pass(300_000);
    return { boards: await shop.boardsOf("keys", "pgdata") };
  },

  /** The services get their project only when each has its keeper, as in the plans of an earlier release. */
  async "narrower-plans"(stage) {
    const keptOn = (board: string) => ({
      board: "b1",
      isOutsideProject: true,
      claimAnnotations: { ...copied, "bramble.io/copy-boards": board },
    });
    const shop = await Shop.open(stage, {
      web: { claims: ["uploads"], ...keptOn("b2") },
      db: { claims: ["pgdata"], ...keptOn("b3") },
    });
    const listKeepers = async () => [(await shop.locate("uploads")).keepers, (await shop.locate("pgdata")).keepers];
    const countCopies = async () => (await shop.run("volume status")).match(/\bb[23]\b/g)?.length ?? 0;
    await shop.run("annotate pvc uploads pgdata bramble.io/copy-boards-");
    await stage.pass(stage.times.copyIntervalMs);
    const before = await listKeepers();
    await shop.run("label deployment web db bramble.io/compose-project=shop");
    let copiesMin = Number.POSITIVE_INFINITY;
    for (let step = 0; step < 60; step += 1) {
      copiesMin = Math.min(copiesMin, await countCopies());
      await stage.pass(3_000);
    }
    const readVersions = async () =>
      JSON.stringify(await stage.get(volumesPath))
        .match(/"resourceVersion":"\d+"/g)
        ?.slice(1)
        .join();
    const versions = await readVersions();
    await stage.pass(600_000);
    const starts = [...shop.listStarts("web"), ...shop.listStarts("db")].length;
    return { before, after: await listKeepers(), copiesMin, starts, isIdle: versions === (await readVersions()) };
  },
};
