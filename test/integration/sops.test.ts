/** Files that SOPS has encrypted, applied by a ManifestSource and by `bramble apply`. */
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { readAgeKeys } from "#platform/host/age-keys.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles, type FileChanges } from "#test/support/git-server.ts";
import { ageKey, otherAgeKey, readEncrypted, readPlain, sopsFixtures } from "#test/support/sops-files.ts";
import { mergePatch, openSourceFleet, type SourceFleet } from "#test/support/source-fleet.ts";

let fleet: SourceFleet;

beforeEach(async () => {
  fleet = await openSourceFleet();
  for (const name of ["SOPS_AGE_KEY", "SOPS_AGE_KEY_FILE", "SOPS_AGE_KEY_CMD"]) vi.stubEnv(name, undefined);
  vi.stubEnv("XDG_CONFIG_HOME", fleet.directory);
});
afterEach(() => {
  fleet[Symbol.dispose]();
  vi.unstubAllEnvs();
});

const core = "/api/v1/namespaces/default";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const list = async (path: string): Promise<Loose[]> => (await fleet.api.get(path)).body.items;
const getContainer = async () => (await list(deployments))[0].spec.template.spec.containers[0];
const createSecret = (name: string, stringData: object) =>
  fleet.create(`${core}/secrets`, { metadata: { name }, stringData });

async function readSecret(name: string): Promise<Record<string, string>> {
  const { data } = (await fleet.api.get(`${core}/secrets/${name}`)).body;
  return Object.fromEntries(Object.entries<string>(data).map(([key, value]) => [key, atob(value)]));
}

