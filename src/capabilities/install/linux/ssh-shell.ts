/**
 * A root shell on a board, through one connection of the user's own ssh: so a password or a key is needed once, on every
 * system that has ssh. Scripts, files and sudo's password go to its standard input. A random mark ends each answer.
 */

import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import pLimit from "p-limit";
import { quote } from "shlex";
import { hasErrorCode, UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { randomHex } from "#platform/host/secure-random.ts";
import type { BoardShell, ScriptResult, ShellRequest } from "../cli/board-shell.ts";
import type { CheckedFile } from "../cli/install-release.ts";
import { linkFailure, loginFailure } from "./ssh-failure.ts";

const stderrMax = 16_384;
/** The limit for a script's output. It is several times the size of the Node list of a few hundred boards. */
const outputMax = 64 * 1_024 * 1_024;
/** The status with which ssh reports its own failures. */
const sshFailureStatus = 255;
const settingsMsMax = 5_000;

/** Logs in with ssh and becomes root. Throws `UsageError`, `LinkError` or `LoginPromptError`. */
export async function openSshShell(request: ShellRequest): Promise<BoardShell> {
  const { destination, isInteractive, signal } = request;
  // As scp does, leave out the settings that are meant for a login at a terminal. None of these concerns host keys.
  const settings = ["RemoteCommand=none", "ClearAllForwardings=yes", ...(await missingTimeouts(destination, signal))];
  if (!isInteractive) settings.push("BatchMode=yes");
  signal.throwIfAborted();
  const options = settings.flatMap((setting) => ["-o", setting]);
  const shell = new SshShell(spawn("ssh", ["-T", "-x", ...options, "--", destination, "sh"], { signal }));
  try {
    await shell.becomeRoot(request);
    return shell;
  } catch (error) {
    shell.close();
    throw error;
  }
}

/** Returns timeout options that the user's ssh configuration lacks. Without them, ssh may wait for hours. */
async function missingTimeouts(destination: string, signal: AbortSignal): Promise<readonly string[]> {
  const stdout = await readSshSettings(destination, signal);
  return [
    ...(/^connecttimeout \d/m.test(stdout) ? [] : ["ConnectTimeout=20"]),
    ...(/^serveraliveinterval [1-9]/m.test(stdout) ? [] : ["ServerAliveInterval=15"]),
  ];
}

/** Returns what `ssh -G` prints in time. It ignores failures: the real connection fails in the same way, and reports it. */
function readSshSettings(destination: string, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    // Windows' ssh may never end while its input is an open pipe.
    const ssh = spawn("ssh", ["-G", "--", destination], {
      stdio: ["ignore", "pipe", "ignore"],
      signal: AbortSignal.any([signal, AbortSignal.timeout(settingsMsMax)]),
    });
    let printed = "";
    ssh.stdout.setEncoding("utf8").on("data", (text: string) => {
      printed += text;
    });
    ssh.on("close", () => resolve(printed));
    ssh.on("error", (cause) => {
      if (!hasErrorCode(cause, "ENOENT")) resolve(printed);
      else reject(new UsageError("this machine has no ssh: install OpenSSH's client", { cause }));
    });
  });
}

class SshShell implements BoardShell {
  address = "";
  readonly #ssh: ChildProcessWithoutNullStreams;
  readonly #mark = `bramble-${randomHex(8)}`;
  readonly #lines: AsyncIterator<string>;
  readonly #status: Promise<number | null>;
  readonly #turn = pLimit(1);
  #stderr = "";

