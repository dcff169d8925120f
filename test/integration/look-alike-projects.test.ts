/** A namespace's user can give objects the labels of any Compose project. An administrator's commands do not trust them. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { fileAnnotation } from "#capabilities/compose/contract/same-name.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { brambleCommand, connectionTo, type Trial } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { startTwoNamespaces, type TwoNamespaces } from "#test/support/two-namespaces.ts";

const file = "name: shop\nservices: {web: {image: web, env_file: .env}}";
let namespaces: TwoNamespaces;
let home: string;

beforeEach(async () => {
  namespaces = await startTwoNamespaces();
  home = mkdtempSync(join(tmpdir(), "bramble-look-alike-"));
  changeFiles(home, { "compose.yaml": file, ".env": "DB_PASSWORD=hunter2" });
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await namespaces.fleet.stop();
});

function run(line: string, { ask, api }: Pick<Trial, "ask"> & { api?: ApiTransport } = {}) {
  const { fleet } = namespaces;
  const connection = connectionTo(api ?? fleet.test.api.asTransport(administrator), api && { namespace: "team" });
  return brambleCommand(line, {
    actions: { connect: async () => connection },
    meanwhile: (delayMs) => fleet.pass(delayMs),
    ...(ask && { ask }),
  });
}

/** The user creates a Deployment with the label `key`, and with the path of the administrator's file. */
function plantProject(key: string) {
  const { metadata, spec } = converted("name: shop\nservices: {web: {image: a}}").find("Deployment", "web");
  const labels = { ...metadata.labels, [projectLabel]: key };
  const annotations = { ...metadata.annotations, [fileAnnotation]: `${home}/compose.yaml` };
  return namespaces.team.create("Deployment", "web", { metadata: { labels, annotations }, spec });
}

const isPasswordInTeam = async () => JSON.stringify(await namespaces.team.list("Secret")).includes(btoa("hunter2"));

it("compose up sends no file to a namespace whose user says that it was applied there", async () => {
  await plantProject("team.shop");
  const { code, err } = await run(`compose -f ${home} up`);
  expect(await isPasswordInTeam()).toBe(false);
  expect([code, err]).toEqual([1, expect.stringMatching(/-n team.*-n shop/)]);
  expect((await run(`compose -f ${home} up`, { ask: async () => false })).code).toBe(1);
  expect((await run(`compose -f ${home} up -n shop`)).code).toBe(0);
  expect((await run(`compose -f ${home} up`)).code).toBe(0);
  expect(await isPasswordInTeam()).toBe(false);
});

it("compose up follows a project into a user's namespace if the administrator agrees", async () => {
  expect((await run(`compose -f ${home} up -n team`)).code).toBe(0);
  const { code, out } = await run(`compose -f ${home} up`, { ask: async () => true });
  expect([code, out]).toEqual([0, expect.stringContaining("shop stays at revision 1")]);
});

it("compose up asks nothing for a namespace without Pod Security, nor of the namespace's own user", async () => {
  await namespaces.shop.create("Namespace", "apps");
  expect((await run(`compose -f ${home} up -n apps`)).code).toBe(0);
  expect((await run(`compose -f ${home} up`)).out).toContain("shop stays at revision 1");
  const api = accountTransport(namespaces.fleet.test.api, { namespace: "team", name: "user" });
  expect((await run(`compose -f ${home} up -n team`, { api })).code).toBe(0);
  expect((await run(`compose -f ${home} up`, { api })).out).toContain("shop stays at revision 1");
});

it.each(["compose -p shop down", "delete app/shop --yes"])(
  "%s deletes only the Devices of its namespace",
  async (line) => {
    const { shop } = namespaces;
    const addDevice = (name: string, ...allowed: string[]) =>
      shop.create("Device", name, {
        metadata: { labels: { [projectLabel]: "shop" } },
        spec: { path: "/dev/ttyUSB0", namespaces: allowed },
      });
    await addDevice("of-shop", "shop");
    await addDevice("of-team", "team");
    await plantProject("shop");
    expect((await run(`${line} -n team`)).code).toBe(0);
    expect((await shop.list("Device")).map(({ metadata }) => metadata.name)).toEqual(["of-shop"]);
  },
);