async function expectNoLeak(message: string): Promise<void> {
  const others = await Promise.all([deployments, `${core}/configmaps`, `${core}/events`].map(list));
  expect(JSON.stringify([message, others])).not.toMatch(/hunter2|aHVudGVy|ENC\[/);
}

function bramble(line: string, board?: string) {
  const connect = async () => connectionTo(fleet.api.api.asTransport(administrator));
  const boardOfFleet = async () => (board ? { name: board, isRoot: true, namespace: "default" } : undefined);
  return brambleCommand(`${line} -n default -f ${fleet.home}`, {
    actions: { connect, boardOfFleet, readAgeKeys: async () => readAgeKeys() },
  });
}

const service = (fields: string, rest = "") => ({
  "compose.yaml": `name: shop\nservices:\n  web: {image: "web:\${TAG}", ${fields}}\n${rest}`,
  ".env": readEncrypted("project.env"),
});

const secretWith = (field: string) => ({ "a.yaml": `apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n${field}` });
const withWholeEnv = (fields: string) => ({ ...service(fields), ".env": readEncrypted("whole.env") });

async function applyBySource(files: FileChanges): Promise<string> {
  await createSecret("age", { "old.agekey": otherAgeKey, "age.agekey": ageKey });
  await fleet.addSource({ folder: fleet.home, decryption: { secretName: "age" } });
  changeFiles(fleet.home, files);
  return fleet.round();
}

async function applyByCommand(files: FileChanges): Promise<string> {
  vi.stubEnv("SOPS_AGE_KEY", ageKey);
  changeFiles(fleet.home, files);
  const { out, err } = await bramble("apply");
  return out + err;
}

describe.each([
  ["a source", applyBySource],
  ["the command", applyByCommand],
])("%s", (_, apply) => {
  it("decrypts manifests, and encrypted files in a Secret's data", async () => {
    const data = { "a.env": btoa(readEncrypted("project.env")) };
    const message = await apply({
      "db.yaml": readEncrypted("secret.yaml"),
      "whole.json": readEncrypted("secret.json"),
      "files.json": JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata: { name: "files" }, data }),
    });
    await expectNoLeak(message);
    expect(await readSecret("db"), message).toEqual({ password: "hunter2: #1", pin: "0123" });
    expect(await readSecret("whole")).toEqual({ a: "hunter2" });
    expect(await readSecret("files")).toEqual({ "a.env": String(readPlain("project.env")) });
  });

  it("decrypts an .env with mixed line ends", async () => {
    let count = 0;
    const mixed = readEncrypted("project.env").replaceAll("\n", () => (count++ % 2 === 0 ? "\r\n" : "\n"));
    const message = await apply({ ...service("environment: [URL=db/$DB_LOGIN]"), ".env": mixed });
    expect(JSON.stringify(await list(deployments)), message).toContain("web:");
    await expectNoLeak(message);
  });

  it("puts a project's encrypted variables into a Secret, wherever they are used", async () => {
    const fields = `env_file: [.env, more.env], environment: [URL=db/$DB_LOGIN], command: [run, "--as=$DB_LOGIN"],
      healthcheck: {test: "ping $DB_LOGIN"}, configs: [site]`;
    const files = service(fields, 'configs: {site: {content: "login $DB_LOGIN"}}');
    const message = await apply({ ...files, "more.env": "COPY=$DB_LOGIN" });
    await expectNoLeak(message);
    expect(await readSecret("web-environment"), message).toEqual({
      TAG: "17",
      EMPTY: "",
      DB_LOGIN: "hunter2",
      DB_NOTE: "two\nlines",
      COPY: "hunter2",
      URL: "db/hunter2",
      BRAMBLE_SECRET_1: "run",
      BRAMBLE_SECRET_2: "--as=hunter2",
      BRAMBLE_SECRET_HEALTHCHECK: "ping hunter2",
    });
    expect(await readSecret("web-config-site")).toEqual({ site: "login hunter2" });
    expect(await getContainer()).toMatchObject({
      image: "web:17",
      args: ["$(BRAMBLE_SECRET_1)", "$(BRAMBLE_SECRET_2)"],
      readinessProbe: {
        exec: { command: ["/bin/sh", "-c", `eval "\${BRAMBLE_SECRET_HEALTHCHECK?}" >/dev/null 2>&1`] },
      },
    });
  });

  it("takes settings from a .env that is encrypted as a whole, and says which are not kept secret", async () => {
    const fields = `ports: ["$KEYCLOAK_PORT:80"], user: $PUID, hostname: $DOMAIN, labels: [site=$DOMAIN], environment: [DB_PASSWORD]`;
    const message = await apply(withWholeEnv(fields));
    await expectNoLeak(message);
    expect(message).toMatch(/compose.yaml:3: \w+ is not kept secret in services.web/);
    expect(await getContainer()).toMatchObject({ image: "web:17", securityContext: { runAsUser: 1000 } });
    expect(JSON.stringify(await list(`${core}/services`))).toContain('"port":8081');
    expect(await readSecret("web-environment")).toEqual({ DB_PASSWORD: "hunter2" });
  });

  it("puts mounted files into Secrets", async () => {
    const message = await apply({
      ...service("volumes: [./key.bin:/key:ro, ./conf:/conf:ro]"),
      "key.bin": readEncrypted("key.bin"),
      "conf/a.ini": readEncrypted("settings.ini"),
      "conf/b.yaml": readEncrypted("only-encrypted.yaml"),
    });
    await expectNoLeak(message);
    expect(await readSecret("web-key-bin"), message).toEqual({ "key.bin": readPlain("key.bin").toString("latin1") });
    expect(await readSecret("web-conf")).toEqual({
      "a.ini": String(readPlain("settings.ini")),
      "b.yaml": "a: hunter2\nb: open\n",
    });
  });

  it("decrypts the variables in a Compose file itself", async () => {
    await expectNoLeak(await apply({ "compose.yaml": readEncrypted("compose.yaml") }));
    expect(await readSecret("web-environment")).toEqual({ LOGIN: "hunter2" });
  });

  it.each<[FileChanges, string]>([
    [{ "a.yaml": readEncrypted("config-map.yaml") }, "a.yaml:6: data.password is encrypted, but only a Secret"],
    [secretWith("data: {a: hunter2!}"), 'data.a: Invalid value: "<secret contents redacted>": must be base64'],
    [secretWith("stringData: {a: [hunter2]}"), "must be of type string"],
    [
      service("labels: [a.io/a=$DB_LOGIN]"),
      "compose.yaml:3: services.web.labels.a.io/a has a value from an encrypted file",
    ],
    [service("ports: [$DB_LOGIN]"), "a secret value"],
    [
      withWholeEnv("build: {context: ., args: {A: $DB_HOST}}"),
      "services.web.build.args.A has a value from an encrypted file",
    ],
    [service("environment: [$DB_LOGIN]"), "must begin with NAME="],
    [{ ...service(""), ".env": readEncrypted("project.env").replace("17", "18") }, ".env:1: the file was changed"],
  ])("shows no secret for a mistake (%#)", async (files, words) => {
    const message = await apply(files);
    expect(message).toContain(words);
    await expectNoLeak(message);
  });
});

