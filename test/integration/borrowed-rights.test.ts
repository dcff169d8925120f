/** An administrator undoes and edits a project whose kept files a user of its namespace has written. */
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { readMembership } from "#capabilities/compose/contract/networks.ts";
import { readAgeKeys } from "#platform/host/age-keys.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { encodeKeptFiles, type ProjectTexts } from "#test/support/kept-files.ts";
import { namespaceUserWrite, sendUserWrite } from "#test/support/namespace-user-writes.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { ageKey, readEncrypted } from "#test/support/sops-files.ts";
import { startTwoNamespaces, type TwoNamespaces } from "#test/support/two-namespaces.ts";

const keptSecret = "team.notes-compose-file";
let namespaces: TwoNamespaces;
let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "bramble-borrowed-"));
  vi.stubEnv("SOPS_AGE_KEY", ageKey);
});
afterEach(() => {
  rmSync(home, { recursive: true });
  vi.unstubAllEnvs();
});

/** The ways in which a file reaches beyond its namespace, each with the sentence that the administrator gets. */
const reaches = {
  network: {
    service: { networks: ["default", "back", "front"] },
    networks: { back: { name: "shop_back", external: true }, front: { name: "shop_default", external: true } },
    shown: /shop_back of the namespace shop\.\n.*notes-address joins the network shop_default of the namespace shop/,
  },
  container: {
    other: { guest: { image: "guest:1", network_mode: "container:till" } },
    shown: /uses the network of the container till in the namespace shop/,
  },
  device: {
    service: { devices: ["/dev/ttyUSB0:/dev/ttyUSB0"] },
    shown: /gives the namespace's pods \/dev\/ttyUSB0 on every board/,
  },
  address: {
    other: { fixed: { image: "fixed:1", networks: { lan: { ipv4_address: "192.168.1.1" } } } },
    networks: { lan: { driver: "macvlan", ipam: { config: [{ subnet: "192.168.1.0/24" }] } } },
    shown: /takes the traffic for 192\.168\.1\.1 on every board/,
  },
  host: {
    other: { site: { image: "site:1", expose: [80], labels: ["traefik.http.routers.a.rule=Host(`till.shop.test`)"] } },
    shown: /gets the requests for till\.shop\.test/,
  },
  key: {
    service: { environment: { LOGIN: "$DB_LOGIN" } },
    files: { ".env": readEncrypted("project.env") },
    shown: /\.env is decrypted with your key/,
  },
} as const;
type Reach = keyof typeof reaches;
const allReaches = Object.keys(reaches) as Reach[];

/** With `isIncluded`, the editor shows only a file that includes the real one. */
function writeProject(chosen: readonly Reach[], image = "notes:1", isIncluded = false): ProjectTexts {
  const merge = (part: string) => Object.assign({}, ...chosen.map((reach) => (reaches[reach] as Loose)[part]));
  const model = { services: { notes: { image, ...merge("service") }, ...merge("other") }, networks: merge("networks") };
  const main = isIncluded ? { include: ["hidden.yaml"] } : model;
  const hidden = isIncluded ? { "hidden.yaml": JSON.stringify(model) } : {};
  return { "compose.yaml": `${JSON.stringify({ name: "notes", ...main })}\n`, ...hidden, ...merge("files") };
}

interface Person {
  readonly isUser?: boolean;
  /** Without it, there is no terminal. */
  readonly answer?: boolean;
}

async function bramble(line: string, { isUser = false, answer }: Person = {}) {
  const { fleet } = namespaces;
  const { api } = fleet.test;
  const transport = isUser
    ? accountTransport(api, { namespace: "team", name: "user" })
    : api.asTransport(administrator);
  const questions: string[] = [];
  let edits = 0;
  const ask = async (question: string) => questions.push(question) > 0 && answer === true;
  const { code, out, err } = await brambleCommand(line, {
    actions: {
      connect: async () => connectionTo(transport),
      readAgeKeys: async () => readAgeKeys(),
      // After a mistake, the person leaves the editor without a change.
      runEditor: async (path) => void (edits++ === 0 && appendFileSync(path, "# edited\n")),
    },
    ...(answer !== undefined && { ask }),
    nowMs: fleet.test.clock.nowMs(),
    meanwhile: (delayMs) => fleet.pass(delayMs),
  });
  const [, keptEdit] = /your file is kept in (.*)\/compose\.yaml/.exec(err) ?? [];
  if (keptEdit !== undefined) rmSync(keptEdit, { recursive: true });
  return { code, printed: `${out}${err}`, questions };
}

