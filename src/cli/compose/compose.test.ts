/** Compose files with the command, against an API server in this process. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { changeFiles } from "../../../test/support/git-server.ts";
import { administrator, TestApi } from "../../apiserver/testing/test-api.ts";
import { brambleCommand, connectionTo } from "../testing/bramble-command.ts";

let home: string;
let fleet: TestApi;

const web = "  web: {image: web, ports: [80:80], volumes: [./data:/data], logging: {driver: none}}\n";
const db = "  db: {image: db, volumes: [db:/db], devices: [/dev/ttyUSB0], environment: [PASSWORD=$PASSWORD_OF_DB]}\n";
const file = (...services: string[]) => ({
  "compose.yaml": `name: shop\nservices:\n${services.join("")}volumes: {db: }\n`,
});
const changes = (out: string) => out.split("\n").filter((line) => line !== "" && !line.endsWith("unchanged"));

function bramble(line: string, board?: string) {
  const connect = async () => connectionTo(fleet.api.asTransport(administrator));
  const boardOfFleet = async () =>
    board === undefined ? undefined : { name: board, isRoot: true, namespace: "default" };
  return brambleCommand(`${line} -f ${home}`, { actions: { connect, boardOfFleet } });
}

beforeEach(async () => {
  fleet = await TestApi.open();
  home = mkdtempSync(join(tmpdir(), "bramble-compose-"));
  changeFiles(home, { ...file(web, db), ".env": "PASSWORD_OF_DB=1", "settings.yaml": "not: a manifest" });
});
afterEach(() => rmSync(home, { recursive: true }));

it("applies with notes, changes only what has changed, and removes services but no claim", async () => {
  expect(await bramble("apply")).toMatchObject({
    code: 0,
    err: expect.stringContaining("compose.yaml:3: logging has no effect"),
  });
  expect(changes((await bramble("apply")).out)).toEqual([]);
  changeFiles(home, { ".env": "PASSWORD_OF_DB=2" });
  expect((await bramble("diff")).code).toBe(1);
  expect(changes((await bramble("apply")).out)).toEqual([
    "secret/db-environment configured",
    "deployment.apps/db configured",
  ]);
  changeFiles(home, file(web));
  const { out, err } = await bramble("apply");
  expect(changes(out).sort()).toEqual(
    ["deployment.apps/db", "device.bramble.io/shop-db-ttyusb0", "secret/db-environment", "service/db"].map(
      (name) => `${name} pruned`,
    ),
  );
  expect(err).toContain("persistentvolumeclaim/db has left the manifests, and is not pruned");
  await bramble("delete --wait=false");
  expect((await fleet.get("/apis/apps/v1/namespaces/shop/deployments")).body.items).toEqual([]);
  expect((await fleet.get("/api/v1/namespaces/shop/persistentvolumeclaims")).body.items).toHaveLength(2);
});

it("leaves the services of a profile that this apply does not choose", async () => {
  changeFiles(home, file(web, "  tool: {image: tool, profiles: [tools]}\n"));
  expect((await bramble("apply --profile tools")).out).toContain("deployment.apps/tool created");
  expect(changes((await bramble("apply")).out)).toEqual([]);
});

it("does not move a service away from the folder that it uses in place", async () => {
  await bramble("apply", "shed");
  const { code, out, err } = await bramble("apply");
  expect({ code, out }).toEqual({ code: 1, out: "" });
  expect(err).toContain(
    `compose.yaml:3: web would lose sight of its data, which would change from ${home} of the board shed`,
  );
});

it("prints the manifests that an apply makes", async () => {
  await bramble("apply");
  const { out } = await bramble("convert");
  changeFiles(home, { "compose.yaml": null, "settings.yaml": out });
  expect(await bramble("diff")).toMatchObject({ code: 0, out: "" });
});
