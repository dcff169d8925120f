/** Files with the mistakes that people make, and files for other tools, through the command and a real API server. */
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { readEncrypted } from "#test/support/sops-files.ts";

const test = await TestApi.open();
const scratch = mkdtempSync(join(tmpdir(), "bramble-typed-"));
afterAll(() => rmSync(scratch, { recursive: true }));

function bramble(words: string | readonly string[], runEditor = async (_path: string) => {}) {
  const connect = async () => connectionTo(test.api.asTransport(administrator));
  return brambleCommand(words, { actions: { connect, runEditor } });
}

function save(name: string, text: string): string {
  writeFileSync(join(scratch, name), text);
  return join(scratch, name);
}

const secret = (name: string, value: string) =>
  save(`${name}.yaml`, `apiVersion: v1\nkind: Secret\nmetadata: {name: ${name}}\nstringData:\n  a: ${value}\n`);
const findSecret = (name: string) => test.get(`/api/v1/namespaces/default/secrets/${name}`);
const asksForQuotes = expect.stringContaining("put it in quotes");
const warnsOfQuotes = expect.stringMatching(/^Warning: .*put it in quotes/);

it("apply refuses a password that YAML drops, and warns of one that it cuts", async () => {
  const lost = await bramble(`apply -f ${secret("lost", "!abcdefgh")}`);
  expect(lost).toMatchObject({ out: "", err: asksForQuotes });
  expect(lost.err).not.toContain("abcdefgh");
  expect((await findSecret("lost")).status).toBe(404);
  expect(await bramble(`apply -f ${secret("cut", "abcdefgh #1x")}`)).toMatchObject({ code: 0, err: warnsOfQuotes });
});

it("convert refuses a variable of a Compose service that YAML drops", async () => {
  const file = save("compose.yaml", "services:\n  db:\n    image: db:1\n    environment:\n      a: !abcdefgh\n");
  expect(await bramble(`convert -f ${file}`)).toMatchObject({ out: "", err: asksForQuotes });
});

it("patch and edit refuse a password that YAML drops, and warn of one that it cuts", async () => {
  await bramble(`apply -f ${secret("db", "first")}`);
  const patch = (value: string) => bramble(["patch", "secret", "db", "-p", `stringData:\n  a: ${value}`]);
  expect(await patch("!abcdefgh")).toMatchObject({ out: "", err: asksForQuotes });
  expect(await patch("abcdefgh #1x")).toMatchObject({ code: 0, err: warnsOfQuotes });

  const edit = (value: string) =>
    bramble("edit secret db", async (path) => {
      const text = readFileSync(path, "utf8");
      if (!text.includes("stringData")) writeFileSync(path, `${text}stringData:\n  a: ${value}\n`);
    });
  expect(await edit("ijklmnop #1x")).toMatchObject({ code: 0, err: warnsOfQuotes });
  const refused = await edit("!abcdefgh");
  expect(refused).toMatchObject({ out: "", err: asksForQuotes });
  rmSync(/kept in (\S+)\/secret\.yaml/.exec(refused.err)?.[1] ?? "", { recursive: true });
});

it.each(["!abcdefgh", "&abcdefgh", "#abcdefgh", "!Summer is here 2024", "abcdefgh #1x"])(
  "config check refuses the Wi-Fi password %s",
  async (password) => {
    const text = `newFleet: {name: home}\nwifi:\n  country: DE\n  network: Home\n  password: ${password}\n`;
    const { code, out, err } = await bramble(`config check ${save("bramble.yaml", text)}`);
    expect(code).not.toBe(0);
    expect(out + err).toEqual(asksForQuotes);
  },
);

it("create secret refuses an encrypted .env, and warns of quotes and of CR", async () => {
  const create = (name: string, text: string) =>
    bramble(`create secret generic ${name} --from-env-file ${save("a.env", text)}`);
  expect((await create("sops", readEncrypted("project.env"))).err).toContain("is encrypted with SOPS");
  expect((await findSecret("sops")).status).toBe(404);
  expect((await create("quoted", 'A="two words"\n')).err).toContain("the quotes become part of A");
  expect((await create("cr", "# note\rA=1\r")).err).toContain("has CR");
  expect((await findSecret("cr")).body.data).toEqual({ A: btoa("1") });
});

it.each(["convert -f", "config check", "apply -f"])("%s names its limit for a file of 1.5 GB", async (command) => {
  const path = save("card.yaml", "");
  truncateSync(path, 1_500_000_000);
  expect((await bramble(`${command} ${path}`)).err).toMatch(/larger than/);
});

it("apply warns that it writes what another tool would leave alone, and prunes nothing that one protects", async () => {
  const manifest = (name: string, annotations: object) => {
    const metadata = { name, labels: { app: "tools" }, annotations };
    return save(`${name}.json`, JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata }));
  };
  const hook = await bramble(`apply -f ${manifest("hook", { "helm.sh/hook": "pre-delete" })}`);
  expect(hook.err).toMatch(/^Warning: Secret hook: Helm's helm.sh\/hook counts only in a ManifestSource/);
  expect(await bramble(`apply -f ${manifest("kept", { "helm.sh/resource-policy": "keep" })}`)).toMatchObject({
    err: "",
  });
  expect(await bramble(`apply --prune -l app=tools -f ${manifest("new", {})}`)).toMatchObject({ code: 0 });
  expect([(await findSecret("hook")).status, (await findSecret("kept")).status]).toEqual([404, 200]);
});
