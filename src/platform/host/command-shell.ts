/**
 * Runs short commands one after another in one small shell. Starting a program copies the parent's page tables, which
 * pauses a voter for 6 ms, but the shell for less than 1 ms.
 */

import { join as joinWords } from "shlex";
import { assert } from "#lib/assert.ts";
import { OperationalError } from "#lib/errors.ts";
import { type Command, killProcessGroup, type StartedProcess, startProcess } from "./child-process.ts";
import { CommandError, commandEnvironment, type RunCommand, runCommand } from "./run-command.ts";

/** How long an idle shell is kept for further commands, since pods often start in groups. */
const idleMsMax = 1_000;
const commandMsMax = 30_000;
/** The here-document delimiter that ends a command's input. */
const inputEnd = "~~~";
/** The shell's status for a program that it does not find. */
const notFound = 127;

interface Waiting {
  readonly command: Command;
  readonly input: string;
  readonly resolve: (output: string) => void;
  readonly reject: (reason: unknown) => void;
}

type Shell = StartedProcess["child"];

/**
 * Runs a short command in a shared shell, after the commands before it. The output includes standard error, and has no
 * line breaks at its end.
 */
export const runInShell = openShell();

function openShell(): RunCommand {
  /** The queue of commands. The first one is running. */
  let waiting: Waiting[] = [];
  let shell: Shell | undefined;
  let timer: NodeJS.Timeout | undefined;

  const end = (ended: Shell, why: string) => {
    if (ended !== shell) return;
    shell = undefined;
    clearTimeout(timer);
    const [running, ...behind] = waiting;
    waiting = [];
    running?.reject(new OperationalError(`${running.command.join(" ")} ${why}`));
    for (const { command, reject } of behind)
      reject(new OperationalError(`${command.join(" ")} was not run: a command before it ${why}`));
  };

  const answer = (status: number, output: string) => {
    const answered = waiting.shift();
    assert(answered !== undefined, "the shell answers once for each command");
    const { command, input, resolve, reject } = answered;
    if (status === 0) resolve(output);
    // Repeats with `runCommand`, whose error names the package to install.
    else if (status === notFound) runCommand(command, input).then(resolve, reject);
    else reject(new CommandError(command, status, output));
  };

  const watch = (watched: Shell) => {
    clearTimeout(timer);
    const isIdle = waiting.length === 0;
    timer = setTimeout(
      () => {
        if (isIdle) watched.stdin.end();
        // This also kills the command, which is in the shell's process group.
        else killProcessGroup(watched);
        end(watched, `did not end within ${commandMsMax / 1_000} s`);
      },
      isIdle ? idleMsMax : commandMsMax,
    );
  };

  const open = (): Shell => {
    const opened = startProcess(["sh"], { env: commandEnvironment(), detached: true }).child;
    let text = "";
    opened.stdout.setEncoding("utf8").on("data", (more: string) => {
      if (opened !== shell) return;
      const answers = (text + more).split("\0");
      text = answers.pop() ?? "";
      for (const one of answers) {
        const space = one.indexOf(" ");
        answer(Number(one.slice(0, space)), one.slice(space + 1));
      }
      if (answers.length > 0) watch(opened);
    });
    opened.on("error", ({ message }) => end(opened, `did not run: ${message}`));
    opened.on("close", () => end(opened, "was interrupted"));
    return opened;
  };

  return (command, input = "") =>
    new Promise((resolve, reject) => {
      // Build the script before queuing the command, because this throws if the input contains the delimiter.
      const script = buildScript(command, input);
      shell ??= open();
      waiting.push({ command, input, resolve, reject });
      if (waiting.length === 1) watch(shell);
      shell.stdin.write(script);
    });
}

/** Builds a script that runs the command, then prints its status, its output and a NUL byte as terminator. */
function buildScript(command: readonly string[], input: string): string {
  assert(!input.split("\n").includes(inputEnd), `no input has a line ${inputEnd}`);
  const quoted = joinWords([...command]);
  const lines = input === "" || input.endsWith("\n") ? input : `${input}\n`;
  return `output=$(${quoted} 2>&1 <<'${inputEnd}'\n${lines}${inputEnd}\n); printf '%s %s\\000' "$?" "$output"\n`;
}
