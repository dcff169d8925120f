/** The logins of registries in an apply, with the real API and controllers, and a registry with a password. */
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { offerLogins } from "#capabilities/images/linux/commands.ts";
import { requireLogin } from "#capabilities/images/linux/user-logins.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { file, makeImage } from "#test/support/capabilities/images/board/made-image.ts";
import { TestRegistry } from "#test/support/capabilities/images/board/test-registry.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

const password = "hunter2";
const auth = btoa(`farm:${password}`);
let fleet: SmallFleet;
let home: string;
let registry: TestRegistry;
let questions: string[];

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  await fleet.pass(500);
  registry = await TestRegistry.start();
  registry.put("1", await makeImage([[file("a", "a")]]));
  registry.tokens = { password };
  home = mkdtempSync(join(tmpdir(), "bramble-logins-"));
  questions = [];
  const image = `${registry.host}/farm/shop:1`;
  changeFiles(home, { "compose.yaml": `name: shop\nservices: {web: {image: ${image}}, till: {image: ${image}}}` });
  for (const name of ["DOCKER_CONFIG", "XDG_RUNTIME_DIR", "XDG_CONFIG_HOME"]) vi.stubEnv(name, home);
  vi.stubEnv("REGISTRY_AUTH_FILE", undefined);
  vi.stubEnv("DOCKER_HOST", `unix://${home}/engine.sock`);
  await once(engine.listen(join(home, "engine.sock")), "listening");
  saveLogins("config.json", { auths: { [registry.host]: { auth } } });
});
afterEach(async () => {
  vi.unstubAllEnvs();
  engine.close().closeAllConnections();
  registry[Symbol.dispose]();
  rmSync(home, { recursive: true });
  await fleet.stop();
});

/** Like every engine, it lets registries on loopback do without TLS. */
const engine = createServer((_, response) =>
  response.end(JSON.stringify({ RegistryConfig: { InsecureRegistryCIDRs: ["127.0.0.0/8"] } })),
);

function saveLogins(path: string, logins: object): void {
  changeFiles(home, { [path]: `\uFEFF${JSON.stringify(logins)}\r\n` });
}

/** Without an answer, there is no terminal. */
async function run(line: string, answer?: boolean) {
  const connect = async () => connectionTo(fleet.test.api.asTransport(administrator));
  const ask = async (question: string) => questions.push(question) > 0 && answer === true;
  const result = await brambleCommand(line, {
    actions: { connect, offerLogins, readLogin: requireLogin },
    nowMs: fleet.test.clock.nowMs(),
    meanwhile: (delayMs) => fleet.pass(delayMs),
    ...(answer !== undefined && { ask }),
  });
  for (const secret of [password, auth]) expect(result.out + result.err + questions.join()).not.toContain(secret);
  return result;
}

async function listStoredLogins(): Promise<unknown[]> {
  const { items } = await fleet.client.list(secretResource);
  return items.flatMap(({ data }) => (data?.[".dockerconfigjson"] ? JSON.parse(atob(data[".dockerconfigjson"])) : []));
}

it.each(["apply -f HOME/compose.yaml", "compose -f HOME up -d"])(
  "%s asks once, stores the login before the pods, and does not ask again",
  async (line) => {
    const { code, err } = await run(line.replace("HOME", home), true);
    expect(code, err).toBe(0);
    await run(line.replace("HOME", home), true);
    expect(questions).toEqual([
      expect.stringContaining(`needs a login. Store your login for ${registry.host} in the namespace shop`),
    ]);
    expect(await listStoredLogins()).toEqual([{ auths: { [registry.host]: { auth } } }]);
    await fleet.pass(2_000);
    const { items } = await fleet.client.list(podResource);
    const named = [{ name: expect.stringMatching(`^bramble-login-${registry.host.replace(/\W/g, "-")}-`) }];
    expect(items.map(({ spec }) => spec.imagePullSecrets)).toEqual([named, named]);
  },
);

it.each([
  { story: "without a terminal", flags: "", answer: undefined },
  { story: "after a no", flags: "", answer: false },
  { story: "in a dry run", flags: "--dry-run", answer: true },
])("an apply stores no login $story, and prints the command", async ({ flags, answer }) => {
  const { code, err } = await run(`apply -f ${home}/compose.yaml -n default ${flags}`, answer);
  expect(code, err).toBe(0);
  expect(await listStoredLogins()).toEqual([]);
  const commands = Array.from(err.matchAll(/To store yours, run: bramble (.*)/g), ([, command = ""]) => command);
  expect(commands).toEqual([`image login ${registry.host} -n default`]);
  expect(await run(commands[0] ?? "")).toMatchObject({ code: 0 });
  expect(await listStoredLogins()).toHaveLength(1);
});

it("nothing is offered for a public image, with a wrong password, or without a login", async () => {
  const expectSilence = async () =>
    expect((await run(`apply -f ${home}/compose.yaml`, true)).err).not.toContain("login");
  registry.tokens = undefined;
  await expectSilence();
  expect(registry.asked.filter(({ authorization }) => authorization !== undefined)).toEqual([]);
  registry.tokens = { password: "another" };
  await expectSilence();
  registry.asked.length = 0;
  saveLogins("config.json", { auths: { "other.invalid": { auth } } });
  await expectSilence();
  expect(registry.asked).toEqual([]);
  expect(questions).toEqual([]);
});

it("logins come from Podman's file and from credential helpers, and only that registry's is stored", async () => {
  const other = { "other.invalid": { auth: btoa("a:b") } };
  saveLogins("config.json", { auths: other });
  saveLogins("containers/auth.json", { auths: { ...other, "quay.invalid/team": { auth } } });
  await run("image login quay.invalid");
  const hub = "https://index.docker.io/v1/";
  saveLogins("config.json", { auths: { [hub]: {} }, credsStore: "farm" });
  expect((await run("image login docker.io")).err).toContain("docker-credential-farm is missing or gives no login");
  const answer = JSON.stringify({ Username: "farm", Secret: password });
  changeFiles(home, { "docker-credential-farm": `#!/bin/sh\n[ "$1 $(cat)" = 'get ${hub}' ] && echo '${answer}'\n` });
  chmodSync(join(home, "docker-credential-farm"), 0o755);
  vi.stubEnv("PATH", `${home}:${process.env["PATH"]}`);
  await run("image login docker.io");
  expect(await listStoredLogins()).toEqual([
    { auths: { [hub]: { auth } } },
    { auths: { "quay.invalid/team": { auth } } },
  ]);
});

it("registries whose names differ only in punctuation keep their own logins", async () => {
  const hosts = ["a.b.invalid", "a-b.invalid", "a.b.invalid:5000", "a.b.invalid-5000"];
  saveLogins("config.json", { auths: Object.fromEntries(hosts.map((host) => [host, { auth }])) });
  for (const host of hosts) await run(`image login ${host}`);
  expect(await listStoredLogins()).toEqual(
    expect.arrayContaining(hosts.map((host) => ({ auths: { [host]: { auth } } }))),
  );
});

it("a missing login and a damaged file are named, and stop no apply", async () => {
  expect((await run("image login other.invalid")).err).toContain("run `docker login other.invalid`");
  changeFiles(home, { "config.json": `{"auths": ${auth}` });
  expect((await run("image login other.invalid")).err).toContain("config.json is damaged");
  const { code, err } = await run(`apply -f ${home}/compose.yaml`, true);
  expect(code).toBe(0);
  expect(err.match(/config.json is damaged/g)).toHaveLength(1);
});
