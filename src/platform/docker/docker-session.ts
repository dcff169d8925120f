/** Interactive sessions with containers, over the engine's hijacked connections. */

import { Duplex } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import type Dockerode from "dockerode";
import type { Exec } from "dockerode";
import type { RuntimeSession, RuntimeSessionOptions } from "#agent/ports/runtime.ts";
import { assert } from "#lib/assert.ts";
import { doublingMs } from "#lib/backoff.ts";
import type { EngineName } from "#lib/engines.ts";
import { demultiplex, type EngineFrame } from "./demultiplex.ts";
import { dial } from "./dial.ts";
import { callIgnoringStatuses, httpStatusOf } from "./docker-errors.ts";
import { ExecExit, isYetToBegin } from "./exec-exit.ts";
import { readExecOutput } from "./exec-output.ts";
import type { ExecStarts } from "./exec-starts.ts";

/** The keys that detach from a session. The default, Ctrl-P Ctrl-Q, would delay every Ctrl-P typed in a shell. */
const detachKeys = "ctrl-^,ctrl-_,ctrl-^";
const pollDelays = { delayMsMin: 10, delayMsMax: 500 };
const beginningMsMax = 30_000;
const lostResultText =
  "the container was removed during the command, so its output may be incomplete: run the command again";

/** Starts an interactive command in the running container `id`. */
export async function openExec(
  starts: ExecStarts,
  engine: EngineName,
  id: string,
  command: readonly string[],
  { stdin, stdout, stderr, tty }: RuntimeSessionOptions,
): Promise<RuntimeSession> {
  const exec = await starts.create(id, {
    Cmd: [...command],
    AttachStdin: stdin,
    AttachStdout: stdout,
    AttachStderr: stderr && !tty,
    Tty: tty,
    DetachKeys: detachKeys,
  });
  const exit = new ExecExit(exec, engine === "docker");
  const socket = await exec.start({ hijack: true, stdin: true, Tty: tty });
  let isClosed = false;
  return {
    ...createSessionStreams(socket, readExecOutput(socket, exit), tty),
    resize: (columns, rows) => resizeTerminal(tty, () => exec.resize({ w: columns, h: rows })),
    async exitCode() {
      // Poll until the command ends, because it may close its output long before that.
      for (let attempt = 0; ; attempt += 1) {
        const state = await callIgnoringStatuses([404], () => exec.inspect());
        if (state === undefined) throw new Error(lostResultText);
        if (!state.Running || isClosed) return state.ExitCode ?? -1;
        await pause(doublingMs(pollDelays, attempt));
      }
    },
    async close() {
      isClosed = true;
      socket.destroy();
      await killExec(exec);
    },
  };
}

/** Attaches to the main process of the running container `id`. */
export async function attach(
  docker: Dockerode,
  id: string,
  { stdin, stdout, stderr, tty }: RuntimeSessionOptions,
): Promise<RuntimeSession> {
  const container = docker.getContainer(id);
  const options = { stream: true, stdin, stdout, stderr: stderr && !tty, detachKeys };
  // Avoids `container.attach`: it also sends the options as a body, which Podman forwards to the container's input.
  const request = { path: `/containers/${id}/attach?`, method: "POST", hijack: true, isStream: true };
  const socket = requireDuplex(
    await dial(docker, { ...request, statusCodes: { 200: true }, options, file: Buffer.alloc(0) }),
  );
  return {
    ...createSessionStreams(socket, readChunks(socket), tty),
    resize: (columns, rows) => resizeTerminal(tty, () => container.resize({ w: columns, h: rows })),
    exitCode: async () => (await container.inspect()).State.ExitCode,
    async close() {
      socket.destroy();
    },
  };
}

function requireDuplex(socket: unknown): Duplex {
  assert(socket instanceof Duplex, "a hijacked connection goes both ways");
  return socket;
}

function createSessionStreams(
  socket: Duplex,
  chunks: AsyncIterable<Uint8Array>,
  tty: boolean,
): Pick<RuntimeSession, "output" | "write" | "endInput"> {
  // Writing after the process has ended fails, and the writer gets the error.
  socket.on("error", () => {});
  return {
    output: tty ? toStdoutFrames(chunks) : demultiplex(chunks),
    write: (bytes) =>
      new Promise((resolve, reject) => {
        socket.write(bytes, (error) => (error ? reject(error) : resolve()));
      }),
    endInput: () => socket.end(),
  };
}

async function* readChunks(socket: Duplex): AsyncGenerator<Uint8Array> {
  for await (const chunk of socket) yield typeof chunk === "string" ? Buffer.from(chunk) : chunk;
}

async function* toStdoutFrames(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<EngineFrame> {
  for await (const bytes of chunks) yield { channel: 1, bytes };
}

/** Resizes the terminal, if any. Ignores the engine's HTTP errors, because the process may have exited. */
async function resizeTerminal(tty: boolean, resize: () => Promise<unknown>): Promise<void> {
  if (!tty) return;
  try {
    await resize();
  } catch (thrown) {
    if (httpStatusOf(thrown) === undefined) throw thrown;
  }
}

/** Kills a command, which the engine does not do. If the command is still starting, waits for its start first. */
export async function killExec(exec: Exec): Promise<void> {
  for (let waitedMs = 0; waitedMs < beginningMsMax; waitedMs += pollDelays.delayMsMax) {
    const state = await exec.inspect();
    if (state.Running && state.Pid > 0) return killGroup(state.Pid);
    if (!isYetToBegin(state)) return;
    await pause(pollDelays.delayMsMax);
  }
}

/** Kills a command and its children. runc makes each command the leader of its own process group. */
function killGroup(pid: number): void {
  for (const target of [-pid, pid]) {
    try {
      process.kill(target, "SIGKILL");
    } catch {
      // The process has already exited.
    }
  }
}
