/** The connection to one board. It asks the user for what the login needs, and connects again after a lost link. */
import type { CliContext } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { retry } from "#lib/poll.ts";
import { factsScript, parseBoardFacts } from "./board-facts.ts";
import type { BoardLines } from "./board-lines.ts";
import { type BoardShell, LinkError, LoginPromptError, type ScriptResult } from "./board-shell.ts";
import type { LaptopActions } from "./laptop-actions.ts";
import type { BoardFacts } from "./plan.ts";

/** The state that the connections to all boards of one command share. */
export interface LinkContext {
  readonly actions: Pick<LaptopActions, "openBoardShell" | "hasTerminal" | "askPassword">;
  readonly io: CliContext;
  readonly lines: BoardLines;
  readonly signal: AbortSignal;
  /** The content of `--sudo-password-file`. */
  readonly givenPassword: string | undefined;
  /** The password that the user typed last. Another board gets it only if the user agrees. */
  typedPassword?: string;
}

/** How long to wait for a disconnected board. It is long enough for a small board to boot. */
const returnMsMax = 300_000;
const reconnectEveryMs = 3_000;
const lossesMax = 3;
const failureLinesMax = 6;

export class BoardLink {
  readonly destination: string;
  readonly #context: LinkContext;
  #shell: Promise<BoardShell> | undefined;
  #password: string | undefined;
  #wasConnected = false;

  constructor(destination: string, context: LinkContext) {
    this.destination = destination;
    this.#context = context;
    this.#password = context.givenPassword;
  }

  /** Runs `step`, and repeats it if the link breaks. So every step must be safe to repeat. */
  async runWithReconnect<T>(step: (shell: BoardShell) => Promise<T>): Promise<T> {
    for (let losses = 1; ; losses += 1) {
      const connecting = this.#getShell();
      const shell = await connecting;
      try {
        return await step(shell);
      } catch (error) {
        if (!(error instanceof LinkError)) throw error;
        if (this.#shell === connecting) this.#shell = undefined;
        this.#context.signal.throwIfAborted();
        if (losses === lossesMax) throw lostLinkError(error);
        this.#context.lines.show(this.destination, "the link is lost: waiting for the board");
      }
    }
  }

  /** Returns the script's output. Throws `UsageError` if it fails. */
  async run(script: string, onLine?: (line: string) => void): Promise<string> {
    return outputOrThrow(await this.runWithReconnect((shell) => shell.run(script, onLine)));
  }

  async readFacts(): Promise<BoardFacts> {
    return parseBoardFacts(await this.run(factsScript));
  }

  /** Reboots the board, and waits until it is back with a new boot ID. Throws `UsageError`. */
  async reboot(): Promise<void> {
    const { io, signal } = this.#context;
    const { bootId } = await this.readFacts();
    if (bootId === undefined)
      throw new UsageError("its boot ID cannot be read: reboot it yourself, then run this command again");
    const isOldBoot = new UsageError("it has not rebooted: reboot it yourself, then run this command again");
    const polling = { everyMs: reconnectEveryMs, timeoutMs: returnMsMax, signal };
    let isAsked = false;
    await retry(
      io,
      polling,
      (error) => error === isOldBoot || error instanceof LinkError,
      async () => {
        const shell = await this.#getShell();
        try {
          // A board that is shutting down may answer without a boot ID.
          const { bootId: current = bootId } = parseBoardFacts((await shell.run(factsScript)).output);
          if (current !== bootId) return;
          if (!isAsked) outputOrThrow(await shell.run("systemctl reboot"));
          isAsked = true;
        } catch (error) {
          if (error instanceof LinkError) this.#shell = undefined;
          throw error;
        }
        throw isOldBoot;
      },
    );
  }

  async close(): Promise<void> {
    (await this.#shell?.catch(() => undefined))?.close();
  }

  #getShell(): Promise<BoardShell> {
    this.#shell ??= this.#wasConnected ? this.#reconnect() : this.#connect();
    return this.#shell;
  }

  /** Retries the login until a timeout. A booting board refuses logins for a while, even after sshd has started. */
  async #reconnect(): Promise<BoardShell> {
    const { io, signal } = this.#context;
    const polling = { everyMs: reconnectEveryMs, timeoutMs: returnMsMax, signal };
    try {
      return await retry(
        io,
        polling,
        (error) => error instanceof LinkError,
        () => this.#connect(),
      );
    } catch (error) {
      throw error instanceof LinkError ? lostLinkError(error) : error;
    }
  }

  /** Logs in without prompts first, in parallel with other boards. Logins that need the user run one at a time. */
  async #connect(): Promise<BoardShell> {
    const { actions, lines, signal } = this.#context;
    const open = (isInteractive: boolean) => {
      const ask = () => (isInteractive ? this.#askPassword() : lines.withTerminal(() => this.#askPassword()));
      const sudoPassword = (isRepeated: boolean) => this.#sudoPassword(isRepeated, ask);
      return actions.openBoardShell({ destination: this.destination, isInteractive, sudoPassword, signal });
    };
    const shell = await open(false).catch((error: unknown) => {
      if (!(error instanceof LoginPromptError) || !actions.hasTerminal()) throw error;
      return lines.withTerminal(() => open(true));
    });
    this.#wasConnected = true;
    return shell;
  }

  async #sudoPassword(isRepeated: boolean, ask: () => Promise<string>): Promise<string> {
    if (this.#password !== undefined && !isRepeated) return this.#password;
    if (!this.#context.actions.hasTerminal())
      throw new UsageError(
        isRepeated
          ? "sudo refuses the password: correct the file of --sudo-password-file, or run this command in a terminal"
          : "sudo asks for a password: run this command in a terminal, or give --sudo-password-file",
      );
    this.#password = await ask();
    return this.#password;
  }

  async #askPassword(): Promise<string> {
    const { actions, typedPassword, signal } = this.#context;
    signal.throwIfAborted();
    const isFirst = this.#password === undefined;
    const offered = isFirst ? typedPassword : undefined;
    const hint = offered === undefined ? "" : " (Enter for the previous one)";
    const typed = await actions.askPassword(
      `${isFirst ? "" : "Wrong password. "}sudo password on ${this.destination}${hint}: `,
    );
    this.#context.typedPassword = typed || (offered ?? "");
    return this.#context.typedPassword;
  }
}

function lostLinkError(cause: LinkError): UsageError {
  return new UsageError(`it lost its link (${cause.message}); when it is back, run this command again to continue`, {
    cause,
  });
}

/** Returns a script's output. If the script failed, throws `UsageError` with the last lines of its last step. */
export function outputOrThrow({ status, output }: ScriptResult): string {
  if (status === 0) return output;
  const lines = output.split("\n").filter((line) => line.trim() !== "");
  const lastStep = lines.slice(lines.findLastIndex((line) => line.startsWith("▸ ")) + 1);
  // The laptop's command puts the program's name before the whole message.
  const shown = lastStep.slice(-failureLinesMax).map((line) => toOneLine(line.trim().replace(/^bramble: /, ""), 500));
  throw new UsageError(shown.join(" | ") || `a command ended with the status ${status}: run this command again`);
}
