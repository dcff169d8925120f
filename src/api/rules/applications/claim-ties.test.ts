import { expect, it } from "vitest";
import { composeProjectLabel } from "./application-ref.ts";
import { findClaimTies, type TyingObject } from "./claim-ties.ts";

const shop = { labels: { [composeProjectLabel]: "shop" } };
const release = { annotations: { "meta.helm.sh/release-name": "wiki" } };
const named = (name: string) => ({ namespace: "shop", name });
const podSpec = (claims: string[]) => ({
  volumes: claims.map((claimName) => ({ persistentVolumeClaim: { claimName } })),
});
const claim = (name: string, marks = {}) => ({ kind: "PersistentVolumeClaim", metadata: { ...named(name), ...marks } });

function workload(kind: string, name: string, claims: string[], marks = {}, more = {}): TyingObject {
  const template = { template: { spec: podSpec(claims) } };
  const spec = kind === "CronJob" ? { jobTemplate: { spec: template } } : { ...template, ...more };
  return { kind, metadata: { ...named(name), ...marks }, spec };
}

it("ties the claims of a project to one moment, and those of one template to one board, without any pod", () => {
  const ties = findClaimTies([
    workload("Deployment", "app", ["uploads", "cache"], shop),
    workload("Deployment", "db", ["pgdata"], shop),
    claim("unused", shop),
    workload("Deployment", "other", ["photos"]),
  ]);
  expect(ties.onOneBoard(named("uploads"))).toEqual(["cache", "uploads"]);
  expect(ties.onOneBoard(named("pgdata"))).toEqual(["pgdata"]);
  expect(ties.ofOneMoment(named("pgdata"))).toEqual(["cache", "pgdata", "unused", "uploads"]);
  expect(ties.ofOneMoment(named("photos"))).toEqual(["photos"]);
  expect(ties.ofOneMoment({ namespace: "farm", name: "pgdata" })).toEqual(["pgdata"]);
});

it("follows a chain of a CronJob, a Job and a pod, but no Job that has ended", () => {
  const ties = findClaimTies([
    workload("CronJob", "dump", ["a", "b"]),
    workload("Job", "upload", ["c", "d"]),
    { kind: "Pod", metadata: named("debug"), spec: podSpec(["b", "c"]) },
    { ...workload("Job", "import", ["d", "old"]), status: { conditions: [{ type: "Complete", status: "True" }] } },
  ]);
  expect(ties.onOneBoard(named("a"))).toEqual(["a", "b", "c", "d"]);
  expect(ties.ofOneMoment(named("old"))).toEqual(["old"]);
  expect(ties.ofApplication({ ...named("dump"), type: "cronjobs" })).toEqual(["a", "b"]);
});

it("lets the members of a StatefulSet have different boards, also if they share an NFS export", () => {
  const volumeClaimTemplates = [{ metadata: { name: "data" } }, { metadata: { name: "log" } }];
  const ties = findClaimTies([
    workload("StatefulSet", "db", ["media"], release, { volumeClaimTemplates }),
    workload("Deployment", "web", ["pages"], release),
    ...["data-db-0", "log-db-0", "data-db-1", "log-db-1", "data-db-0-aside-b1-2"].map((name) => claim(name)),
    { kind: "PersistentVolume", metadata: { name: "nas" }, spec: { nfs: {}, claimRef: named("media") } },
  ]);
  expect(ties.onOneBoard(named("data-db-1"))).toEqual(["data-db-1", "log-db-1"]);
  expect(ties.ofOneMoment(named("pages"))).toEqual(["data-db-0", "data-db-1", "log-db-0", "log-db-1", "pages"]);
});

it("ties the claims of a global service board by board, also while it is stopped", () => {
  const own = (volume: string, board: string) =>
    claim(`${volume}.${board}`, { labels: { ...shop.labels, "bramble.io/own-board": board } });
  const global = (name: string, volume: string) => ({
    kind: "DaemonSet",
    metadata: { ...named(name), ...shop },
    spec: {
      template: { metadata: { annotations: { "bramble.io/per-board-claims": volume } }, spec: podSpec([volume]) },
    },
  });
  const ties = findClaimTies([
    global("till", "receipts"),
    global("db", "rows"),
    workload("Deployment", "office", ["reports"], shop),
    ...["b1", "b2"].flatMap((board) => [own("receipts", board), own("rows", board)]),
  ]);
  expect(ties.ofOneMoment(named("rows.b1"))).toEqual(["receipts.b1", "rows.b1"]);
  expect(ties.ofOneMoment(named("reports"))).toEqual(["reports"]);
  expect(ties.onOneBoard(named("rows.b2"))).toEqual(["rows.b2"]);
  expect(ties.isUsed(named("rows.b2"))).toBe(true);
  expect(ties.ofApplication({ ...named("shop"), type: "compose" })).toEqual([
    "receipts.b1",
    "receipts.b2",
    "reports",
    "rows.b1",
    "rows.b2",
  ]);
});
