import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type RequestListener } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { RegistryCredential } from "#agent/ports/images.ts";
import { type Runtime, RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { dockerRuntime } from "./docker-runtime.ts";

/** The runtime on an engine that answers with `listener` until the test ends. */
async function runtimeOn(listener: RequestListener): Promise<Runtime> {
  const directory = mkdtempSync(join(tmpdir(), "bramble-engine-"));
  const socketPath = join(directory, "docker.sock");
  const engine = createServer(listener);
  onTestFinished(() => {
    engine.close().closeAllConnections();
    rmSync(directory, { recursive: true });
  });
  await new Promise<void>((resolve) => engine.listen(socketPath, resolve));
  return dockerRuntime(socketPath);
}

/** An engine that has answered 200 by the time it finds out what is wrong, as every engine does. */
describe("a pull", () => {
  let runtime: Runtime;
  let progress: object[];
  let asked: IncomingMessage | undefined;
  beforeEach(async () => {
    runtime = await runtimeOn((request, response) => {
      asked = request;
      response.writeHead(200, { "Content-Type": "application/json" });
      for (const line of progress) response.write(`${JSON.stringify(line)}\r\n`);
      response.end();
    });
  });

  const pull = (credential?: RegistryCredential) =>
    runtime.pull("nodered/node-red", new AbortController().signal, credential);
  const begun = { status: "Pulling from nodered/node-red", id: "latest" };
  const reason = "no matching manifest for linux/arm64/v8 in the manifest list entries";

  it.each([
    ["by engines of today", { errorDetail: { message: reason }, error: reason }],
    ["by engines to come", { errorDetail: { message: reason } }],
    ["by engines of old", { error: reason }],
  ])("that fails on its way says why, as it is told %s", async (_, failure) => {
    progress = [begun, failure];
    await expect(pull()).rejects.toThrow(reason);
  });

  it("has its like in an image that is loaded from a file", async () => {
    progress = [{ status: "Loading layer" }, { errorDetail: { message: "no space left on device" } }];
    const loaded = runtime.load(new Uint8Array(1));
    await expect(loaded).rejects.toThrow("no space left on device");
  });

  it("succeeds without an error", async () => {
    progress = [begun, { status: "Download complete" }];
    await pull();
    expect(asked?.headers["x-registry-auth"]).toBeUndefined();
  });

  it("takes a user name and a password along, and never in the address", async () => {
    progress = [begun];
    const credential = { username: "farm", password: "s3cret" };
    await pull(credential);
    const sent = Buffer.from(String(asked?.headers["x-registry-auth"]), "base64url").toString();
    expect(JSON.parse(sent)).toEqual(credential);
    expect(asked?.url).toBe("/images/create?fromImage=nodered%2Fnode-red&tag=latest");
  });
});

describe("a command that times out", () => {
  let runtime: Runtime;
  let answers: Readonly<Record<string, object>>;
  beforeEach(async () => {
    runtime = await runtimeOn((request, response) => {
      const answer = answers[`${request.method} ${request.url?.split("?")[0]}`];
      if (answer === undefined) return;
      response.writeHead(200, { "Content-Type": "application/json" });
      response.end(JSON.stringify(answer));
    });
  });

  const accepted = { "POST /containers/web/exec": { Id: "c1" } };
  const ended = { "GET /exec/c1/json": { Running: false, Pid: 0, ExitCode: 0 } };
  const processes = { "GET /containers/web/top": { Processes: [] } };

  it.each([
    ["of an engine that hangs", {}, true, 50],
    ["of an engine that hangs after it has accepted the command", accepted, true, 50],
    // On a busy machine, the engine needs its time to accept the command.
    ["of an engine that answers", { ...accepted, ...ended, ...processes }, false, 2_000],
  ])("is given up, %s", async (_, given, isUnavailable, timeoutMs) => {
    answers = given;
    const failure = await runtime.exec("web", ["true"], timeoutMs).catch((thrown: unknown) => thrown);
    expect(failure instanceof RuntimeUnavailableError).toBe(isUnavailable);
    expect(failure).toMatchObject({ message: expect.stringContaining(`command timed out after ${timeoutMs} ms`) });
  });
});

describe("a killed container whose OOMKilled is false", () => {
  it.each([
    [["die", "oom"], true],
    [["die"], false],
  ])("has run out of memory after the events %j: %s", async (actions, outOfMemory) => {
    const events = actions.map((Action) => ({ Action, Actor: { ID: "greedy", Attributes: {} } }));
    const State = { Status: "exited", Running: false, OOMKilled: false, ExitCode: 137 };
    const runtime = await runtimeOn(({ url = "" }, response) => {
      const answers = url.startsWith("/events") ? events : [{ Id: url.split("/")[2], Image: "", State, Config: {} }];
      response.end(answers.map((answer) => `${JSON.stringify(answer)}\n`).join(""));
    });
    const ignore = () => {};
    await expect(runtime.events("pod", ignore, ignore, new AbortController().signal)).rejects.toThrow("event stream");
    expect(await runtime.inspect("greedy")).toMatchObject({ outOfMemory });
    expect(await runtime.inspect("other")).toMatchObject({ outOfMemory: false });
  });
});
