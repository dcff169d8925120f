/** Wherever a Compose file has a password, and whatever it is called, only Secrets hold it afterwards. */

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { collectionPath } from "#api/resource-path.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { telemetryExtensions } from "#daemon/lists/telemetry.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { HistoryFleet } from "#test/support/history/history-fleet.ts";

interface Place {
  readonly service?: object;
  readonly top?: object;
  readonly files?: Readonly<Record<string, string>>;
}

const places: Readonly<Record<string, (name: string, value: string) => Place>> = {
  variable: (name, value) => ({ service: { environment: { [name]: value } } }),
  variableInList: (name, value) => ({ service: { environment: [`${name}=postgres://app:${value}@db/shop`] } }),
  variableFile: (name, value) => ({ service: { env_file: "a.env" }, files: { "a.env": `${name}=${value}\n` } }),
  interpolated: (name, value) => ({
    service: { environment: [`${name}=$WORD`] },
    files: { ".env": `WORD=${value}\n` },
  }),
  commandLine: (name, value) => ({ service: { command: `server --${name} ${value}` } }),
  commandList: (_, value) => ({ service: { command: ["server", value] } }),
  entrypoint: (_, value) => ({ service: { entrypoint: ["sh", "-c", `login ${value} && exec server`] } }),
  healthShell: (_, value) => ({ service: { healthcheck: { test: `redis-cli -a ${value} ping` } } }),
  healthList: (_, value) => ({ service: { healthcheck: { test: ["CMD", "mysqladmin", `-p${value}`, "ping"] } } }),
  hook: (_, value) => ({ service: { post_start: [{ command: `register ${value}` }] } }),
  hookVariable: (name, value) => ({ service: { pre_stop: [{ command: "leave", environment: { [name]: value } }] } }),
  label: (name, value) => ({ service: { labels: { [`backup.${name.toLowerCase()}`]: value } } }),
  loginLabel: (_, value) => ({
    service: {
      expose: [80],
      labels: {
        "traefik.enable": "true",
        "traefik.http.routers.app.rule": "Host(`app.example.com`)",
        "traefik.http.routers.app.middlewares": "login",
        "traefik.http.middlewares.login.basicauth.users": `me:$$2y$$05$$${value.padEnd(53, "a")}`,
      },
    },
  }),
  buildArgument: (name, value) => ({ service: { build: { context: ".", args: { [name]: value } } } }),
  logOption: (_, value) => ({ service: { logging: { driver: "splunk", options: { "splunk-token": value } } } }),
  extension: (name, value) => ({ service: { "x-notes": { [name]: value } } }),
  inlineConfig: (name, value) => ({
    service: { configs: ["a"] },
    top: { configs: { a: { content: `${name}=${value}` } } },
  }),
  configFile: (_, value) => ({
    service: { configs: ["b"] },
    top: { configs: { b: { file: "b.conf" } } },
    files: { "b.conf": value },
  }),
  secretFile: (_, value) => ({
    service: { secrets: ["c"] },
    top: { secrets: { c: { file: "c.txt" } } },
    files: { "c.txt": value },
  }),
  mountedFile: (_, value) => ({ service: { volumes: ["./d.conf:/d.conf:ro"] }, files: { "d.conf": value } }),
  mountedFolder: (_, value) => ({ service: { volumes: ["./e:/e"] }, files: { "e/settings": value } }),
};

/** Everything in the fleet but its Secrets, which is more than the role `view` reads, and every topic. */
async function applyAndRead(place: Place, isGlobal: boolean): Promise<string> {
  const fleet = await HistoryFleet.open(telemetryExtensions);
  const said: string[] = [];
  const hear = (_topic: string, payload: string | undefined) => void said.push(payload ?? "");
  const outlet = { hasReaders: true, onReadersChange: () => {}, retain: hear, publish: hear };
  fleet.run.telemetry.outlets.add(outlet, { homeAssistant: true, hasWill: false });
  using home = mkdtempDisposableSync(join(tmpdir(), "bramble-passwords-"));
  const app = { image: "app:1", ...(isGlobal && { deploy: { mode: "global" } }), ...place.service };
  const file = JSON.stringify({ name: "shop", services: { app }, ...place.top });
  changeFiles(home.path, { "compose.yaml": file, ...place.files });
  const api = fleet.run.api.asTransport(administrator);
  const actions = { connect: async () => connectionTo(api), boardOfFleet: async () => undefined };
  const { code, err } = await brambleCommand(`compose -f ${home.path} up --no-build`, { actions });
  expect(code, err).toBe(0);
  await fleet.pass(30);
  expect(said.join()).toContain("shop");
  for (const resource of builtInKinds.stored.filter(({ plural }) => plural !== "secrets"))
    said.push(JSON.stringify((await api.request({ method: "GET", path: collectionPath(resource, undefined) })).body));
  return [...said, JSON.stringify(await fleet.read())].join("\n");
}

const name = fc.oneof(fc.constantFrom("DB_PW", "WIFI_PSK", "TZ", "PORT", "USER"), fc.stringMatching(/^[A-Z]{2,8}$/));
const value = fc.stringMatching(/^[a-z0-9]{6,12}$/).map((text) => `zq${text}`);

it.each(Object.entries(places))("a viewer finds no password of a %s", async (_, write) => {
  const property = fc.asyncProperty(name, value, fc.boolean(), async (name, value, isGlobal) => {
    const seen = await applyAndRead(write(name, value), isGlobal);
    const decoded = seen.replace(/[\w+/]{8,}=*/g, (word) => `${word} ${Buffer.from(word, "base64")}`);
    expect(
      decoded
        .split(value)
        .slice(0, -1)
        .map((before) => before.slice(-200)),
    ).toEqual([]);
  });
  await fc.assert(property, { numRuns: 3, endOnFailure: true });
});
