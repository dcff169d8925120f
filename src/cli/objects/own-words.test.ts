/** The product's own words and an application's name in commands, against an API server in this process. */
import { beforeEach, describe, expect, it, vi } from "vitest";
import { ApiError } from "#api/api-error.ts";
import type { ApiTransport } from "#api/exchange.ts";
import { successBody } from "#client/reply.ts";
import { logRunsPath } from "#protocol/log-runs.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import type { CliActions, FleetConnection } from "../cli-actions.ts";
import { ServedKinds } from "./served-kinds.ts";

let fleet: TestApi;
let isOfOneNamespace: boolean;
let paths: string[];

async function addPod(namespace: string, name: string, service: string, isRunning = true): Promise<void> {
  const pods = `/api/v1/namespaces/${namespace}/pods`;
  const spec = { containers: [{ name: service, image: "web" }] };
  const { body } = await fleet.send("POST", pods, { metadata: { name, labels: { app: service } }, spec });
  const container = { name: service, image: "web", imageID: "", ready: true, restartCount: 0, state: { running: {} } };
  const status = { phase: "Running", containerStatuses: [container] };
  if (isRunning) await fleet.send("PUT", `${pods}/${name}/status`, { ...body, status });
}

async function deploy(namespace: string, name: string, { project = "", isRunning = true } = {}): Promise<void> {
  await fleet.send("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
  await fleet.send("POST", `/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name: "default" } });
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, image: "web" }] } };
  await fleet.send("POST", `/apis/apps/v1/namespaces/${namespace}/deployments`, {
    metadata: { name, labels: project === "" ? {} : { "bramble.io/compose-project": project } },
    spec: { selector: { matchLabels: labels }, template },
  });
  await addPod(namespace, `${name}-1`, name, isRunning);
}

beforeEach(async () => {
  fleet = await TestApi.open();
  isOfOneNamespace = false;
  paths = [];
  await deploy("default", "notes");
  await deploy("wiki", "web", { project: "wiki" });
  await deploy("wiki", "db", { project: "wiki" });
});

const entry = {
  resource: "deployments",
  verdict: { state: "Running" },
  ready: 1,
  desired: 1,
  addresses: [],
  offlineBoards: [],
};
const problem = { id: "a", severity: "warning", advice: "Read its log.", since: "2026-01-01T00:00:00Z" };
const overview = {
  applications: [
    { ...entry, namespace: "default", name: "notes" },
    { ...entry, namespace: "wiki", name: "db" },
    { ...entry, namespace: "wiki", name: "web" },
  ],
  claims: [],
  attention: [{ ...problem, title: "db crashes", namespace: "wiki", application: { ...entry, name: "db" } }],
};
const storedRun = { node: "b1", pod: "gone-1", container: "web", run: "1", startMs: 0 };

/** The boards' part is played here: every container logs its pod's path, and only deployments have stored logs. */
function connect(): FleetConnection {
  const real = fleet.api.asTransport(administrator);
  const api: ApiTransport = {
    watch: (...request) => real.watch(...request),
    async request(request) {
      const { path, query } = request;
      paths.push(path);
      if (path === overviewPath) return { status: 200, body: overview };
      if (["default", "wiki"].some((namespace) => path === logRunsPath(namespace))) {
        const runs = query?.["name"] === "web" ? [storedRun] : [];
        return { status: 200, body: { runs, missing: [], isCut: false } };
      }
      if (isOfOneNamespace && /\/v1\/\w+$/.test(path))
        return { status: 403, body: ApiError.forbidden({ group: "", plural: "" }, "", "no").toStatus() };
      return real.request(request);
    },
  };
  return connectionTo(api, {
    async *text(path, query) {
      yield Buffer.from(query["run"] === undefined ? `${path.slice(19)}\n` : "2026-01-01T00:00:00Z stored\n");
    },
  });
}

async function bramble(line: string) {
  const used = vi.fn();
  const use = async ({ namespace = "default", pod }: { namespace?: string | undefined; pod: string }) => {
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}`;
    successBody(await fleet.api.asTransport(administrator).request({ method: "GET", path }));
    used(`${namespace}/${pod}`);
  };
  const actions: Partial<CliActions> = {
    connect: async () => connect(),
    exec: (_, request) => use(request).then(() => 0),
    copyFiles: (_, { remote }) => use(remote),
    forwardPorts: (_, request) => use(request),
  };
  return { ...(await brambleCommand(line, { actions })), pod: used.mock.lastCall?.[0] };
}

describe("the product's words for kinds", () => {
  it("get, describe and delete take claims", async () => {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await fleet.send("POST", "/api/v1/namespaces/default/persistentvolumeclaims", { metadata: { name: "data" }, spec });
    expect((await bramble("get claims -o yaml")).out).toContain("kind: PersistentVolumeClaim\n");
    expect((await bramble("describe Claim data")).out).toMatch(/^Name: +data\n/);
    expect((await bramble("delete claim/data --wait=false")).out).toBe('persistentvolumeclaim "data" deleted\n');
    expect((await bramble("completion bash")).out).toContain('"boards claims volumes $(bramble api-resources');
  });

  it("a served kind keeps its name", () => {
    const rest = { version: "v1", shortNames: [], categories: [], namespaced: true, verbs: [], isScalable: false };
    const kinds = new ServedKinds([
      { ...rest, group: "", kind: "PersistentVolume", plural: "persistentvolumes", singular: "persistentvolume" },
      { ...rest, group: "longhorn.io", kind: "Volume", plural: "volumes", singular: "volume" },
    ]);
    expect(kinds.find("volumes")?.group).toBe("longhorn.io");
  });
});

describe("an application's name", () => {
  it("gives its logs, unless a pod has that name", async () => {
    expect(await bramble("logs notes")).toMatchObject({ code: 0, out: "default/pods/notes-1/log\n", err: "" });
    await addPod("default", "notes", "other");
    expect((await bramble("logs notes")).out).toBe("default/pods/notes/log\n");
    expect((await bramble("exec notes -- true")).pod).toBe("default/notes");
  });

  it.each([false, true])("gives the logs of all started services (user of one namespace: %s)", async (isLimited) => {
    await deploy("wiki", "cache", { project: "wiki", isRunning: false });
    isOfOneNamespace = isLimited;
    const lines = ["[pod/db-1/db] wiki/pods/db-1/log\n", "[pod/web-1/web] wiki/pods/web-1/log\n"];
    expect((await bramble("logs wiki")).out).toBe(lines.join(""));
    expect((await bramble("logs wiki -c db")).out).toBe("wiki/pods/db-1/log\n");
  });

  it("gives the stored logs with --history, and without pods", async () => {
    expect((await bramble("logs wiki --history")).out).toBe("stored\n");
    for (const pod of ["web-1", "db-1"]) await fleet.send("DELETE", `/api/v1/namespaces/wiki/pods/${pod}`, undefined);
    expect(await bramble("logs wiki")).toMatchObject({ out: "stored\n", err: expect.stringContaining("has no pod") });
  });

  it.each([
    ["exec notes -- true", "default/notes-1"],
    ["exec wiki -c db -- true", "wiki/db-1"],
    ["exec web -n wiki -- true", "wiki/web-1"],
    ["cp wiki:/data . -c web", "wiki/web-1"],
    ["port-forward notes 80", "default/notes-1"],
  ])("%s uses the pod %s", async (line, pod) => {
    expect(await bramble(line)).toMatchObject({ code: 0, err: "", pod });
  });

  it("says which service to choose, also while only one of them runs", async () => {
    expect((await bramble("port-forward wiki 80")).err).toContain(
      "`deployment/db -n wiki` or `deployment/web -n wiki`",
    );
    await fleet.send("DELETE", "/api/v1/namespaces/wiki/pods/web-1", undefined);
    const err = "bramble: wiki has several services: choose one with `-c db` or `-c web`\n";
    expect(await bramble("exec wiki -- true")).toMatchObject({ code: 1, err, pod: undefined });
  });

  it("says in which namespace status has found only the data of a deleted project", async () => {
    await fleet.send("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {
      metadata: { name: "texts", labels: { "bramble.io/compose-project": "default.wiki" } },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } },
    });
    expect((await bramble("status wiki")).out).toContain("wiki in the namespace default has no workload");
  });

  it("limits status and describe to it", async () => {
    expect((await bramble("status wiki")).out).toMatch(
      /^NAMESPACE.*\nwiki .*db .*\nwiki .*web .*\n\nwarning: db crashes\n/,
    );
    expect((await bramble("status notes")).out).toMatch(/^NAMESPACE.*\ndefault +app\/notes +1\/1 +Running *\n$/);
    expect((await bramble("status nothing")).err).toBe("bramble: there is no application nothing\n");
    for (const line of ["describe wiki", "describe app wiki"])
      expect((await bramble(line)).out.match(/(?<=^Name: +)\w+/gm)).toEqual(["db", "web"]);
  });

  it("is not guessed among namespaces, nor against -n", async () => {
    await deploy("a", "shop");
    expect((await bramble("describe shop")).err).toBe("shop is in the namespace a\n");
    const hint = expect.stringContaining("the namespace a has one");
    expect(await bramble("exec shop -- true")).toMatchObject({ code: 1, err: hint, pod: undefined });
    await deploy("b", "shop");
    const err = expect.stringContaining("the namespaces a, b have one: choose with -n");
    expect(await bramble("exec shop -- true")).toMatchObject({ code: 1, err, pod: undefined });
    expect((await bramble("logs wiki -n default")).err).toContain(
      "the namespace wiki has one: `bramble logs wiki -n wiki`",
    );
  });
});

