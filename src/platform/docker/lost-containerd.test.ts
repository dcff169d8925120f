/** Debian's upgrade of containerd restarts it under a Docker that goes on answering. The texts are those of Docker 26.1. */
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { dockerRuntime } from "./docker-runtime.ts";
import { EnginePulse } from "./engine-pulse.ts";
import { EngineTraits } from "./engine-traits.ts";
import { loadDockerode } from "./load-dockerode.ts";

const lost =
  'connection error: desc = "transport: Error while dialing: dial unix:///run/containerd/containerd.sock: timeout": unavailable';

/** A server that answers by the last part of the path. An answer with a `message` is a failure. Without `output`, a command hangs. */
async function serve(answers: Record<string, object>, output?: string) {
  const directory = mkdtempSync(join(tmpdir(), "bramble-engine-"));
  const path = join(directory, "docker.sock");
  const server = createServer((request, response) => {
    const name = /(\w+)(\?.*)?$/.exec(request.url ?? "")?.[1] ?? "";
    const answer = answers[name] ?? {};
    response.writeHead("message" in answer ? 500 : 200, { "Content-Type": "application/json" });
    response.end(JSON.stringify(answer));
  });
  server.on("upgrade", (_, socket) => {
    socket.on("error", () => {});
    socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
    if (output !== undefined)
      socket.end(Buffer.concat([Buffer.from([1, 0, 0, 0, 0, 0, 0, output.length]), Buffer.from(output)]));
  });
  const stop = () => server.close().closeAllConnections();
  onTestFinished(() => {
    stop();
    rmSync(directory, { recursive: true });
  });
  await new Promise<void>((resolve) => server.listen(path, resolve));
  return { path, stop };
}

async function runProbe(answers: Record<string, object>, output?: string) {
  const { path } = await serve({ exec: { Id: "probe" }, ...answers }, output);
  return dockerRuntime(path).exec("web", ["check"], output === undefined ? 500 : Number.POSITIVE_INFINITY);
}

it("judges no probe that Docker cannot start without containerd", async () => {
  await expect(runProbe({ json: { Pid: 0, ExitCode: 126 } }, `${lost}\r\n`)).rejects.toThrow(RuntimeUnavailableError);
  const waiting = { json: { Pid: 0, ExitCode: null }, top: { message: lost } };
  await expect(runProbe(waiting)).rejects.toThrow(RuntimeUnavailableError);
});

it("fails a probe that prints the same words, or whose program is missing", async () => {
  expect(await runProbe({ json: { Pid: 7, ExitCode: 1 } }, lost)).toEqual({ exitCode: 1, output: lost });
  const missing = 'OCI runtime exec failed: exec: "check": executable file not found in $PATH: unknown';
  expect(await runProbe({ json: { Pid: 0, ExitCode: 126 } }, missing)).toEqual({ exitCode: 126, output: missing });
});

it("reports a containerd that does not return, unless Docker has another", async () => {
  const version = { Version: "26.1.5", Components: [{ Name: "Engine" }, { Name: "runc" }] };
  const docker = await serve({ version });
  const containerd = await serve({});
  const traits = new EngineTraits(loadDockerode(docker.path));
  const pulse = new EnginePulse(docker.path, "docker", () => traits.reachesContainerd(), [containerd.path]);
  const ping = () => pulse.ping(new AbortController().signal);
  await ping();
  containerd.stop();
  await expect(ping()).rejects.toThrow("systemctl restart containerd");
  await expect(ping()).rejects.toThrow(RuntimeUnavailableError);
  version.Components.push({ Name: "containerd" });
  await expect(ping()).resolves.toBeUndefined();
});
