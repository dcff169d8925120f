/** The first start of a board from a card: reads `bramble.yaml`, sets the system up, joins or founds a fleet, and loads images. */

import * as fs from "node:fs";
import { access, chmod, mkdir, open, readdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ApiError } from "#api/api-error.ts";
import {
  type BootFile,
  bootFileName,
  errorFileName,
  logFileName,
  readBootFile,
  saveLogScript,
  withoutSecrets,
} from "#cli/boot-file.ts";
import {
  defaultPodCidr,
  type FirstBootOptions,
  type InitOptions,
  type JoinOptions,
  type NewBoard,
} from "#cli/cli-actions.ts";
import { defaultConfigurationPath } from "#cli/configuration-file.ts";
import { approvalRetries } from "#cli/join-patiently.ts";
import type { SettingsMistake } from "#cli/settings-file.ts";
import { assert } from "#lib/assert.ts";
import { backoffMs } from "#lib/backoff.ts";
import { ApprovalPending, hasErrorCode, ignoreMissing, messageOf, TerminalError, UsageError } from "#lib/errors.ts";
import type { Random } from "#lib/random.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { setProxy } from "#platform/host/proxy-environment.ts";
import type { RunCommand } from "#platform/host/run-command.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { hostNameOf, type SystemFile, systemFiles } from "./system-files.ts";

const retries = { delayMsMin: 2_000, delayMsMax: 60_000 };
/** HTTP codes for which a retry does not help: the token is unknown or for another role, or the name is taken. */
const finalCodes = new Set([401, 403, 409]);

export interface FirstBootBoard {
  /** The root of the file system: `/`, except in tests. */
  readonly systemRoot: string;
  readonly run: RunCommand;
  init(options: InitOptions): Promise<NewBoard>;
  join(options: JoinOptions): Promise<NewBoard>;
  readonly random: Random;
  pause(delayMs: number): Promise<void>;
  readonly ports: JoinOptions["ports"];
  /** Loads the images on the boot partition. Resolves with a line for each one that has failed. */
  loadImages(bootDir: string, progress: (line: string) => void): Promise<readonly string[]>;
}

/**
 * Resolves once the board has joined and the secrets are removed from the boot partition. Retries forever if the fleet
 * does not answer. If the user must fix something, writes it to `bramble-error.txt` and throws `UsageError`.
 */
export async function firstBoot(
  options: FirstBootOptions,
  board: FirstBootBoard,
  progress: (line: string) => void,
): Promise<void> {
  const { bootDir, dataDir } = options;
  const path = join(bootDir, bootFileName);
  const errorFile = new ErrorFile(bootDir, board.run, progress);
  const file = await readBootBytes(path, errorFile);
  // After a power cut, the board may have joined already; then only the remaining steps run.
  const isMember = await access(join(dataDir, "identity.json")).then(
    () => true,
    () => false,
  );
  if (!isMember) {
    if (file === undefined) {
      throw await errorFile.writeFinalError(
        `there is no ${bootFileName} on the boot partition: ${await missingHint(bootDir)}`,
      );
    }
    await setUpAndJoin(file, options, board, errorFile, progress);
  }
  if (file !== undefined) await removeSecrets(path, file);
  const problems = await board.loadImages(bootDir, progress);
  if (problems.length === 0) await errorFile.remove();
  else
    await errorFile.write(
      "The board has joined, but lacks these images; give them to the fleet with bramble image load:",
      problems,
    );
}

/** Returns undefined if there is no such file. */
async function readBootBytes(path: string, errorFile: ErrorFile): Promise<Uint8Array | undefined> {
  try {
    return readUserFile(fs, path);
  } catch (cause) {
    if (hasErrorCode(cause, "ENOENT")) return undefined;
    throw await errorFile.writeFinalError(
      `${bootFileName} cannot be read (${messageOf(cause)}): check the file, and the card's boot partition`,
    );
  }
}

/** Suggests what to do about a missing file. Windows may have added a hidden `.txt` to its name. */
async function missingHint(bootDir: string): Promise<string> {
  const names = await readdir(bootDir).catch(() => []);
  const meant = names.find((name) => /^bramble\.ya?ml/i.test(name));
  return meant === undefined
    ? "run `bramble card prepare`, or copy bramble.example.yaml and fill it in"
    : `rename ${meant} to ${bootFileName}`;
}

async function setUpAndJoin(
  bytes: Uint8Array,
  { dataDir, keepSystem }: FirstBootOptions,
  board: FirstBootBoard,
  errorFile: ErrorFile,
  progress: (line: string) => void,
): Promise<void> {
  const read = readBootFile(bytes, { keepSystem });
  if (read.kind === "mistaken") {
    throw await errorFile.writeFinalError(
      `${bootFileName} has mistakes; correct them and start the board again:`,
      read.mistakes.map(mistakeText),
    );
  }
  const { value: file } = read;
  const { fleet, newFleet, labels } = file;
  const name = keepSystem ? file.hostName : await setUpSystem(file, board);
  if (file.httpProxy !== undefined) await adoptProxy(file.httpProxy, board);
  const common = { dataDir, labels, ports: board.ports, ...(name !== undefined && { name }) };
  const keepTrying = (enter: () => Promise<NewBoard>) => retryJoin(enter, board, errorFile, networkHints(file));
  if (newFleet !== undefined) {
    const options = { ...common, fleet: newFleet.name, podCidr: defaultPodCidr, laptop: newFleet.laptop };
    const founded = await keepTrying(() => board.init(options));
    for (const reason of founded.overlaps ?? []) progress(`warning: ${reason}, before other boards join`);
    progress(`${founded.node} at ${founded.address} has founded the fleet ${founded.fleet}`);
    return;
  }
  assert(fleet !== undefined, "the schema requires fleet or newFleet");
  progress(`joining the fleet at ${fleet.address}`);
  const options = { ...common, server: fleet.address, token: fleet.token, voter: fleet.voter };
  const joined = await keepTrying(() => board.join(options));
  progress(`${joined.node} at ${joined.address} has joined the fleet ${joined.fleet}`);
}