describe("a name in another namespace", () => {
  it.each([
    ["logs deploy/db", "`bramble logs deploy/db -n wiki`"],
    ["logs db", "`bramble logs db -n wiki`"],
    ["-n default delete pod db-1 --dry-run", "`bramble delete pod db-1 --dry-run -n wiki`"],
    ["exec db-1 -- login secret", "use `-n wiki`"],
  ])("%s gets a hint", async (line, hint) => {
    const { code, err } = await bramble(line);
    expect([code, err.split("; ")[1]]).toEqual([1, `the namespace wiki has one: ${hint}\n`]);
  });

  it("gets none from what the user may not list", async () => {
    isOfOneNamespace = true;
    expect((await bramble("describe pod db-1")).err).toBe('bramble: pods "db-1" not found in namespace default\n');
  });

  it("is looked up once, and only after a miss", async () => {
    await bramble("get pod notes-1 -o yaml");
    expect(paths).not.toContain("/api/v1/pods");
    await bramble("get pod db-1 -o yaml");
    expect(paths.filter((path) => path === "/api/v1/pods")).toHaveLength(1);
  });
});

it("takes app/NAME where a name with a slash also has another meaning", async () => {
  expect((await bramble("cp app/wiki:/data here -c db")).pod).toBe("wiki/db-1");
  expect((await bramble("cp wiki/web-1:/data here")).pod).toBe("wiki/web-1");
  expect((await bramble("port-forward app/notes 80")).pod).toBe("default/notes-1");
  expect((await bramble("status app/wiki")).out).toContain("db crashes");
});
