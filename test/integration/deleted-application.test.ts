/** `bramble volume trash restore app/NAME`, with the real voters, agents and trash of the demo's three boards. */

import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { planBoards } from "#capabilities/demo/contract/plan-boards.ts";
import { DemoFleet } from "#capabilities/demo/linux/demo-fleet.ts";
import { demoMachinery } from "#daemon/lists/demo.ts";
import { silentLogger } from "#lib/logger.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { readKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo, type Trial } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { eventually } from "#test/support/lib/eventually.ts";

const timeout = 240_000;
const directory = mkdtempSync(join(tmpdir(), "bramble-deleted-"));
let isDiskFull = false;
let transport: HttpsTransport;
let voter: { readonly server: string; readonly caPem: string };
const fleet = new DemoFleet({
  boards: planBoards(3),
  directory,
  port: 0,
  machinery: {
    ...demoMachinery,
    boardParts(system) {
      const space = async (path: string) => {
        const usual = await system.calls.space(path);
        return isDiskFull ? { ...usual, freeBytes: 0.08 * usual.sizeBytes } : usual;
      };
      return demoMachinery.boardParts({ ...system, calls: { ...system.calls, space } });
    },
  },
  log: silentLogger,
  fail: (error) => void Promise.reject(error),
});

function bramble(line: string, trial: Trial = {}) {
  const connect = async () => connectionTo(transport);
  return brambleCommand(line, {
    ...trial,
    actions: { connect, ...trial.actions },
    nowMs: Date.now(),
    meanwhile: pause,
  });
}

async function run(line: string, trial?: Trial): Promise<string> {
  const { code, out, err } = await bramble(line, trial);
  expect(code, `${line}: ${err}`).toBe(0);
  return `${out}${err}`;
}

const get = async (words: string): Promise<Loose> => JSON.parse(await run(`get ${words} -o json`));