async function apply(files: ProjectTexts, person: Person = {}, namespace = "team"): Promise<void> {
  changeFiles(home, files);
  const { code, printed } = await bramble(`apply -n ${namespace} -f ${home}`, person);
  for (const name of Object.keys(files)) rmSync(join(home, name));
  expect(code, printed).toBe(0);
  await namespaces.fleet.pass(500);
}

async function startFleet(): Promise<void> {
  namespaces = await startTwoNamespaces();
  const till = { image: "till:1", container_name: "till", networks: ["default", "back"] };
  const shop = { name: "shop", services: { till }, networks: { back: {} } };
  await apply({ "compose.yaml": JSON.stringify(shop) }, {}, "shop");
  const backend = { service: { name: "till", port: { number: 80 } } };
  const http = { paths: [{ path: "/", pathType: "Prefix", backend }] };
  await namespaces.shop.create("Ingress", "all", { spec: { rules: [{ host: "*.shop.test", http }] } });
  await apply(writeProject([], "notes:2"), { isUser: true });
}

/** Writes the files into the Secret that an edit or an undo reads. For an undo, the user first makes two revisions. */
async function plant(version: "present" | "previous", files: ProjectTexts): Promise<void> {
  const { team, fleet } = namespaces;
  const applyHarmless = async (names: readonly string[], image: string) => {
    const services = Object.fromEntries(names.map((name) => [name, { image }]));
    changeFiles(home, { "compose.yaml": JSON.stringify({ name: "notes", services }) });
    await bramble(`apply -n team -f ${home} --force-conflicts`, { isUser: true });
    rmSync(join(home, "compose.yaml"));
    await fleet.pass(500);
    return (await team.find("Project", "team.notes"))?.spec.files;
  };
  let name = keptSecret;
  if (version === "previous") {
    const { services } = JSON.parse(files["hidden.yaml"] ?? files["compose.yaml"] ?? "");
    name = await applyHarmless(Object.keys(services), `earlier:${fleet.test.clock.nowMs()}`);
    await applyHarmless(["notes"], `later:${fleet.test.clock.nowMs()}`);
  }
  await team.patch("Secret", name, { data: encodeKeptFiles(files) });
}

/** Lists what the namespace `team` has that its user could not have taken. */
async function listGains(): Promise<Reach[]> {
  const { shop, team } = namespaces;
  const services = await team.list("Service");
  const memberships = services.flatMap(({ metadata }) => readMembership(metadata) ?? []);
  const values = (await team.list("Secret")).flatMap(({ data = {} }) => Object.values<string>(data).map(atob));
  const has: Record<Reach, boolean> = {
    network: memberships.some(({ networks }) => networks.some(({ namespace }) => namespace !== "team")),
    container: memberships.some(({ containerIn = "team" }) => containerIn !== "team"),
    device: (await shop.list("Device")).length > 0,
    address: services.some(({ spec }) => spec.externalIPs !== undefined),
    host: JSON.stringify(await team.list("Ingress")).includes("till.shop.test"),
    key: values.includes("hunter2"),
  };
  return allReaches.filter((reach) => has[reach]);
}

async function readState(): Promise<unknown> {
  const lists = await Promise.all(["Deployment", "Service", "Secret"].map((kind) => namespaces.team.list(kind)));
  return lists.flat().map(({ metadata, spec, data }) => [metadata.name, spec, data]);
}

const commands = [
  { command: "rollout undo app/notes -n team", version: "previous" },
  { command: "edit app notes -n team", version: "present" },
] as const;