  constructor(ssh: ChildProcessWithoutNullStreams) {
    this.#ssh = ssh;
    this.#lines = createInterface({ input: ssh.stdout })[Symbol.asyncIterator]();
    // "close" may never come: a ProxyCommand or a shared connection can keep standard error open.
    this.#status = new Promise((resolve) => {
      ssh.on("error", () => resolve(null));
      ssh.on("close", resolve);
      ssh.on("exit", (status) => setTimeout(resolve, 1_000, status).unref());
    });
    ssh.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-stderrMax);
    });
    // Ignore write errors. They mean that ssh has ended, which is reported when its output is read.
    ssh.stdin.on("error", () => {});
  }

  /** Becomes root with sudo. Sends the password only after sudo's prompt, so that no shell runs it as a command. */
  async becomeRoot({ destination, sudoPassword }: ShellRequest): Promise<void> {
    const mark = this.#mark;
    const rootShell = `bash -c 'echo "$0" root; cd /; export PATH=$PATH:/usr/local/bin:/usr/sbin:/sbin; exec bash --norc' ${mark}`;
    const sudo = `sudo -S -p '${mark} password\n'`;
    this.#ssh.stdin.write(
      `{ exec 2>&1; echo ${mark} login $SSH_CONNECTION; [ "$(id -u)" != 0 ] || exec ${rootShell}; exec ${sudo} ${rootShell}; }\n`,
    );
    const login = await this.#readAnswer();
    if (login.answer === undefined) throw await this.#explainLogin(destination, login.output);
    this.address = login.answer.split(" ")[3] ?? "";
    for (let isRepeated = false; ; isRepeated = true) {
      const { answer, output } = await this.#readAnswer();
      if (answer === "root") return;
      if (answer === undefined) throw await this.#explainSudo(output);
      this.#ssh.stdin.write(`${await sudoPassword(isRepeated)}\n`);
    }
  }

  run(script: string, onLine?: (line: string) => void): Promise<ScriptResult> {
    return this.#turn(() => {
      this.#ssh.stdin.write(`( eval ${quote(script)} ) </dev/null; echo ${this.#mark} $?\n`);
      return this.#readResult(onLine);
    });
  }

  /** Writes a file to the board. On failure, discards the rest or ends the shell, so no bytes run as commands. */
  send({ path: source, size }: CheckedFile, path: string, onProgress: (bytes: number) => void): Promise<ScriptResult> {
    return this.#turn(async () => {
      const { stdin } = this.#ssh;
      const store = `cat >${quote(path)} || { cat >/dev/null; false; }`;
      stdin.write(`{ head -c ${size} || kill -KILL $$; } | { ${store}; }; echo ${this.#mark} $?\n`);
      let sentBytes = 0;
      try {
        for await (const chunk of createReadStream(source, { end: size - 1 })) {
          if (await new Promise((resolve) => stdin.write(chunk, resolve))) break;
          sentBytes += chunk.length;
          onProgress(sentBytes);
        }
      } finally {
        if (sentBytes < size) this.close();
      }
      return this.#readResult();
    });
  }

  close(): void {
    this.#ssh.stdin.end();
    this.#ssh.kill();
  }

  async #readResult(onLine?: (line: string) => void): Promise<ScriptResult> {
    const { answer, output } = await this.#readAnswer(onLine);
    if (answer !== undefined) return { status: Number(answer), output };
    await this.#status;
    throw linkFailure(this.#stderr);
  }

  /** Reads output up to the next end marker. `answer` is the rest of that line; undefined if the connection ended. */
  async #readAnswer(onLine?: (line: string) => void): Promise<{ answer: string | undefined; output: string }> {
    let output = "";
    for (let line = await this.#lines.next(); !line.done; line = await this.#lines.next()) {
      const [before = "", answer] = line.value.split(`${this.#mark} `);
      if (answer !== undefined) return { answer, output: output + before };
      if (output.length < outputMax) output += `${before}\n`;
      onLine?.(before);
    }
    return { answer: undefined, output };
  }

  async #explainLogin(destination: string, output: string): Promise<UsageError> {
    const status = await this.#status;
    if (status === null || status === sshFailureStatus) return loginFailure(destination, this.#stderr);
    const reason = toOneLine(`${output} ${this.#stderr}`.trim(), 300);
    return new UsageError(`its login gives no shell (${reason}): run \`ssh ${destination}\`, and see what it asks for`);
  }

  async #explainSudo(output: string): Promise<UsageError> {
    const status = await this.#status;
    if (status === null || status === sshFailureStatus) return linkFailure(this.#stderr);
    return new UsageError(
      `its user cannot become root (${toOneLine(output.trim(), 300)}): install sudo and add the user to the group sudo, or log in as root`,
    );
  }
}