/** Uses the proxy for joining, and makes it that of the board's configuration, whose other lines stay. */
async function adoptProxy(url: string, { systemRoot }: FirstBootBoard): Promise<void> {
  setProxy({ url, exceptions: [] });
  const path = defaultConfigurationPath;
  const present = (await readFile(join(systemRoot, path), "utf8").catch(ignoreMissing)) ?? "";
  const text = `${present.replace(/^httpProxy:.*\n?/m, "").trimEnd()}\nhttpProxy: ${JSON.stringify(url)}\n`;
  await writeSystemFile(systemRoot, { path, text, mode: 0o600 });
}

/** Rewrites the file without secrets, then zeroes its old blocks so that the secrets cannot be recovered. */
async function removeSecrets(path: string, bytes: Uint8Array): Promise<void> {
  await using former = await open(path, "r+");
  await writeDurably(path, withoutSecrets(bytes));
  await former.writeFile(new Uint8Array(bytes.length));
  await former.sync();
}

/** Returns a hint if the Wi-Fi password is missing. That is no error, because the network may be open. */
function networkHints({ wifi }: BootFile): readonly string[] {
  if (wifi === undefined || wifi.password !== undefined) return [];
  return [`${bootFileName} has no password for the Wi-Fi network ${wifi.network}: add one unless the network is open`];
}

function mistakeText({ line, message }: SettingsMistake): string {
  return `line ${line}: ${message}`;
}

/** Configures the host name, the network and the SSH keys. Returns the host name. */
async function setUpSystem(file: BootFile, { systemRoot, run }: FirstBootBoard): Promise<string> {
  const hostName = hostNameOf(file, await readFile(join(systemRoot, "etc/machine-id"), "utf8"));
  for (const each of systemFiles(file, hostName)) await writeSystemFile(systemRoot, each);
  await run(["hostname", hostName]);
  if (file.network !== undefined) {
    await run(["networkctl", "reload"]);
    // Also restart networkd, or the wired interface would keep its old addresses.
    await run(["systemctl", "restart", "systemd-networkd.service"]);
  }
  // Do not wait: during boot, systemd may start that unit only after this one has finished.
  if (file.wifi !== undefined) {
    await run(["systemctl", "enable", "--now", "--no-block", "wpa_supplicant@wlan0.service"]);
  }
  return hostName;
}

/** Retries `enter` while the network or the fleet is unreachable. `hints` are possible causes, for the error file. */
async function retryJoin(
  enter: () => Promise<NewBoard>,
  board: FirstBootBoard,
  errorFile: ErrorFile,
  hints: readonly string[],
): Promise<NewBoard> {
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await enter();
    } catch (error) {
      if (error instanceof TerminalError)
        throw await errorFile.writeFinalError(`${error.message}: prepare the card again`);
      if (!(error instanceof UsageError)) throw error;
      if (error.cause instanceof ApiError && finalCodes.has(error.cause.code))
        throw await errorFile.writeFinalError(error.message);
      const isPending = error instanceof ApprovalPending;
      if (isPending) await errorFile.write(error.message);
      else await errorFile.write(`The board has not joined yet and keeps trying: ${error.message}`, hints);
      await board.pause(backoffMs(isPending ? approvalRetries : retries, attempt, board.random));
    }
  }
}

/** A file on the boot partition that tells people without a login why the board has not joined. */
class ErrorFile {
  readonly #path: string;
  readonly #logPath: string;
  readonly #run: RunCommand;
  readonly #progress: (line: string) => void;
  #last = "";

  constructor(bootDir: string, run: RunCommand, progress: (line: string) => void) {
    this.#path = join(bootDir, errorFileName);
    this.#logPath = join(bootDir, logFileName);
    this.#run = run;
    this.#progress = progress;
  }

  /** Writes the message, and the log beside it, only if the message has changed, to limit wear on the SD card. */
  async write(message: string, details: readonly string[] = []): Promise<void> {
    const text = [message, ...details.map((detail) => `  - ${detail}`), ""].join("\n");
    if (text === this.#last) return;
    this.#last = text;
    this.#progress(text.trimEnd());
    await writeDurably(this.#path, text);
    await this.#run(["sh", "-c", saveLogScript, "sh", this.#logPath]).catch((thrown: unknown) =>
      this.#progress(`the log cannot be saved to ${this.#logPath}: ${messageOf(thrown)}`),
    );
  }

  async writeFinalError(message: string, details: readonly string[] = []): Promise<UsageError> {
    await this.write(message, details);
    return new UsageError(`the set-up at the first boot failed: see ${this.#path}`);
  }

  async remove(): Promise<void> {
    for (const path of [this.#path, this.#logPath]) await rm(path, { force: true });
  }
}

async function writeSystemFile(systemRoot: string, { path, text, mode }: SystemFile): Promise<void> {
  const target = join(systemRoot, path);
  await mkdir(dirname(target), { recursive: true, mode: path.startsWith("/root/") ? 0o700 : 0o755 });
  await writeDurably(target, text);
  await chmod(target, mode);
}
