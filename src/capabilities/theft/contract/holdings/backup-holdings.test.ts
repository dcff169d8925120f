import { expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { ownBoardLabel } from "#api/rules/volumes/per-board-claims.ts";
import { makeClaim } from "#test/support/client/objects.ts";
import { dataHolding, type StolenBoard } from "../holding.ts";
import { backupHoldings } from "./backup-holdings.ts";

it.each([
  ["/mnt/usb", ["data.van"], []],
  ["sftp:pi@nas:/srv", ["data.van"], ["backup-login/nightly"]],
  ["/mnt/usb", ["data.van", "db"], ["backup-password/nightly"]],
  ["/mnt/usb", ["db-data-van-0a1b2c3d"], ["backup-password/nightly"]],
])("with backups in %s, a board with the claims %j has had %j", async (repository, names, expected) => {
  const spec = { repository, board: "shed", secretName: "backups" };
  const schedule = { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec };
  const own = { metadata: { labels: { [ownBoardLabel]: "van" } } };
  const claims = [makeClaim("data.van", own), makeClaim("db-data-van-0a1b2c3d", own), makeClaim("db")];
  const list: StolenBoard["list"] = async ({ kind, schema }) =>
    [schedule, ...claims].filter((each) => each.kind === kind).map((each) => schema.parse(each));
  const node = nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata: { name: "van" } });
  const holdings = names.map((name) => dataHolding("claim", "default", name));
  expect((await backupHoldings.find({ name: "van", node, holdings, list })).map(({ id }) => id)).toEqual(expected);
});