describe("kept files", () => {
  beforeEach(startFleet);
  afterEach(() => namespaces.fleet.stop());

  const cases = commands.flatMap((each) => allReaches.map((reach) => ({ ...each, reach })));
  it.each(cases)("`$command` shows a user's $reach, and asks", async ({ command, version, reach }) => {
    await plant(version, writeProject([reach], "notes:1", true));
    const before = await readState();
    const unasked = await bramble(command);
    expect(unasked.printed).toMatch(reaches[reach].shown);
    expect(unasked.printed).not.toContain("there is no Device");
    expect(unasked.printed).toContain("answer yes at a terminal, or add --yes");
    expect((await bramble(command, { answer: false })).questions).toHaveLength(1);
    expect(await listGains()).toEqual([]);
    expect(await readState()).toEqual(before);

    expect(await bramble(command, { answer: true })).toMatchObject({ code: 0 });
    expect(await listGains()).toEqual([reach]);
    expect(await bramble("edit app notes -n team")).toMatchObject({ code: 0 });
  });

  it.each(commands)("`$command` asks before a decrypted value becomes a plain setting", async (each) => {
    const model = { name: "notes", services: { notes: { image: "notes:1", working_dir: "/$DB_LOGIN" } } };
    await plant(each.version, { "compose.yaml": `${JSON.stringify(model)}\n`, ...reaches.key.files });
    const { printed } = await bramble(each.command);
    expect(JSON.stringify(await readState())).not.toContain("hunter2");
    expect(printed).toMatch(reaches.key.shown);
  });

  it.each(commands)("`$command` sets none of the fleet's reports for a user", async (each) => {
    const notes = { image: "notes:1", annotations: { "bramble.io/changed-values": "forged" } };
    await plant(each.version, { "compose.yaml": `${JSON.stringify({ name: "notes", services: { notes } })}\n` });
    expect(await bramble(each.command)).toMatchObject({ code: 0 });
    const { spec } = await namespaces.team.find("Deployment", "notes");
    expect(spec.template.metadata.annotations ?? {}).not.toHaveProperty(["bramble.io/changed-values"]);
  });

  it.each(commands)("`$command` names the right that a user lacks, and changes nothing", async (each) => {
    await plant(each.version, writeProject(["device"]));
    const before = await readState();
    const { code, printed } = await bramble(each.command, { isUser: true, answer: true });
    expect([code, printed]).toEqual([1, expect.stringContaining('cannot patch resource "devices"')]);
    expect(await readState()).toEqual(before);
  });

  it.each([true, false])("need no question while they stay in their namespace (user: %s)", async (isUser) => {
    await apply(writeProject([], "notes:3"), { isUser: true });
    for (const { command } of commands) expect(await bramble(command, { isUser })).toMatchObject({ code: 0 });
  });

  it("need no question if an administrator has written them", async () => {
    await apply(writeProject(allReaches));
    await apply(writeProject([]));
    expect(await bramble("edit app notes -n team")).toMatchObject({ code: 0 });
    await apply(writeProject(allReaches));
    await apply(writeProject([]));
    await apply(writeProject([]));
    for (const [revision, gains] of [
      [2, allReaches],
      [3, []],
      [2, allReaches],
    ] as const) {
      expect(await bramble(`rollout undo app/notes -n team --to-revision ${revision}`)).toMatchObject({ code: 0 });
      expect((await listGains()).filter((each) => each !== "key")).toEqual(gains.filter((each) => each !== "key"));
    }
  });

  it("stay a user's when an administrator edits or replaces them", async () => {
    await plant("present", writeProject(["device"]));
    expect(await bramble("edit app notes -n team --yes")).toMatchObject({ code: 0 });
    await apply(writeProject([]));
    expect((await bramble("rollout undo app/notes -n team")).printed).toMatch(reaches.device.shown);
    expect(await listGains()).toEqual([]);
  });

  it("are a user's once that user has put an administrator's earlier files back", async () => {
    await apply(writeProject(["device"]));
    const { data } = await namespaces.team.find("Secret", keptSecret);
    await apply(writeProject([]));
    await namespaces.team.patch("Secret", keptSecret, { data });
    expect((await bramble("edit app notes -n team")).printed).toMatch(reaches.device.shown);
    expect(await listGains()).toEqual([]);
  });

  it("leave no record on the Namespace for a project that is gone", async () => {
    const other = (name: string) => ({
      "compose.yaml": JSON.stringify({ name, services: { [name]: { image: "a" } } }),
    });
    await apply(other("first"));
    await bramble("delete app first -n team --yes");
    await namespaces.fleet.pass(1_000);
    await apply(other("second"));
    const { annotations } = (await namespaces.shop.find("Namespace", "team")).metadata;
    const names = Object.keys(JSON.parse(annotations["bramble.io/trusted-files"]));
    expect(names).toEqual(["team.second-compose-file", expect.stringMatching(/^team.second-compose-file-/)]);
  });
});

