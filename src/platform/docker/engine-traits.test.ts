/** The adapter against the answers of engines that the tests cannot run. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, it } from "vitest";
import { InvalidImageNameError, type Runtime } from "#agent/ports/runtime.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { dockerRuntime } from "./docker-runtime.ts";
import { imageDirectory } from "./engine-disk.ts";
import { weightScale } from "./engine-traits.ts";

let directory: string;
let engine: Server;
let runtime: Runtime;
/** By path, without the version. A number is the status of a refusal; a string is sent as it is. */
let answers: Record<string, unknown>;
let asked: string[];
let lastBody: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "bramble-engine-"));
  asked = [];
  answers = { "/info": { DockerRootDir: directory } };
  engine = createServer(async (request, response) => {
    lastBody = await text(request);
    const [path = ""] = (request.url ?? "").split("?");
    asked.push(path);
    const answer = answers[path.replace(/^\/v[\d.]+\//, "/")] ?? 404;
    response.writeHead(typeof answer === "number" ? answer : 200, { "Content-Type": "application/json" });
    if (typeof answer === "string") response.end(answer);
    else response.end(JSON.stringify(typeof answer === "number" ? { message: "in other words" } : answer));
  });
  await new Promise<void>((resolve) => engine.listen(join(directory, "docker.sock"), resolve));
  runtime = dockerRuntime(join(directory, "docker.sock"));
});
afterEach(async () => {
  engine.closeAllConnections();
  engine.close();
  await rm(directory, { recursive: true });
});

const containerdStore = [["driver-type", "io.containerd.snapshotter.v1"]];

it.each([
  ["20.10.24+dfsg1", "1.41", "1.12", "/info", false],
  ["28.5.2+dfsg1", "1.51", "1.24", "/info", false],
  ["29.1.3", "1.52", "1.44", "/info", false],
  ["29.1.4", "1.52", "1.44", "/info", true],
  ["29.10.0", "1.55", "1.44", "/v1.52/info", true],
  ["35.0.0", "1.70", "1.60", "/v1.60/info", true],
])("Docker %s (API %s, from %s) is asked for %s; mounts images: %s", async (version, newest, oldest, path, mounts) => {
  answers["/version"] = { Version: version, ApiVersion: newest, MinAPIVersion: oldest, Components: "new form" };
  expect(await runtime.version()).toEqual({ name: "docker", version });
  expect(await runtime.mountsImages()).toBe(mounts);
  await Promise.all([runtime.limitsMemory(), runtime.limitsMemory()]);
  await runtime.version();
  expect(asked).toEqual(["/version", path, "/version"]);
});

it("an engine that an upgrade has replaced is asked in its own version, and for its own abilities", async () => {
  answers["/version"] = { Version: "29.10.0", ApiVersion: "1.55", MinAPIVersion: "1.44" };
  await runtime.version();
  expect(await runtime.limitsMemory()).toBe(true);
  answers["/version"] = { Version: "35.0.0", ApiVersion: "1.70", MinAPIVersion: "1.60" };
  answers["/info"] = { DockerRootDir: directory, MemoryLimit: false };
  expect(await runtime.version()).toEqual({ name: "docker", version: "35.0.0" });
  expect(await runtime.limitsMemory()).toBe(false);
  expect(asked).toEqual(["/version", "/v1.52/info", "/version", "/v1.60/info"]);
});

it("an engine that is too old is named, with its version and the remedy", async () => {
  answers["/version"] = { Version: "19.03.15", ApiVersion: "1.40" };
  expect((await runtime.version()).problem).toMatch(/^Docker 19\.03\.15 is too old.*20\.10 or newer.*apt-get install/);
});

it("an engine is asked once for each connection whether it limits memory", async () => {
  answers = { "/version": { Version: "26.1.5" }, "/info": { DockerRootDir: "/d", MemoryLimit: false } };
  expect(await runtime.limitsMemory()).toBe(false);
  answers["/info"] = { DockerRootDir: "/d", MemoryLimit: true };
  expect(await runtime.limitsMemory()).toBe(false);
  await runtime.version();
  expect(await runtime.limitsMemory()).toBe(true);
});

it.each([
  ["runc", "1.1.15+ds1", "linear"],
  ["runc", "1.3.1", "linear"],
  ["runc", "1.3.2", "logarithmic"],
  ["runc", "1.3.3-0ubuntu1~24.04.2", "logarithmic"],
  ["crun", "1.21", "linear"],
  ["crun", "1.23", "logarithmic"],
])("%s %s converts CPU shares on a %s scale", (name, version, scale) => {
  const components = [
    { Name: "containerd", Version: "1.0.0" },
    { Name: name, Version: version },
  ];
  expect(weightScale({ Version: "", ApiVersion: "", MinAPIVersion: "", Components: components })).toBe(scale);
});

