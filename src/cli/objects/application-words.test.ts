/** `app/NAME` in every command that names an object, against an API server in this process. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import { afterAll, beforeEach, describe, expect, it, vi } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { successBody } from "#client/reply.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { fullName, listRunnable } from "#scripts/command-help.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo, programOfBramble } from "#test/support/cli/bramble-command.ts";
import type { CliActions } from "../cli-actions.ts";

/** The arguments of each command that takes an application, with `APP` in its place. */
const lines: Readonly<Record<string, string>> = {
  status: "APP",
  history: "APP",
  "image update": "APP",
  "backup now": "APP",
  "backup restore app": "app NAME",
  "backup restore claim": "APP",
  get: "APP",
  describe: "APP",
  events: "--for APP",
  wait: "APP --for condition=Ready --timeout 0",
  "top pod": "APP",
  delete: "APP --dry-run=server --data keep",
  label: "APP a=b",
  annotate: "APP a=b",
  "create job": "now --from APP",
  expose: "APP --port 80",
  "set image": "APP web=web:2",
  "set env": "APP A=b",
  patch: "APP -p {}",
  edit: "APP",
  "rollout status": "APP --watch false",
  "rollout restart": "APP",
  "rollout history": "APP",
  "rollout logs": "APP",
  "rollout undo": "APP",
  "rollout approve": "APP",
  "rollout pause": "APP",
  "rollout resume": "APP",
  "rollout pin": "APP --board b1",
  "rollout unpin": "APP --board b1",
  scale: "APP --replicas 2",
  autoscale: "APP --max 2",
  suspend: "APP",
  resume: "APP",
  "values show": "APP",
  "values set": "APP A=b --board b1",
  "values unset": "APP A --board b1",
  logs: "APP",
  exec: "APP -- true",
  "port-forward": "APP 80",
  cp: "APP:/data here",
  "volume verify": "APP",
  "volume promote": "APP",
  "volume move": "APP --to b1",
  "volume save": "APP file",
  "volume restore": "APP file",
  "volume operation": "APP",
  "volume files list": "APP",
  "volume files get": "APP path",
  "volume files put": "APP file",
  "volume files remove": "APP path",
  "volume files trash": "APP",
  "volume files restore": "APP id",
  "volume start-empty": "APP",
};

/** The commands with `-n` whose argument is never a present application. */
const others = [
  /^create (?!job)/, // the name of a new object
  /^compose /, // services of the project that -p or a file names
  /^convert$/, // files
  /^local /, // pods, because a board stores no workloads
  /^top node$/,
  /^mqtt watch$/,
  /^(access grant|image login|alerts add)$/,
  /^volume (adopt|trash empty)$/, // IDs
  /^volume trash restore$/, // takes a deleted application, which its own tests cover
];

const folder = mkdtempSync(join(tmpdir(), "bramble-words-"));
const kubeconfig = join(folder, "kubeconfig");
let fleet: TestApi;

async function bramble(line: string) {
  const real = fleet.api.asTransport(administrator);
  const api: ApiTransport = {
    watch: (...request) => real.watch(...request),
    request: async (request) =>
      request.path === overviewPath
        ? { status: 200, body: { applications: [], attention: [], claims: [] } }
        : real.request(request),
  };
  const actions: Partial<CliActions> = {
    async connect(flags) {
      expect(flags.kubeconfigList).toBe(kubeconfig);
      return connectionTo(api);
    },
    async copyFiles(_, { remote }) {
      successBody(
        await real.request({ method: "GET", path: `/api/v1/namespaces/${remote.namespace}/pods/${remote.pod}` }),
      );
    },
  };
  return brambleCommand(line, { actions });
}

async function up(name: string, services: object, rest: object = {}): Promise<void> {
  const file = join(folder, "compose.yaml");
  writeFileSync(file, JSON.stringify({ name, services, ...rest }));
  expect(await bramble(`apply -f ${file}`)).toMatchObject({ code: 0 });
}

const read = async (path: string) => JSON.stringify((await fleet.send("GET", path)).body);
const readWorkload = (path: string) => read(`/apis/apps/v1/namespaces/${path}`);
const screen = { image: "kiosk:1", deploy: { mode: "global" }, environment: { GREETING: "hello", SIZE: "1" } };
const upKiosk = (own: object = screen) => up("kiosk", { screen: own, db: { image: "db:1" } });