it("an administrator's undo or edit gives a user nothing unasked, whatever the user has written", async () => {
  const names = ["notes", "notes-address", "notes-environment", keptSecret];
  const networks = JSON.stringify({ networks: [{ name: "shop_default", scope: "external", aliases: [] }] });
  const grant = JSON.stringify({ networks: [{ name: "shop_default", namespace: "shop", internal: false }] });
  const kinds = ["Deployment", "ReplicaSet", "Service", "Secret", "ConfigMap", "Ingress"];
  const files = fc.record({
    version: fc.constantFrom("present", "previous"),
    chosen: fc.subarray(allReaches),
    isIncluded: fc.boolean(),
  });
  const round = fc.record({
    isAppliedFirst: fc.boolean(),
    writes: fc.array(namespaceUserWrite({ names, kinds, values: [networks, grant] }), { maxLength: 6 }),
    planted: fc.array(files, { minLength: 1, maxLength: 3 }),
    command: fc.constantFrom(...commands.map(({ command }) => command)),
  });
  const seen = { questions: 0, changes: 0 };
  const property = fc.property(fc.array(round, { minLength: 2, maxLength: 5 }), async (rounds) => {
    await startFleet();
    await using stack = new AsyncDisposableStack();
    stack.defer(() => namespaces.fleet.stop());
    for (const [index, { isAppliedFirst, writes, planted, command }] of rounds.entries()) {
      if (isAppliedFirst && index === 0) await apply(writeProject([], "notes:3"));
      for (const write of writes) await sendUserWrite(namespaces.team, write);
      for (const { version, chosen, isIncluded } of planted)
        await plant(version, writeProject(chosen, `notes:1.${index}`, isIncluded));
      const { code, questions } = await bramble(command, { answer: false });
      await namespaces.fleet.pass(1_000);
      expect(await listGains()).toEqual([]);
      seen.questions += questions.length;
      seen.changes += code === 0 ? 1 : 0;
    }
  });
  await fc.assert(property, { numRuns: repetitions({ usual: 12, long: 200 }), endOnFailure: true });
  expect(Math.min(seen.questions, seen.changes)).toBeGreaterThan(0);
}, 900_000);

describe("a deleted project that an administrator restores", () => {
  beforeEach(startFleet);
  afterEach(() => namespaces.fleet.stop());

  async function deleteAndRestore() {
    expect(await bramble("delete app notes -n team --yes", { isUser: true })).toMatchObject({ code: 0 });
    for (const line of ["get secrets -n kube-system", "volume trash restore app/notes -n team"])
      expect((await bramble(line, { isUser: true })).code).toBe(1);
    const { code, printed } = await bramble("volume trash restore app/notes -n team");
    expect(code, printed).toBe(0);
  }

  it("still has the untrusted files that a user has written", async () => {
    await plant("present", writeProject(["device"]));
    await deleteAndRestore();
    expect((await bramble("edit app notes -n team")).printed).toMatch(reaches.device.shown);
  });

  it("still has an administrator's trusted files", async () => {
    await apply(writeProject(["key"]));
    await deleteAndRestore();
    expect(await bramble("edit app notes -n team")).toMatchObject({ code: 0, questions: [] });
  });

  it("does not get a host that another namespace has taken since", async () => {
    const setHost = async (host: string) => {
      const { spec } = JSON.parse((await bramble("get ingress all -n shop -o json")).printed);
      await namespaces.shop.patch("Ingress", "all", { spec: { rules: [{ ...spec.rules[0], host }] } });
    };
    await setHost("other.test");
    await apply(writeProject(["host"]), { isUser: true });
    await bramble("delete app notes -n team --yes", { isUser: true });
    await setHost("till.shop.test");
    expect((await bramble("volume trash restore app/notes -n team")).printed).toMatch(
      /ingress.* is not restored.*--force/,
    );
    expect((await bramble("get ingresses -n team")).printed).not.toContain("till.shop.test");
  });
});