describe("a source", () => {
  it("waits for the right key, and changes nothing after a bad commit", async () => {
    await fleet.addSource({ folder: fleet.home });
    changeFiles(fleet.home, { "db.yaml": readEncrypted("secret.yaml") });
    expect(await fleet.round()).toMatch(/^InvalidManifest: db.yaml:1: SOPS .* spec.decryption.secretName/);
    await fleet.change({ spec: { decryption: { secretName: "age" } } });
    expect(await fleet.round()).toMatch(/^NotFound: the Secret age does not exist/);
    await createSecret("age", { "age.agekey": otherAgeKey });
    expect(await fleet.round()).toContain("no key in the Secret age fits");
    await fleet.api.send("PATCH", `${core}/secrets/age`, { stringData: { "new.agekey": ageKey } }, mergePatch);
    expect(await fleet.round()).toMatch(/^Synced/);
    changeFiles(fleet.home, { "db.yaml": readEncrypted("secret.yaml").replace("name: db", "name: other") });
    expect(await fleet.round()).toMatch(/^InvalidManifest: .*MAC/);
    expect(await readSecret("db")).toMatchObject({ pin: "0123" });
  });

  it("takes variables from Secrets instead of .env, and follows their changes", async () => {
    await createSecret("shop", { LOGIN: "hunter2" });
    await createSecret("blog", { LOGIN: "other", MORE: "1" });
    const variablesFrom = ["shop", "blog"].map((name) => ({ secretName: name, path: name }));
    await fleet.addSource({ folder: fleet.home, variablesFrom });
    changeFiles(fleet.home, {
      "shop/compose.yaml": "services: {web: {image: web, env_file: .env, environment: [URL=db/$LOGIN]}}",
    });
    await expectNoLeak(await fleet.round());
    expect(await readSecret("web-environment")).toEqual({ LOGIN: "hunter2", URL: "db/hunter2" });
    await fleet.api.send("PATCH", `${core}/secrets/shop`, { stringData: { LOGIN: "new" } }, mergePatch);
    expect(await fleet.round()).toMatch(/^Synced/);
    expect(await readSecret("web-environment")).toEqual({ LOGIN: "new", URL: "db/new" });
    expect(await list(deployments)).toMatchObject([{ metadata: { generation: 2 } }]);
  });
});

describe("the command", () => {
  it.each([
    () => vi.stubEnv("SOPS_AGE_KEY_FILE", join(sopsFixtures, "key.txt")),
    () => vi.stubEnv("SOPS_AGE_KEY_CMD", `cat '${join(sopsFixtures, "key.txt")}'`),
    () => changeFiles(fleet.directory, { "sops/age/keys.txt": `\uFEFF${ageKey.replaceAll("\n", "\r\n")}` }),
  ])("finds a key where sops does, and hides the values in a diff (%#)", async (addKey) => {
    changeFiles(fleet.home, { ...service("env_file: .env, command: run $DB_LOGIN") });
    expect((await bramble("apply")).err).toContain(`there is no age key: put its private key into ${fleet.directory}`);
    addKey();
    const { code, out, err } = await bramble("diff");
    expect(code, err).toBe(1);
    expect(out).toContain("DB_LOGIN");
    await expectNoLeak(out + err);
  });

  it("quotes no part of an encrypted value in a warning", async () => {
    const files = service('env_file: a.env, command: "run && $DB_LOGIN"');
    const message = await applyByCommand({ ...files, "a.env": readEncrypted("dollar.env") });
    expect(message).toContain("command ends before its first shell operator");
    expect(message).toContain("a.env:1: a $ in this secret value");
    expect(message).not.toMatch(/word|hunter2/);
  });

  it("sends an encrypted file in a Secret even on a board, where other paths are mounted in place", async () => {
    vi.stubEnv("SOPS_AGE_KEY", ageKey);
    const key = readEncrypted("key.bin");
    const files = service("volumes: [./key.bin:/key:ro, ./data:/data]");
    changeFiles(fleet.home, { ...files, "key.bin": key, "data/key.bin": key });
    expect((await bramble("apply", "shed")).err).toContain("data/key.bin stays encrypted");
    const [{ spec }] = await list(deployments);
    expect(spec.template.spec.volumes).toMatchObject([{ secret: {} }, { hostPath: {} }]);
  });
});