beforeEach(async () => {
  vi.stubEnv("KUBECONFIG", kubeconfig);
  fleet = await TestApi.open();
  for (const name of ["b1", "b2"]) await fleet.send("POST", "/api/v1/nodes", { metadata: { name } });
  await up(
    "notes",
    { web: { image: "web:1", environment: { A: "a" }, volumes: ["data:/data"] } },
    { volumes: { data: {} } },
  );
  await upKiosk();
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

describe("the table of commands", () => {
  const namesObject = (command: Command) =>
    command.options.some(({ long }) => long === "--namespace") &&
    (command.registeredArguments.length > 0 || command.options.some(({ flags }) => flags.includes("<object>")));

  it("has no command that names an object and has forgotten applications", () => {
    const names = listRunnable(programOfBramble())
      .filter(namesObject)
      .map((each) => fullName(each).replace("bramble ", ""));
    expect(names.filter((name) => !others.some((each) => each.test(name))).sort()).toEqual(Object.keys(lines).sort());
  });

  it("looks for the application, and finds a project in its own namespace", async () => {
    const run = (command: string, name: string) =>
      bramble(`${command.replace(/ app$/, "")} ${lines[command]?.replace("APP", `app/${name}`).replace("NAME", name)}`);
    for (const command of Object.keys(lines)) {
      // The history also knows deleted applications, and this server keeps none.
      if (command !== "history")
        expect.soft((await run(command, "absent")).err, command).toContain("no application absent");
      expect
        .soft((await run(command, "notes")).err, command)
        .not.toMatch(/no kind|no application|app\/notes"|namespace default/);
    }
  });
});

describe("an application with several services", () => {
  it("changes the service that has the container", async () => {
    expect((await bramble("set image app/kiosk screen=kiosk:2")).out).toBe("daemonset.apps/screen image updated\n");
    expect(await readWorkload("kiosk/daemonsets/screen")).toContain('"image":"kiosk:2"');
    const setValue = async () => (await bramble("set env app/kiosk -c db A=hunter2")).out;
    expect([await setValue(), await setValue()]).toEqual([
      "deployment.apps/db env updated\n",
      "deployment.apps/db unchanged\n",
    ]);
    expect(await readWorkload("kiosk/deployments/db")).not.toContain("hunter2");
    expect((await bramble("values show app/kiosk --show-secrets")).out).toMatch(/A +hunter2/);
    expect((await bramble("scale app/kiosk --replicas 0")).out).toBe("deployment.apps/db scaled\n");
    expect((await bramble("annotate app/kiosk a=b")).out.trim().split("\n")).toHaveLength(2);
  });

  it.each([
    ["set image app/kiosk *=kiosk:2", "several services"],
    ["set image app/kiosk screen=kiosk:2 kiosk=kiosk:2", "no container kiosk: name one of db, screen"],
    ["set env app/kiosk A=b", "several services"],
    ["patch app/kiosk -p {}", "`daemonset/screen -n kiosk`"],
    ["volume verify app/kiosk", "kiosk has no claim"],
    ["values set app/kiosk GREETING=hi --board b1 --board b2", "one board here"],
    ["values set app/kiosk NEW=1 --board b1", "choose one of db, screen with -c"],
  ])("refuses `%s`, and changes nothing", async (line, why) => {
    const before = await readWorkload("kiosk/daemonsets/screen");
    expect(await bramble(line)).toMatchObject({
      code: expect.toBeOneOf([1, 2]),
      out: "",
      err: expect.stringContaining(why),
    });
    expect(await readWorkload("kiosk/daemonsets/screen")).toBe(before);
  });

  it("is Ready when all its pods are", async () => {
    const wait = () => bramble("wait app/kiosk --for condition=Ready --timeout 0");
    const report = (path: string, status: object) =>
      fleet.api.asTransport(administrator).request({
        method: "PATCH",
        path: `/apis/apps/v1/namespaces/kiosk/${path}/status`,
        contentType: "application/merge-patch+json",
        body: { status: { observedGeneration: 1, ...status } },
      });
    await report("deployments/db", { replicas: 1, readyReplicas: 1 });
    await report("daemonsets/screen", { desiredNumberScheduled: 2, numberReady: 1 });
    expect((await wait()).err).toContain("timed out");
    await report("daemonsets/screen", { numberReady: 2 });
    expect((await wait()).code).toBe(0);
    expect((await bramble("wait app/absent --for delete")).code).toBe(0);
  });

  it("has the events of its own workloads and pods", async () => {
    for (const name of ["screen-x7k2p", "screensaver-x7k2p"]) {
      const involvedObject = { kind: "Pod", name, namespace: "kiosk" };
      await fleet.send("POST", "/api/v1/namespaces/kiosk/events", { metadata: { name }, involvedObject });
    }
    expect((await bramble("events --for app/kiosk")).out.match(/pod\/\S+/g)).toEqual(["pod/screen-x7k2p"]);
  });
});

describe("a variable of a Compose file", () => {
  const shown = async (board: string) =>
    (await bramble(`values show app/kiosk --show-secrets --board ${board}`)).out
      .match(/(GREETING|SIZE) +\S+/g)
      ?.join()
      .replace(/ +/g, "=");

  it("gets a value for one board, which outlasts the next apply", async () => {
    expect(await bramble("values set app/kiosk GREETING=moin SIZE=2 --board b1")).toMatchObject({ code: 0, err: "" });
    expect([await shown("b1"), await shown("b2")]).toEqual(["GREETING=moin,SIZE=2", "GREETING=hello,SIZE=1"]);
    expect(await readWorkload("kiosk/daemonsets/screen")).toContain('"generation":1');
    await upKiosk({ ...screen, environment: { GREETING: "hi", SIZE: "1" } });
    expect([await shown("b1"), await shown("b2")]).toEqual(["GREETING=moin,SIZE=2", "GREETING=hi,SIZE=1"]);
    expect((await bramble("values set kiosk SIZE=2 --board b1")).out).toContain("unchanged");
    await bramble("values unset app/kiosk GREETING --board b1");
    expect(await shown("b1")).toBe("GREETING=hi,SIZE=2");
  });

  it("stays in a Secret if it comes from a file of variables", async () => {
    writeFileSync(join(folder, "screen.env"), "TOKEN=for-all\n");
    const own = { ...screen, env_file: "screen.env" };
    await upKiosk(own);
    const said = await bramble("values set app/kiosk TOKEN=for-b1 --board b1");
    expect(said).toMatchObject({ out: expect.stringMatching(/^secret\//), err: "" });
    writeFileSync(join(folder, "screen.env"), "TOKEN=newer\n");
    await upKiosk(own);
    expect((await bramble("values show app/kiosk --board b1")).out).not.toContain("for-b1");
    expect((await bramble("values show app/kiosk --board b1 --show-secrets")).out).toContain("for-b1");
    expect(await read("/api/v1/namespaces/kiosk/configmaps")).not.toContain("for-b1");
  });
});

describe("a variable of a manifest", () => {
  beforeEach(async () => {
    const labels = { app: "till" };
    const env = [{ name: "PLAIN", value: "1" }];
    const containers = [{ name: "till", image: "till", env, envFrom: [{ configMapRef: { name: "shared" } }] }];
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
    await fleet.send("POST", "/api/v1/namespaces/default/configmaps", {
      metadata: { name: "shared" },
      data: { A: "a" },
    });
    await fleet.send("POST", "/apis/apps/v1/namespaces/default/daemonsets", { metadata: { name: "till" }, spec });
  });

  it("restarts no pod to remove a value that the board does not have", async () => {
    const before = await readWorkload("default/daemonsets/till");
    expect((await bramble("values unset app/till A --board b1")).out).toContain("no such value of their own");
    expect(await readWorkload("default/daemonsets/till")).toBe(before);
  });

  it("tells what else the change affects", async () => {
    expect((await bramble("values set app/till A=b --board b1")).err).toContain("that read configmap/shared");
    expect((await bramble("values set app/till PLAIN=2 --board b1")).err).toBe("");
  });
});