beforeAll(async () => {
  const { port, kubeconfigPath } = await fleet.start();
  const { caPem, certificatePem, keyPem }: Loose = readKubeconfig(readFileSync(kubeconfigPath, "utf8"), kubeconfigPath);
  voter = { server: `127.0.0.1:${port}`, caPem };
  transport = new HttpsTransport({ ...voter, certificatePem, keyPem });
  await waitUntil("the boards take pods", timeout, async () => {
    const { items = [] } = await get("nodes").catch(() => ({}));
    return items.filter(({ spec }: Loose) => spec.podCIDR && !spec.taints?.length).length === 3;
  });
}, timeout);
afterAll(async () => {
  await fleet[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

/** A project of two services, each with a claim. */
class Project {
  readonly name: string;
  readonly folder: string;

  constructor(name: string) {
    this.name = name;
    this.folder = join(directory, name);
  }

  async apply(password: string, image = "web:1"): Promise<void> {
    const text = `# Kept with its comments
name: ${this.name}
services:
  web: {image: "${image}", volumes: [uploads:/uploads], environment: {DB_PASSWORD: "$PASSWORD"}}
  db: {image: "db:1", volumes: [db:/db]}
volumes: {db: , uploads: }
`;
    changeFiles(this.folder, { "compose.yaml": text, ".env": `PASSWORD=${password}` });
    await run(`compose -f ${this.folder} up`);
    await this.waitUntilRunning();
  }

  async waitUntilRunning(): Promise<void> {
    await waitUntil(`${this.name} runs`, timeout, async () => {
      const pods = (await get(`pods -n ${this.name}`)).items;
      const volumes = (await get("pv")).items.filter(({ spec }: Loose) => spec.claimRef.namespace === this.name);
      const isRunning = pods.length === 2 && pods.every(({ status }: Loose) => status.phase === "Running");
      return isRunning && volumes.every(({ status }: Loose) => status.position !== undefined);
    });
  }

  async #findNotes(): Promise<string[]> {
    const notes: string[] = [];
    for (const { spec } of (await get(`pvc -n ${this.name}`)).items) {
      const board = (await get(`pv ${spec.volumeName}`)).metadata.labels["bramble.io/board"];
      notes.push(join(directory, board, "volumes", spec.volumeName, "note"));
    }
    return notes;
  }

  async write(text: string): Promise<void> {
    for (const path of await this.#findNotes()) writeFileSync(path, text);
  }

  async read(): Promise<string[]> {
    return (await this.#findNotes()).map((path) => readFileSync(path, "utf8"));
  }

  async readPassword(): Promise<string | undefined> {
    const secrets = (await get(`secrets -n ${this.name} -l bramble.io/compose-project`)).items;
    return secrets.flatMap(({ data }: Loose) => (data.DB_PASSWORD ? atob(data.DB_PASSWORD) : []))[0];
  }

  async waitUntilTrashed(): Promise<string[]> {
    const listIds = async () =>
      Array.from(
        (await run("volume trash list")).matchAll(new RegExp(`^(\\w+) .* ${this.name} +its volume was deleted`, "gm")),
        ([, id = ""]) => id,
      );
    await waitUntil("both claims are in the trash", timeout, async () => {
      const isGone = !(await run("get namespaces")).includes(this.name);
      return isGone && (await listIds()).length === 2;
    });
    return listIds();
  }
}

describe.concurrent("a deleted application", { timeout }, () => {
  it("returns with each board's own data", async () => {
    const folder = join(directory, "tills");
    const text = "services: {db: {image: db, volumes: [rows:/rows], deploy: {mode: global}}}\nvolumes: {rows: }";
    changeFiles(folder, { "compose.yaml": text });
    await run(`compose -f ${folder} up --wait`);
    const listNotes = async (): Promise<[string, string][]> =>
      (await get("pvc -n tills")).items.map(({ metadata, spec }: Loose) => {
        const board = metadata.labels["bramble.io/own-board"];
        return [join(directory, board, "volumes", spec.volumeName, "note"), board];
      });
    for (const [path, board] of await listNotes()) writeFileSync(path, board);
    await run("compose -p tills down -v");
    expect(await run("volume trash restore app/tills -n tills")).not.toContain("have not answered");
    const notes = await listNotes();
    expect(notes).toHaveLength(3);
    for (const [path, board] of notes) expect(readFileSync(path, "utf8")).toBe(board);
  });

  it.each([
    ["shop", "delete app shop --yes --data trash"],
    ["kept", "delete app kept --yes --data keep"],
    ["down", "compose -p down down -v"],
    ["whole", "delete namespace whole --wait=false"],
  ])("%s returns with its data, files and values, by the command that `%s` prints", async (name, deletion) => {
    const project = new Project(name);
    await project.apply("first");
    await project.write("precious");
    const [, restore = ""] = /back: bramble (.*)/.exec(await run(deletion)) ?? [];
    expect(await run(restore)).toContain(`The application ${name} in the namespace ${name} is restored.`);
    await project.waitUntilRunning();
    expect([await project.read(), await project.readPassword()]).toEqual([["precious", "precious"], "first"]);
    const runEditor = async (path: string) => writeFileSync(path, readFileSync(path, "utf8").replace("db:1", "db:2"));
    await run(`edit app ${name}`, { actions: { runEditor } });
    expect((await get(`deployment db -n ${name}`)).spec.template.spec.containers[0].image).toBe("db:2");
    await project.apply("second", "web:2");
    expect(await project.read()).toEqual(["precious", "precious"]);
  });

  it("that was applied again is a question, and its new data goes to the trash", async () => {
    const project = new Project("again");
    await project.apply("first");
    await project.write("precious");
    await run("delete app again --yes --data trash");
    await project.waitUntilTrashed();
    await project.apply("second");
    await project.write("new");
    const refused = await bramble("volume trash restore app/again");
    expect(refused).toMatchObject({ code: 1, out: expect.stringContaining("has new data in db, uploads") });
    expect(await project.read()).toEqual(["new", "new"]);
    const said = await run("volume trash restore app/again", { ask: async () => true });
    expect(await project.read()).toEqual(["precious", "precious"]);
    // The demo's boards take no order to clear the directory of a volume that has left them.
    const trashed = globSync(["*/volumes/.trash/*/note", "*/volumes/*/note"].map((each) => join(directory, each))).map(
      (path) => readFileSync(path, "utf8"),
    );
    expect(trashed.filter((text) => text === "new")).toHaveLength(2);
    expect(await project.readPassword()).toBe("second");
    await run(`${/values: bramble (.*)/.exec(said)?.[1]} --yes`);
    expect(await project.readPassword()).toBe("first");
  });

  it("that was made anew with other volumes is a question, and then runs on its own data and values", async () => {
    const project = new Project("anew");
    await project.apply("first");
    await project.write("old");
    await run(`compose -f ${project.folder} down -v`);
    await waitUntil("both claims are in the trash", timeout, async () => {
      return (await run("volume trash list")).match(/ anew +its volume was deleted/g)?.length === 2;
    });
    changeFiles(project.folder, {
      "compose.yaml": 'name: anew\nservices: {web: {image: "web:2", volumes: [other:/uploads]}}\nvolumes: {other: }',
    });
    await run(`compose -f ${project.folder} up`);
    const refused = await bramble("volume trash restore app/anew");
    expect([refused.code, refused.out + refused.err]).toEqual([1, expect.stringContaining("was made anew")]);
    await run("volume trash restore app/anew --replace");
    const { volumes } = (await get("deployment web -n anew")).spec.template.spec;
    expect([volumes, await project.readPassword()]).toMatchObject([
      [{ persistentVolumeClaim: { claimName: "uploads" } }],
      "first",
    ]);
  });

  it("whose data is incomplete is refused, and nothing is created", async () => {
    const project = new Project("half");
    await project.apply("first");
    await run("delete app half --yes --data trash");
    const [gone, left] = await project.waitUntilTrashed();
    await run(`volume trash empty ${gone} --yes`);
    const { code, err } = await bramble("volume trash restore app/half");
    expect(err).toMatch(new RegExp(`The claim \\w+ is in no board's trash, and no backup has it.* with ${left} for`));
    expect([code, await run("get namespaces")]).toEqual([1, expect.not.stringContaining("half")]);
  });

  it("goes on where a failed restore has stopped", async () => {
    const project = new Project("twice");
    await project.apply("first");
    await project.write("precious");
    await run("delete app twice --yes --data trash");
    const failing: Loose = {
      request: (request: Loose, signal: Loose) =>
        request.method === "POST" && request.path.endsWith("/secrets")
          ? { status: 403, body: { message: "refused" } }
          : transport.request(request, signal),
    };
    const failed = await bramble("volume trash restore app/twice", {
      actions: { connect: async () => connectionTo(failing) },
    });
    expect(failed.err).toContain("twice has its data, but lacks secret/");
    expect((await get("deployments -n twice")).items).toEqual([]);
    await run("volume trash restore app/twice");
    await project.waitUntilRunning();
    expect(await project.read()).toEqual(["precious", "precious"]);
  });

  it("returns with all objects of its deleted namespace, and its firewall comes before any pod", async () => {
    const project = new Project("guarded");
    await project.apply("first");
    const object = (apiVersion: string, kind: string, fields: object, name = "own") => ({
      apiVersion,
      kind,
      metadata: { name },
      ...fields,
    });
    const applyList = (...items: object[]) => {
      writeFileSync(join(directory, "guarded.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
      return run(`apply -n guarded -f ${join(directory, "guarded.json")}`);
    };
    const rbac = "rbac.authorization.k8s.io";
    const schema = { openAPIV3Schema: { type: "object" } };
    const versions = [{ name: "v1", served: true, storage: true, schema }];
    const spec = { group: "farm.example", scope: "Namespaced", names: { kind: "Goose", plural: "geese" }, versions };
    await applyList(object("apiextensions.k8s.io/v1", "CustomResourceDefinition", { spec }, "geese.farm.example"));
    await eventually("the kind is served", async () => (await bramble("get geese")).code === 0);
    const template = { spec: { restartPolicy: "Never", containers: [{ name: "a", image: "a" }] } };
    await applyList(
      object("networking.k8s.io/v1", "NetworkPolicy", { spec: { podSelector: {} } }),
      object("v1", "ResourceQuota", { spec: { hard: { pods: "20" } } }),
      object(`${rbac}/v1`, "Role", { rules: [] }),
      object(`${rbac}/v1`, "RoleBinding", { roleRef: { apiGroup: rbac, kind: "Role", name: "own" } }),
      object("farm.example/v1", "Goose", {}),
      object("bramble.io/v1", "BoardJob", { spec: { template } }, "once"),
    );
    await run("delete namespace guarded");
    await project.waitUntilTrashed();
    const said = await run("volume trash restore app/guarded");
    expect(said).toMatch(/networkpolicy\S*own created.*deployment\S*db created/is);
    for (const kind of ["networkpolicy", "resourcequota", "role", "rolebinding", "goose"])
      await run(`get ${kind} own -n guarded`);
    expect((await get("boardjobs -n guarded")).items).toEqual([]);
  });

  it("of plain manifests returns too, and the trash names it", async () => {
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "pages" } }];
    const template = {
      metadata: { labels: { app: "wiki" } },
      spec: { volumes, containers: [{ name: "a", image: "a" }] },
    };
    const items = [
      {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata: { name: "wiki" },
        spec: { selector: { matchLabels: { app: "wiki" } }, template },
      },
      { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "pages" }, spec: claim },
    ];
    const file = join(directory, "wiki.json");
    writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await run(`apply -f ${file}`);
    await waitUntil("wiki runs", timeout, async () => (await run("get pods")).includes("Running"));
    await run(`delete -f ${file}`);
    await waitUntil("the trash names it", timeout, async () =>
      /pages .* wiki +its volume/.test(await run("volume trash list")),
    );
    await run("volume trash restore app/wiki");
    await run("rollout status deployment/wiki");
  });
});

describe("a refused restore", { timeout }, () => {
  it("gives a user of one namespace the command for an administrator", async () => {
    await run("create serviceaccount anna");
    const path = "/api/v1/namespaces/default/serviceaccounts/anna/token";
    const { body }: Loose = await transport.request({ method: "POST", path, body: { spec: {} } });
    const own = new HttpsTransport({ ...voter, token: body.status.token });
    const line = "volume trash restore app/shop -n default";
    const { code, err } = await bramble(line, { actions: { connect: async () => connectionTo(own) } });
    expect([code, err]).toEqual([1, expect.stringContaining(`ask one to run \`bramble ${line}\``)]);
  });

  it("sends nobody to a backup for an application that is there", async () => {
    await run("create deployment present --image=web:1 --replicas=0");
    const { err } = await bramble("volume trash restore app/present");
    expect(err).toContain("present exists in the namespace default");
    expect(err).not.toContain("backup");
  });
});

it("a disk that has filled a moment ago gives a warning before anything is deleted", { timeout }, async () => {
  await new Project("full").apply("first");
  isDiskFull = true;
  const warning = "is nearly full, so its trash may not keep the data of full/db";
  expect(await bramble("delete app full --data trash")).toMatchObject({
    code: 1,
    err: expect.stringContaining(warning),
  });
  for (const words of ["pvc db -n full", "namespace full"]) {
    // The API server's own warning would come with the deletion.
    const readOnly: Loose = {
      request: (request: Loose, signal: Loose) =>
        request.method === "GET" ? transport.request(request, signal) : { status: 403, body: {} },
    };
    const { err } = await bramble(`delete ${words}`, { actions: { connect: async () => connectionTo(readOnly) } });
    expect(err).toContain(warning);
  }
});