it.each([
  ["classic", [["Backing Filesystem", "extfs"]], true],
  ["containerd", containerdStore, false],
])("a digest proves a registry only in the classic store (%s)", async (_, status, isFromRegistry) => {
  answers = {
    "/info": { DockerRootDir: directory, DriverStatus: status },
    "/images/json": [{ Id: "a", Created: 7, RepoTags: null, RepoDigests: ["shop@sha256:a"], Manifests: [] }],
    "/images/a/json": { Id: "a", Metadata: { LastTagTime: "0001-01-01T00:00:00Z" } },
    "/containers/json": [],
  };
  expect(await runtime.images()).toMatchObject([{ isFromRegistry, taggedAtMs: 0, builtAtMs: 7_000 }]);
});

it("an invalid name of an image is known by the status of the refusal", async () => {
  answers = { "/images/Shop/json": 400, "/images/shop/json": 500 };
  await expect(runtime.image("Shop")).rejects.toThrow(InvalidImageNameError);
  await expect(runtime.image("shop")).rejects.not.toThrow(InvalidImageNameError);
});

it("an event of an unknown form is passed over", async () => {
  answers["/events"] = `{"Type":"notice"}\n\n{"Action":"start","Actor":{"ID":"a","Attributes":{}},"New":1}\n`;
  const ids: string[] = [];
  const note = ({ id }: { id: string }) => ids.push(id);
  await expect(runtime.events("uid", () => {}, note, new AbortController().signal)).rejects.toThrow("ended its event");
  expect(ids).toEqual(["a"]);
});

it("with cgroup v2, a memory limit below what is in use does not reach the engine", async () => {
  // This process stands for the container.
  const state = { Status: "running", Running: true, Pid: process.pid };
  answers = {
    "/info": { DockerRootDir: directory, CgroupVersion: "2" },
    "/version": { Version: "26.1.5" },
    "/containers/web/json": { Id: "f".repeat(64), Image: "a", State: state, Config: {} },
    "/containers/web/update": {},
  };
  await expect(runtime.resize("web", { memoryBytes: 8 * 1024 ** 2 })).rejects.toThrow("more memory than its new limit");
  expect(asked).not.toContain("/containers/web/update");
  await runtime.resize("web", { memoryBytes: 1024 ** 4 });
  expect(asked).toContain("/containers/web/update");
});

it.each([
  ["1.1.5+ds1", 8],
  ["1.1.15+ds1", 16],
  ["1.3.6", 8],
])("with runc %s, a limit of 8 MiB becomes %d MiB", async (runc, mebibytes) => {
  answers["/version"] = { Version: "26.1.5", Components: [{ Name: "runc", Version: runc }] };
  answers["/containers/create"] = { Id: "a" };
  await runtime.create({ ...plainContainer, name: "web", image: "a", resources: { memoryBytes: 8 * 1024 ** 2 } });
  expect(JSON.parse(lastBody).HostConfig.Memory).toBe(mebibytes * 1024 ** 2);
});

const ofSystem = "/run/containerd/containerd.sock";
const ofEngine = "/var/run/docker/containerd/containerd.sock";

it.each([
  ["the classic store", [], ofSystem, "", "/ssd/docker"],
  ["the system's containerd", containerdStore, ofSystem, '[plugins.x]\nroot = "/ssd/other"\n', "/var/lib/containerd"],
  ["a moved containerd", containerdStore, ofSystem, 'version = 2\nroot = "/ssd/other"\n', "/ssd/other"],
  ["the engine's own containerd", containerdStore, ofEngine, "", "/ssd/docker/containerd/daemon"],
  ["an engine that names no socket", containerdStore, undefined, "", "/var/lib/containerd"],
])("the directory of images is found for %s", async (_, status, socket, configuration, expected) => {
  for (const path of ["var/lib/containerd", "ssd/other", "ssd/docker/containerd/daemon", "etc/containerd", ofSystem])
    await mkdir(join(directory, path), { recursive: true });
  await writeFile(join(directory, "etc/containerd/config.toml"), configuration);
  const info = {
    DockerRootDir: "/ssd/docker",
    DriverStatus: status,
    Containerd: socket === undefined ? undefined : { Address: socket },
    CgroupVersion: "2",
    MemoryLimit: true,
    LiveRestoreEnabled: false,
  };
  expect(await imageDirectory(info, directory)).toBe(expected);
});
